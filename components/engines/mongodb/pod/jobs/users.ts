// The verbs of MongoDB's job for users and databases. A database exists by its first write, and a role on it covers every collection.

import { randomUUID } from "node:crypto";
import { type AccessLevel, OWN_PREFIX } from "../../../../specification/rights";
import { endAll } from "../../../../pod/jobs/ending";
import type { UsersJob, UsersVerbs } from "../../../../pod/jobs/verbs";
import { onCode } from "../../../../pod/log";
import type { Account } from "../../../../pod/plans";
import { CODES } from "../answers";
import { OWNER_ROLES, USERS_DATABASE } from "../plans";
import type { ReplicaSet } from "../replica-set";

const ROLES: Readonly<Record<AccessLevel, readonly string[]>> = {
    read: ["read"],
    write: ["readWrite"],
    owner: OWNER_ROLES,
};

/**
 * MongoDB's own role `clusterMonitor` can also read documents: those of the profiler, and those in the databases `local` and `config`. And
 * its action `inprog` shows the passwords of running `updateUser` commands [measured: 7.0 to 8.3].
 */
const MONITOR = {
    role: `${OWN_PREFIX}monitor`,
    privileges: [
        {
            resource: { cluster: true },
            actions: [
                ...["serverStatus", "replSetGetStatus", "replSetGetConfig", "top"],
                ...["connPoolStats", "getCmdLineOpts", "getParameter", "hostInfo", "listDatabases"],
            ],
        },
        {
            resource: { db: "", collection: "" },
            actions: ["dbStats", "collStats", "indexStats", "listCollections", "listIndexes"],
        },
        // The command getDiagnosticData, which exporters use, includes the size of the oplog.
        { resource: { db: "local", collection: "oplog.rs" }, actions: ["collStats"] },
    ],
};

const rolesOf = ({ access, rights }: Account) => [
    ...Object.entries(access).flatMap(([db, level]) => ROLES[level].map((role) => ({ role, db }))),
    ...(rights.includes("monitor") ? [{ role: MONITOR.role, db: USERS_DATABASE }] : []),
];

interface UserInfo {
    readonly user: string;
    readonly roles: readonly Record<"role" | "db", string>[];
    readonly authenticationRestrictions?: readonly object[];
    readonly inheritedAuthenticationRestrictions?: readonly object[];
    readonly customData?: { readonly note?: unknown };
}

interface Operations {
    readonly cursor: { readonly firstBatch: readonly { readonly opid: number }[] };
}

export function usersVerbs(job: UsersJob, set: ReplicaSet): UsersVerbs {
    const primary = () => set.primary(job.record.members);
    const change = async (command: Readonly<Record<string, unknown>>) => {
        await set.run(await primary(), { ...command, writeConcern: { w: "majority" } });
    };
    const sourceOf = (user: string) => (user === job.pod.cluster.database ? user : USERS_DATABASE);
    const infoOf = async (user: string) => {
        const { users } = await set.run<{ users: UserInfo[] }>(await primary(), {
            usersInfo: { user, db: sourceOf(user) },
            showAuthenticationRestrictions: true,
        });
        return users[0];
    };
    const disconnect = async (user: string, member: string) => {
        const account = { user, db: USERS_DATABASE };
        await set.run(member, { killAllSessions: [account] });
        // An operation needs no session. Its command could have a text that the driver does not accept, so only its id is read.
        const operations = async () => {
            const { cursor } = await set.run<Operations>(member, {
                aggregate: 1,
                pipeline: [
                    { $currentOp: { allUsers: true } },
                    { $match: { effectiveUsers: { $elemMatch: account } } },
                    { $project: { opid: 1 } },
                ],
                cursor: { batchSize: 100_000 },
            });
            return cursor.firstBatch.map(({ opid }) => opid);
        };
        await endAll(operations, (op) => set.run(member, { killOp: 1, op }));
    };
    return {
        isWritable: () => job.lookAtRecord().then(primary).then(Boolean),
        accounts: async (member) => {
            const { users } = await set.run<{ users: UserInfo[] }>(member ?? (await primary()), {
                usersInfo: 1,
            });
            return new Map(
                users.map(({ user, customData: { note } = {} }) => [
                    user,
                    typeof note === "string" ? note : "",
                ]),
            );
        },
        note: (user, note) =>
            change({ updateUser: user, customData: { note } }).catch(
                onCode(CODES.UserNotFound, () =>
                    change({
                        createUser: user,
                        pwd: randomUUID(),
                        roles: [],
                        customData: { note },
                    }),
                ),
            ),
        // MongoDB cannot lock an account, and a new password ends no login. The next note creates the account again, as another one.
        lock: async (user) => {
            // The note goes with the account. If the job ends then, the next one does not know the user, so its writes must end first.
            await change({ updateUser: user, roles: [] }).catch(onCode(CODES.UserNotFound));
            await disconnect(user, await primary()).catch(() => undefined);
            await change({ dropUser: user }).catch(onCode(CODES.UserNotFound));
        },
        revoke: (user) => change({ updateUser: user, roles: [] }),
        grant: async (user) => {
            if (user.rights.includes("monitor")) {
                const { role, privileges } = MONITOR;
                await change({ createRole: role, privileges, roles: [] }).catch(
                    onCode(CODES.RoleExists, () =>
                        change({ updateRole: role, privileges, roles: [] }),
                    ),
                );
            }
            const roles = rolesOf(user);
            if (roles.length > 0) await change({ grantRolesToUser: user.name, roles });
        },
        holds: async (user) => {
            const held = (await infoOf(user.name))?.roles ?? [];
            return rolesOf(user).every(({ role, db }) =>
                held.some((each) => each.role === role && each.db === db),
            );
        },
        isShutOut: async (user) => {
            const info = await infoOf(user);
            const lists = [
                info?.authenticationRestrictions,
                info?.inheritedAuthenticationRestrictions,
            ];
            return !info || lists.some((list) => list?.length);
        },
        disconnect,
        setPasswords: async (passwords) => {
            for (const { user, password } of passwords)
                await change({ updateUser: user, pwd: password });
        },
        logIn: async (username, password, member) => {
            const login = { username, password, source: sourceOf(username) };
            await set.run({ member, login }, { ping: 1 });
        },
    };
}
