// The program that backs KaiwuDB up, and restores it.

import { main } from "../../../../pod/backup/dumps/main";
import { dumper } from "./dumper";

main(dumper);
