// The jobs for users and databases and the last job of an update, with an imitated database whose sessions keep the rights that they began with. The job is killed at every
// step, and the next one has another plan. test/servers/users.ts has the real servers.
import { expect, test } from "vitest";
import { compareResult } from "../../../components/pod/jobs/result.js";
import { givePasswords, giveRights } from "../../../components/pod/jobs/users.js";
import type { ResultVerbs, UsersVerbs } from "../../../components/pod/jobs/verbs.js";
import { encoded } from "../../../components/pod/kubernetes.js";
import { Refused } from "../../../components/pod/log.js";
import type { Account, UsersPlan, ResultPlan } from "../../../components/pod/plans.js";
import { A, B, Scene } from "./scene.js";

interface Stored {
    note: string;
    rights: string[];
    passwords: string[];
    isLocked: boolean;
}

class Server {
    public readonly accounts = new Map<string, Stored>();
    public sessions: { user: string; member: string; rights: string[] }[] = [];
    /** The job dies after so many changes. */
    public changesLeft = Infinity;
    public readonly silent = new Set<string>();

    public readonly verbs: UsersVerbs = {
        isWritable: () => Promise.resolve(true),
        accounts: (member = A) =>
            this.silent.has(member)
                ? Promise.reject(new Error("no answer"))
                : Promise.resolve(
                      new Map([...this.accounts].map(([name, { note }]) => [name, note])),
                  ),
        note: (user, note) => this.change(user, () => ({ note })),
        lock: (user) => this.change(user, () => ({ isLocked: true })),
        revoke: (user) => this.change(user, () => ({ rights: [] })),
        grant: ({ name, access }) =>
            this.change(name, ({ rights }) => ({
                rights: [...new Set([...rights, ...Object.keys(access)])],
            })),
        holds: ({ name, access }) =>
            Promise.resolve(
                Object.keys(access).every((each) => this.accounts.get(name)!.rights.includes(each)),
            ),
        isShutOut: (user) => Promise.resolve(this.accounts.get(user)!.isLocked),
        disconnect: (user, member) => {
            this.sessions = this.sessions.filter(
                (each) => each.user !== user || each.member !== member,
            );
            return this.change(user, () => ({}));
        },
        setPasswords: async (all) => {
            for (const { user, password, keepsPrevious } of all) {
                await this.change(user, ({ passwords, isLocked }) => ({
                    isLocked: isLocked && keepsPrevious,
                    passwords: [...new Set([password, ...(keepsPrevious ? passwords : [])])],
                }));
            }
        },
        logIn: (user, password, member) =>
            !this.silent.has(member) &&
            !this.accounts.get(user)!.isLocked &&
            this.accounts.get(user)!.passwords.includes(password)
                ? Promise.resolve()
                : Promise.reject(new Error("refused")),
    };

    /** After each change, every user that can log in does so on both members. */
    private change(user: string, change: (stored: Stored) => Partial<Stored>): Promise<void> {
        const stored = this.accounts.get(user) ?? {
            note: "",
            rights: [],
            passwords: [],
            isLocked: true,
        };
        this.accounts.set(user, { ...stored, ...change(stored) });
        for (const [user, { isLocked, rights }] of this.accounts) {
            if (!isLocked)
                this.sessions.push(...[A, B].map((member) => ({ user, member, rights })));
        }
        return --this.changesLeft < 0 ? Promise.reject(new Refused("killed")) : Promise.resolve();
    }
}

/** User -> the databases that it reads. */
type Readers = Readonly<Record<string, readonly string[]>>;

function run(
    server: Server,
    readers: Readers,
    { uid = "one", password = "new", isRotation = false } = {},
) {
    const scene = new Scene({ members: [A, B] });
    scene.api.put("endpointslices", "orders-write", { metadata: { uid } });
    const users = Object.entries(readers).map(([name, databases]): Account => ({
        name,
        access: Object.fromEntries(databases.map((each) => [each, "read"])),
        rights: [],
    }));
    const data = encoded(Object.fromEntries(users.map(({ name }) => [name, password])));
    scene.api.put("secrets", "orders-users", { data });
    const plan: UsersPlan = { timeout: 300, own: {}, users, databases: [], hasKine: false };
    const passwords = async () => users.length > 0 && givePasswords(scene.job(plan), server.verbs);
    const rights = isRotation ? Promise.resolve() : giveRights(scene.job(plan), server.verbs);
    return scene.ending(rights.then(passwords));
}

