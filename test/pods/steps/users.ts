// Steps for `users`, `databases` and `access.namespaces`. test/servers/*/users.test.ts try each right on a real server.
import { expect } from "vitest";
import { kubectl } from "../../../sandbox/index.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { apply, eventually, Namespace } from "../../harness/pods/kubernetes.js";
import {
    isAllowed,
    logIn,
    type Login,
    loginIn,
    runAs,
    type Statement,
} from "../../harness/pods/logins.js";

/** Lines of shell that read the writer's table by the vendor's client, with nothing but the Secret that is mounted at $1. */
const CLIENTS: Readonly<Record<string, string>> = {
    postgresql: `PGCONNECT_TIMEOUT=5 /usr/lib/postgresql/18/bin/psql "$(<"$1/connection")" --command 'SELECT id FROM writes LIMIT 1'`,
    mysql: `cd "$1"; MYSQL_PWD=$(<password) mysql --host="$(<host)" --user="$(<username)" --ssl-mode=VERIFY_IDENTITY --ssl-ca=ca.crt \\
        --connect-timeout=5 "$(<database)" --execute='SELECT id FROM writes LIMIT 1'`,
    mongodb: `HOME=/tmp mongosh --quiet "$(<"$1/connection")&serverSelectionTimeoutMS=10000" --eval 'db.writes.findOne()'`,
};

export const readOf = ({ type }: Login): Statement =>
    type === "mongodb" ? { find: "writes", limit: 1 } : "SELECT id FROM writes LIMIT 1";

/** Inserts a row whose id the writer never uses. */
function writeOf({ type }: Login): Statement {
    const id = -Date.now();
    return type === "mongodb"
        ? { insert: "writes", documents: [{ id }] }
        : `INSERT INTO writes (id) VALUES (${id})`;
}

/** A user's login, from its Secret in the cluster's namespace. */
export const loginOf = ({ name, namespace }: Pick<Journey, "name" | "namespace">, user: string) =>
    loginIn(namespace, user === "app" ? `${name}-binding` : `${name}-user-${user}`);

export const podsOf = async ({ namespace }: Journey): Promise<string[]> =>
    [...(await namespace.members()).values()].map(({ metadata }) => metadata.uid).sort();

async function newNamespace(name: string): Promise<Namespace> {
    await kubectl(["delete", "namespace", name, "--ignore-not-found"]);
    await kubectl(["create", "namespace", name]);
    return new Namespace(name);
}

const removeNamespaces = (...namespaces: readonly Namespace[]) =>
    kubectl(["delete", "namespace", ...namespaces.map(({ name }) => name), "--wait=false"]);

/** Starts a pod that has a user's Secret, and resolves to a function that runs the vendor's client in it. */
async function application({ name, subject }: Journey, place: Namespace, user: string) {
    const path = `/bindings/${name}`;
    const container = { name: "client", image: subject.image, command: ["sleep", "3600"] };
    await apply({
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "application", namespace: place.name },
        spec: {
            terminationGracePeriodSeconds: 0,
            containers: [{ ...container, volumeMounts: [{ name: "binding", mountPath: path }] }],
            volumes: [{ name: "binding", secret: { secretName: `${name}-user-${user}` } }],
        },
    });
    await place.kubectl("wait", "--for=condition=Ready", "pod/application", "--timeout=120s");
    const client = ["bash", "-ec", CLIENTS[subject.engine]!, "client", path];
    return () => place.kubectl("exec", "application", "--", ...client);
}

/** The pooler's instances must be replaced for a new user, and its Deployment must stay. */
async function checkPooler({ name, namespace }: Journey, login: Login, deployment: string) {
    const pooled = {
        ...login,
        host: `${name}-pooler.${name}.svc.cluster.local`,
        "ca.crt": await namespace.secret(`${name}-pooler-certificates`, "ca.crt"),
    };
    expect(await runAs(pooled, "app", readOf(login))).toHaveLength(1);
    expect(await isAllowed(runAs(pooled, "app", writeOf(login)))).toBe(false);
    await runAs(pooled, "billing", "SELECT 1");
    expect((await namespace.uids("deployments")).get(`${name}-pooler`)).toBe(deployment);
}

export const changedUsers: Step = {
    title: "users are added, changed and removed without a restart, and keep no session that they may not have",
    isCalm: true,
    run: async (journey) => {
        const { name, namespace } = journey;
        const [users, pods] = [journey.config["users"] as object, await podsOf(journey)];
        const pooler = (await namespace.uids("deployments")).get(`${name}-pooler`);
        const home = await newNamespace(`${name}-visitors`);
        const visitor = { access: { app: "read", billing: "read" }, namespaces: [home.name] };
        const reports = { access: { app: "write", billing: "read" } };

        const added = await journey.up({ users: { ...users, visitor, reports } });
        expect(added.output).toContain("user visitor is created: read in app, read in billing.");
        const login = await loginIn(home, `${name}-user-visitor`);
        expect((await journey.outputs())["users"]).toMatchObject({
            visitor: { connection: login.connection },
        });
        expect(await (await application(journey, home, "visitor"))()).toContain("id");
        if (pooler !== undefined) await checkPooler(journey, login, pooler);

        const hosts = [...(await namespace.members()).keys()].map(
            (member) => `${member}.${name}.svc.cluster.local`,
        );
        const readers = await Promise.all(hosts.map((host) => logIn(login, "app", host)));
        const demoted = await logIn(await loginOf(journey, "reports"), "app");
        const untouched = await logIn(await loginOf(journey, "app"), "app");
        for (const each of readers) await each.run(readOf(login));
        await demoted.run(writeOf(login));

        const removed = await journey.up({ users });
        expect(removed.output).toContain("user visitor is locked: ITS SESSIONS ARE ENDED");
        for (const each of readers) await expect(each.run(readOf(login))).rejects.toThrow();
        await expect(demoted.run(writeOf(login))).rejects.toThrow();
        await untouched.run(readOf(login));
        for (const each of [...readers, demoted, untouched]) await each.close();
        expect(await isAllowed(runAs(login, "app", readOf(login)))).toBe(false);
        expect(await home.names("secrets")).toEqual([]);
        expect(await podsOf(journey)).toEqual(pods);
        await removeNamespaces(home);
    },
};

export const confinedUsers: Step = {
    title: "`access.namespaces` lets a user's namespace in, and keeps out another one that has its Secret",
    isCalm: true,
    // The writer is in no namespace.
    run: (journey) =>
        journey.withoutWriter(async () => {
            const { name, namespace } = journey;
            const users = journey.config["users"] as { reports: object };
            const home = await newNamespace(`${name}-reporters`);
            const away = await newNamespace(`${name}-strangers`);
            const reports = { ...users.reports, namespaces: [home.name] };
            const { output } = await journey.up({
                users: { ...users, reports },
                access: { namespaces: [] },
            });
            expect(output).toContain(`only pods of namespace ${name}, ${home.name} may connect`);
            const secret = await namespace.get<object>("secret", `${name}-user-reports`);
            const metadata = { name: `${name}-user-reports`, namespace: away.name };
            await apply({ ...secret, metadata });
            const [known, stranger] = await Promise.all([
                application(journey, home, "reports"),
                application(journey, away, "reports"),
            ]);
            const reads = (read: () => Promise<string>) =>
                eventually("a pod to read", 30, async () => (await read()).includes("id"));
            await reads(known);
            await expect(stranger()).rejects.toThrow();
            await journey.up({ users, access: {} });
            await reads(stranger);
            await removeNamespaces(home, away);
        }),
};
