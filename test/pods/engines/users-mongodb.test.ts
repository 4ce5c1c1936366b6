import { BSONRegExp } from "mongodb";
import { describe, expect, test } from "vitest";
import { healthOf } from "../../harness/pods/command.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { connectToMongodb, isAllowed } from "../../harness/pods/logins.js";
import { succeeded } from "../../harness/pods/stack.js";
import { mongodb } from "../../harness/pods/subjects.js";
import { BY_HAND, type Dialect, testUsers, USERS } from "./users.js";

const MONGODB: Dialect = {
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
    createByHand: [
        "--eval",
        `db.createUser({ user: "reports", pwd: "${BY_HAND}", roles: ["root"] })`,
    ],
    dropByHand: (user) => ["--eval", `db.dropUser("${user}")`],
    dropDatabase: (name) => ["--eval", `db.getSiblingDB("${name}").dropDatabase()`],
    client: `HOME=/tmp mongosh --quiet "$(<"$1/connection")&serverSelectionTimeoutMS=10000" --eval 'db.later.findOne()'`,
    keepsPrevious: false,
};

describe.skipIf(mongodb.lack)("MongoDB", () => {
    testUsers(mongodb, MONGODB, (scene) => {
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

        test("a removed user loses an operation that has no session, whatever its comment is", async () => {
            const { database } = scene;
            const late = { access: { app: "write" } };
            succeeded(await database.up({ users: { ...USERS, late } }));
            const client = await connectToMongodb(await scene.login("late"));
            // A write that nobody waits for has no session. JavaScript does not accept this regular expression.
            const options = { writeConcern: { w: 0 }, comment: new BSONRegExp("(?i)a++") };
            await client
                .db("app")
                .collection("later")
                .deleteMany({ $where: "sleep(600000) && false" }, options);
            const list = `db.aggregate([{ $currentOp: { allUsers: true } }, { $match: { op: "remove", ns: "app.later", lsid: null } }, { $project: { opid: 1 } }]).toArray().length`;
            const running = async () => (await scene.admin("--eval", list)).trim();
            expect(await running()).toBe("1");
            succeeded(await database.up({ users: USERS }));
            expect(await running()).toBe("0");
            await client.close();
        });

        test("the agents log in with their new password", async () => {
            const { namespace, name } = scene.database;
            const member = `${name}-c-0`;
            await namespace.killContainer(member, mongodb.container);
            await eventually("a healthy status", 240, async () => {
                const { verdict, members } = await healthOf(namespace);
                return verdict === "healthy" && members.every(({ version }) => version);
            });
        });
    });
});