/** The last job of an update. `reports` has the members' reports that differ from that of a ready member. */
function compare(
    server: Server,
    users: readonly string[],
    {
        reports = {},
        plan = {},
        verbs = {},
    }: { reports?: object; plan?: Partial<ResultPlan>; verbs?: Partial<ResultVerbs> } = {},
) {
    const scene = new Scene({ members: [A, B] });
    const ready = { at: new Date().toISOString(), server: {} };
    const data = Object.entries({ [A]: {}, [B]: {}, ...reports }).map(
        ([member, report]) => [member, JSON.stringify({ ...ready, ...report })] as const,
    );
    scene.api.put("configmaps", "orders-reports", { data: Object.fromEntries(data) });
    scene.api.put("secrets", "orders-users", {
        data: encoded(Object.fromEntries(users.map((name) => [name, "new"]))),
    });
    const job = scene.job<ResultPlan>({
        ...{
            timeout: 300,
            own: {},
            managesUsers: true,
            hasUsers: users.length > 0,
            isOpen: false,
            pooled: {},
        },
        ...plan,
    });
    const settings = (member: string) => server.verbs.accounts(member).then(() => []);
    return scene.ending(compareResult(job, server.verbs, { settings, ...verbs }));
}

const lastLine = ({ output }: { output: string }) => output.split("\n").at(-1);

function withForeignAccount(): Server {
    const server = new Server();
    const account = { note: "", rights: ["everything"], passwords: ["known"], isLocked: false };
    server.accounts.set("old", account).set("stranger", account);
    return server;
}

const PLANS: readonly Readers[] = [
    {},
    { bi: ["app"] },
    { bi: ["app", "shop"], old: ["app"] },
    { bi: ["shop"] },
];

test("whenever a job is killed, the next one leaves no right and no session that its own plan lacks", async () => {
    let histories = 0;
    for (const killed of PLANS) {
        for (const last of PLANS) {
            for (let changes = 0, hasSucceeded = false; !hasSucceeded; changes++, histories++) {
                const server = withForeignAccount();
                await run(server, { bi: ["app"] });
                server.changesLeft = changes;
                ({ hasSucceeded } = await run(server, killed));
                server.changesLeft = Infinity;
                expect(await run(server, last)).toMatchObject({ hasSucceeded: true });

                const history = JSON.stringify({ killed, changes, last });
                const managed = [...server.accounts].filter(([, { note }]) => note !== "");
                const open = managed.filter(([, { isLocked }]) => !isLocked);
                const found = open.map(([name, { rights }]) => [name, rights.toSorted()]);
                expect(Object.fromEntries(found), history).toEqual(last);
                expect(
                    open.flatMap(([, { passwords }]) => passwords),
                    history,
                ).not.toContain("known");
                const excess = server.sessions.filter(
                    ({ user, rights }) =>
                        managed.some(([name]) => name === user) &&
                        rights.some((each) => !last[user]?.includes(each)),
                );
                expect(excess, history).toEqual([]);
                expect(server.accounts.get("stranger")).toEqual(
                    withForeignAccount().accounts.get("stranger"),
                );
            }
        }
    }
    expect(histories).toBeGreaterThan(100);
});

test("a later job ends nothing that runs under the name of a removed user, until it is removed again", async () => {
    const server = new Server();
    const routine = { user: "bi", member: A, rights: [] };
    for (let round = 0; round < 2; round++) {
        await run(server, { bi: ["app"] });
        await run(server, {});
        expect(server.sessions).toEqual([]);
        server.sessions.push(routine);
        await run(server, {});
        expect(server.sessions).toEqual([routine]);
    }
});

test("a job for many users waits for a new primary also after its first time limit, and names only some", async () => {
    const scene = new Scene({ members: [A, B] });
    const users = Array.from({ length: 50 }, (_, at) => ({
        name: `u${at}`,
        access: {},
        rights: [],
    }));
    const job = scene.job<UsersPlan>({
        timeout: 300,
        own: {},
        users,
        databases: [],
        hasKine: false,
    });
    const verbs: UsersVerbs = {
        ...new Server().verbs,
        grant: () => scene.clock.sleep(10),
        isWritable: () => Promise.resolve(job.age < 400 || job.age > 420),
    };
    expect((await scene.ending(giveRights(job, verbs))).output).toContain("u19 and 30 more.");
});

test("more access ends no session", async () => {
    const server = new Server();
    await run(server, { bi: ["app"] });
    const [first] = server.sessions;
    await run(server, { bi: ["app", "shop"] });
    expect(server.sessions[0]).toBe(first);
});

test("the previous password stays in a rotation, but not in another cluster's data", async () => {
    const server = new Server();
    await run(server, { bi: ["app"] }, { password: "first" });
    await run(server, { bi: ["app"] }, { password: "second" });
    expect(server.accounts.get("bi")!.passwords).toEqual(["second", "first"]);
    await run(server, { bi: ["app"] }, { password: "third", uid: "restored" });
    expect(server.accounts.get("bi")!.passwords).toEqual(["third"]);
});

test("a rotation sets a dropped account up again and ends its sessions, whenever the job is killed", async () => {
    const rotation = { password: "second", isRotation: true };
    for (let changes = 0, hasSucceeded = false; !hasSucceeded; changes++) {
        const server = new Server();
        await run(server, { bi: ["app"] });
        server.accounts.delete("bi");
        const [session] = server.sessions;
        server.changesLeft = changes;
        ({ hasSucceeded } = await run(server, { bi: ["app"] }, rotation));
        server.changesLeft = Infinity;
        await run(server, { bi: ["app"] }, rotation);
        expect(server.accounts.get("bi")).toMatchObject({ rights: ["app"], passwords: ["second"] });
        expect(server.sessions).not.toContain(session);
    }
});

