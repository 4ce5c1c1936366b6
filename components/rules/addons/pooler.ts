// Rules for the add-on `pooler`.

import { databaseNames } from "../../plan/users";
import { at } from "../../specification/input";
import type { Problem } from "../../specification/problems";
import { type CompleteSpec, ENGINE_NAMES } from "../../specification/spec";
import { engineOf } from "../../engines";
import type { Engine } from "../../engines/engine";
import type { AddOn } from "./addon";
import { announced, type RulesOf } from "../rule";

/** Name of the database that PgBouncer reserves for its administration. */
export const ADMIN_DATABASE = "pgbouncer";

function problems(input: unknown, isNamed: boolean): Problem[] {
    const [part, database] = [at(input, ["pooler"]), at(input, ["database"])];
    const reason =
        'belongs to the add-on pooler: add it (quorum:addons ["pooler"]), or remove this key';
    const [replicas, connections] = [at(part, ["replicas"]) ?? 2, at(part, ["connections"])];
    if (part !== undefined && !isNamed) {
        return [{ path: "pooler", value: part, reason }];
    }
    if (isNamed && database === ADMIN_DATABASE) {
        const taken = "is the name of PgBouncer's own database: choose another";
        return [{ path: "database", value: database, reason: taken }];
    }
    return typeof replicas === "number" &&
        typeof connections === "number" &&
        connections < 2 * replicas
        ? [
              {
                  path: "pooler.connections",
                  value: connections,
                  reason: `must be at least ${2 * replicas}: each of the ${replicas} instances needs one for writes and one for reads`,
              },
          ]
        : [];
}

function engineProblems(spec: CompleteSpec, engine: Engine): Problem[] {
    const able = ENGINE_NAMES.filter((name) => engineOf(name).isPooled);
    const reason = `${engine.title} has no pooler, which needs ${able.join(" or ")}: remove the add-on`;
    return engine.isPooled
        ? shareProblems(spec)
        : [{ path: `addons.${spec.addons.indexOf("pooler")}`, value: "pooler", reason }];
}

function shareProblems(spec: CompleteSpec): Problem[] {
    const { connections, replicas } = spec.pooler!;
    const { length } = databaseNames(spec);
    const least = 2 * replicas * length;
    const reason = `must be at least ${least}: each of the ${replicas} instances needs one for writes and one for reads, for each of the ${length} databases`;
    return connections < least ? [{ path: "pooler.connections", value: connections, reason }] : [];
}

const replaced = (key: "pooler.image" | "pooler.connections") =>
    announced(key, (old, wanted) =>
        old.pooler && wanted.pooler
            ? "The pooler's instances are replaced one after the other: their clients connect again."
            : undefined,
    );

/** The change rules of the add-on's keys. */
const changes: RulesOf<"pooler.image" | "pooler.replicas" | "pooler.connections"> = {
    "pooler.image": ["replaces PgBouncer's instances one by one", replaced("pooler.image")],
    "pooler.replicas": ["adds and removes instances; each has its share of the connections"],
    "pooler.connections": [
        "replaces PgBouncer's instances one by one",
        replaced("pooler.connections"),
    ],
};

/** The add-on `pooler`. */
export const pooler = {
    problems,
    engineProblems,
    changes,
    removal:
        "The pooler is removed with its certificates: CLIENTS THAT CONNECT THROUGH IT ARE CUT OFF.",
} satisfies AddOn & { changes: unknown };
