// MongoDB's users: ../users.ts, and what only MongoDB would allow.
import { BSONRegExp } from "mongodb";
import { describe, expect, test } from "vitest";
import { mongodb } from "../../../components/engines/mongodb/mongodb.js";
import { OWNER_ROLES } from "../../../components/engines/mongodb/pod/plans.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { connectToMongodb, isAllowed } from "../../harness/pods/logins.js";
import { unless } from "../../harness/pods/skipped.js";
import { Server } from "../../harness/servers/servers.js";
import { BY_HAND, type Dialect, testUsers, USERS } from "../users.js";

const MONGODB: Dialect = {
    engine: mongodb,
    port: 27017,
    start: (cluster) =>
        Server.empty(
            cluster,
            `db.createUser({ user: "quorum", pwd: "${cluster.password("admin")}", roles: ["root"] });
            db.getSiblingDB("app").createUser({ user: "app", pwd: "${cluster.password("app")}", roles: ${JSON.stringify(OWNER_ROLES)} })`,
        ),
    create: (table) => [{ insert: table, documents: [{ word: "first row" }] }],
    read: (table) => ({ find: table }),
    write: (table) => [
        { insert: table, documents: [{ word: "new" }] },
        { update: table, updates: [{ q: { word: "new" }, u: { word: "changed" } }] },
        { delete: table, deletes: [{ q: { word: "changed" }, limit: 0 }] },
    ],
    alter: (table) => ({ collMod: table, validationLevel: "strict" }),
    monitor: { serverStatus: 1 },
    forbidden: (user) => [
        { $db: "admin", find: "system.users" },
        { $db: "local", find: "oplog.rs" },
        { createUser: "intruder", pwd: "known", roles: ["read"] },
        { $db: "admin", grantRolesToUser: user, roles: ["root"] },
        { $db: "admin", updateUser: user, customData: {} },
        { $db: "admin", updateUser: "migrator", pwd: "known" },
        { $db: "another", insert: "any", documents: [{}] },
        { aggregate: "later", pipeline: [{ $out: { db: "admin", coll: "any" } }], cursor: {} },
        { $db: "admin", replSetStepDown: 60 },
    ],
    createByHand: `db.createUser({ user: "reports", pwd: "${BY_HAND}", roles: ["root"] })`,
    dropByHand: (user) => `db.dropUser("${user}")`,
    dropDatabase: (name) => `db.getSiblingDB("${name}").dropDatabase()`,
    locks: [
        [
            'db.updateUser("shop", { authenticationRestrictions: [{ clientSource: ["192.0.2.1"] }] })',
            'db.updateUser("shop", { authenticationRestrictions: [] })',
        ],
    ],
    revocation: [
        'db.revokeRolesFromUser("shop", [{ role: "readWrite", db: "billing" }])',
        'db.grantRolesToUser("shop", [{ role: "readWrite", db: "billing" }])',
    ],
    changeByHand: (password) => `db.getSiblingDB("app").updateUser("app", { pwd: "${password}" })`,
    keepsPrevious: false,
};

describe("MongoDB", unless(NO_MICROMAMBA), () => {
    testUsers(MONGODB, (scene) => {
        test("neither the application's user nor the one for statistics gains a right", async () => {
            for (const change of [
                { $db: "admin", updateUser: "shop", pwd: "known" },
                { $db: "admin", grantRolesToUser: "quorum", roles: [{ role: "read", db: "app" }] },
                { createRole: "restricted", privileges: [], roles: [] },
            ])
                expect(await isAllowed(scene.run("app", "app", change))).toBe(false);
            // It would show the passwords that a rotation sets.
            expect(await isAllowed(scene.run("stat_reader", "admin", { currentOp: 1 }))).toBe(
                false,
            );
            for (const [$db, find] of [
                ["local", "oplog.rs"],
                ["app", "system.profile"],
            ]) {
                expect(await isAllowed(scene.run("stat_reader", "admin", { $db, find }))).toBe(
                    false,
                );
            }
        });

        test("an update fails until its settings are in force, and after a command has changed one", async () => {
            const name = "setParameter.ttlMonitorEnabled";
            const settings = {
                [name]: "true",
                "operationProfiling.slowOpThresholdMs": "100",
                "systemLog.verbosity": "0",
            };
            expect(await scene.compare({ settings })).toContain("the settings are in force");
            await scene.server.run(
                "db.adminCommand({ setParameter: 1, ttlMonitorEnabled: false })",
            );
            expect(
                await scene.compare({
                    settings: { ...settings, "storage.oplogMinRetentionHours": "2" },
                }),
            ).toContain(
                `has other settings: ${name} is false and not true; storage.oplogMinRetentionHours is null and not 2.`,
            );
        });

        test("a removed user loses an operation that has no session, whatever its comment is", async () => {
            const late = { access: { app: "write" } };
            await scene.up({ users: { ...USERS, late } });
            const client = await connectToMongodb(scene.login("late"));
            // A write that nobody waits for has no session. JavaScript does not accept this regular expression.
            const options = { writeConcern: { w: 0 }, comment: new BSONRegExp("(?i)a++") };
            await client
                .db("app")
                .collection("later")
                .deleteMany({ $where: "sleep(600000) && false" }, options);
            const list = `db.aggregate([{ $currentOp: { allUsers: true } }, { $match: { op: "remove", ns: "app.later", lsid: null } }, { $project: { opid: 1 } }]).toArray().length`;
            const running = () => scene.server.run(list);
            expect(await running()).toBe("1");
            await scene.up({ users: USERS });
            expect(await running()).toBe("0");
            await client.close();
        });
    });
});