test("a session with the password of another stack ends before any grant, whenever the job is killed", async () => {
    const restored = [
        { bi: ["app", "shop"], old: ["app"] },
        { password: "second", uid: "restored" },
    ] as const;
    for (let changes = 0, hasSucceeded = false; !hasSucceeded; changes++) {
        const server = new Server();
        await run(server, { bi: ["app"], old: ["app"] });
        const [first] = server.sessions;
        let isLate = false;
        server.changesLeft = changes;
        ({ hasSucceeded } = await run(server, ...restored));
        server.changesLeft = Infinity;
        const grant = server.verbs.grant.bind(server.verbs);
        Object.assign(server.verbs, {
            grant: (user: Account) => {
                isLate ||= server.sessions.includes(first!);
                return grant(user);
            },
        });
        await run(server, ...restored);
        expect(isLate, `after ${changes} changes`).toBe(false);
        expect(first?.user).toBe("bi");
        expect(server.sessions.includes(first!), `after ${changes} changes`).toBe(false);
    }
});

test("a user is locked while a member is silent, and the update fails until the sessions there have ended", async () => {
    const server = new Server();
    await run(server, { bi: ["app"] });
    server.silent.add(B);
    expect(await run(server, {})).toMatchObject({ hasSucceeded: true });
    expect(lastLine(await compare(server, [], { reports: { [B]: { server: undefined } } }))).toBe(
        `REFUSED: the result of this update does not hold. ${B} may still serve bi as before (no answer). Restart that member, or wait until it is back. Then run pulumi up again.`,
    );
    expect(new Set(server.sessions.map(({ member }) => member))).toEqual(new Set([B]));
    server.silent.clear();
    expect(lastLine(await compare(server, []))).toBe(`done: compared ${A}, ${B}.`);
    expect(server.sessions).toEqual([]);
});

test("a job that only has sessions left to end takes no right away", async () => {
    const server = new Server();
    await run(server, { bi: ["app", "shop"] });
    server.silent.add(B);
    await run(server, { bi: ["app"] });
    server.accounts.get("bi")!.rights.push("by hand");
    server.silent.clear();
    await run(server, { bi: ["app"] });
    expect(server.accounts.get("bi")!.rights).toEqual(["app", "by hand"]);
    expect(server.sessions.flatMap(({ rights }) => rights)).not.toContain("shop");
});

test("a user that has changed its password keeps no other from its own, and fails the update", async () => {
    const server = new Server();
    expect(await run(server, { bi: ["app"], shop: ["app"] })).toMatchObject({ hasSucceeded: true });
    server.accounts.get("bi")!.passwords = ["its own"];
    expect(lastLine(await compare(server, ["bi", "shop"]))).toContain(
        `REFUSED: the result of this update does not hold. These users cannot log in at ${A} with the password in their Secret: bi (refused).`,
    );
});

test.each([
    ["is down", { server: undefined }, true],
    ["is not ready", { server: { unready: "it is 45 s behind" } }, true],
    ["has no agent", { at: "2020-01-01T00:00:00Z" }, true],
    ["serves clients", {}, false],
])(
    "a member that does not answer, and %s by its report, lets the update succeed: %j %s",
    async (_, report, succeeds) => {
        const server = new Server();
        await run(server, { bi: ["app"] });
        server.silent.add(B);
        expect(lastLine(await compare(server, ["bi"], { reports: { [B]: report } }))).toContain(
            succeeds
                ? `done: compared ${A}: the passwords of these users are accepted: bi. Not compared, because down or not ready: ${B}.`
                : `does not hold. ${B} cannot be compared (no answer).`,
        );
    },
);

test("the last job waits for the pooler, and fails if that keeps a previous password", async () => {
    const server = new Server();
    await run(server, { bi: ["app"] });
    const after = (refusals: number) => {
        const logInAtPooler = () =>
            refusals-- > 0 ? Promise.reject(new Error("refused")) : Promise.resolve();
        return compare(server, ["bi"], {
            plan: { pooled: { bi: "app" } },
            verbs: { logInAtPooler },
        });
    };
    expect(await after(3)).toMatchObject({ hasSucceeded: true });
    expect(lastLine(await after(Infinity))).toContain(
        "cannot log in at the pooler with the password in their Secret: bi",
    );
});

test("an administrator's lock and REVOKE stay, whenever a job for another user is killed", async () => {
    for (let changes = 0, hasSucceeded = false; !hasSucceeded; changes++) {
        const server = new Server();
        const readers = { bi: ["app", "shop"] };
        await run(server, readers);
        Object.assign(server.accounts.get("bi")!, { isLocked: true, rights: ["app"] });
        server.changesLeft = changes;
        ({ hasSucceeded } = await run(server, { ...readers, other: ["app"] }));
        server.changesLeft = Infinity;
        await run(server, { ...readers, other: ["app"] });
        expect(server.accounts.get("bi")).toMatchObject({ isLocked: true, rights: ["app"] });
    }
});
