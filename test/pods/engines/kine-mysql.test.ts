// Tests of the add-on Kine on MySQL's group replication, with the upgrade from 8.4 to 9.7. kine.ts describes what they prove.
import { describe } from "vitest";
import { PREVIOUS_MYSQL } from "../../../sandbox/images/mysql.js";
import { carriesKine } from "../../harness/pods/kine.js";
import { unless } from "../../harness/pods/skipped.js";
import { mysqlGroup } from "../../harness/pods/subjects.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";

const { image, config } = mysqlGroup;

/** What an operator may set for applications. With it, Kine's inserts would never be committed, and its lists would be cut off. */
const FOR_PEOPLE =
    "SET autocommit=0, completion_type=1, sql_select_limit=2, max_join_size=100, sql_safe_updates=1";

describe("from 8.4", unless(NO_MICROMAMBA), () => {
    const settings = { init_connect: FOR_PEOPLE, innodb_lock_wait_timeout: "1" };
    const from = { ...PREVIOUS_MYSQL, settings };
    carriesKine(mysqlGroup, from, { image, version: config["version"] });
});
