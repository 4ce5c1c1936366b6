// The registry of engines. Each new engine has a folder here, and a line in this file.

import type { EngineName } from "../specification/spec";
import { cockroachdb } from "./cockroachdb/cockroachdb";
import type { Engine } from "./engine";
import { kaiwudb } from "./kaiwudb/kaiwudb";
import { mongodb } from "./mongodb/mongodb";
import { mysql } from "./mysql/mysql";
import { postgresql } from "./postgresql/postgresql";
import { yugabytedb } from "./yugabytedb/yugabytedb";

export const ENGINES: Readonly<Record<EngineName, Engine>> = {
    kaiwudb,
    cockroachdb,
    mongodb,
    mysql,
    postgresql,
    yugabytedb,
};

/** The engine with this name. */
export function engineOf(name: EngineName): Engine {
    return ENGINES[name];
}
