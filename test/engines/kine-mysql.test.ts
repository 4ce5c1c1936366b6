// Tests of the add-on Kine on MySQL's group replication, with the upgrade from 8.4 to 9.7. kine.ts describes what they prove.
import { describe } from "vitest";
import { PREVIOUS_MYSQL } from "../../sandbox/images/mysql.js";
import { carriesKine } from "../cluster/kine.js";
import { unless } from "../cluster/skipped.js";
import { mysqlGroup } from "../cluster/subjects.js";
import { NO_MICROMAMBA } from "../lacks.js";

const { image, config } = mysqlGroup;

describe("from 8.4", unless(NO_MICROMAMBA), () => {
    carriesKine(mysqlGroup, PREVIOUS_MYSQL, { image, version: config["version"] });
});
