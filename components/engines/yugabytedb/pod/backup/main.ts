// The program that backs YugabyteDB up, and restores it.

import { main } from "../../../../pod/backup/dumps/main";
import { dumper } from "./dumper";

main(dumper);
