// The program that backs CockroachDB up, and restores it.

import { main } from "../../archive/dumps/main";
import { dumper } from "./dumper";

main(dumper);
