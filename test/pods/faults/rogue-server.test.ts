// Protection against a rogue server that pretends to be a member. The jobs, the agents and Patroni must not send it a password. A member is
// down, and the rogue server answers at its name (rogue-server.ts). Two clients that verify no certificate show that the server would
// receive a password.
import { rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import mysql from "mysql2/promise";
import pg from "pg";
import { afterAll, describe, expect, test } from "vitest";
import { eventually } from "../../harness/pods/kubernetes.js";
import { PROTOCOLS, RogueServer } from "../../harness/pods/rogue-server.js";
import { unless } from "../../harness/pods/skipped.js";
import * as subjects from "../../harness/pods/subjects.js";
import { openTrial, type Trial } from "../../harness/pods/trial.js";

/** Address of this machine for the sandbox's pods. */
const HERE = "172.30.7.254";
const PASSWORD = "Sesame-0pen";

test("a PostgreSQL client that verifies no certificate sends its password to a rogue server", async () => {
    const rogue = new RogueServer("localhost");
    await rogue.listen("127.0.0.1", 15_432, PROTOCOLS.postgresql);
    const client = new pg.Client({
        ...{ host: "127.0.0.1", port: 15_432, user: "quorum", password: PASSWORD },
        ssl: { rejectUnauthorized: false },
        connectionTimeoutMillis: 2000,
    });
    await expect(client.connect()).rejects.toThrow();
    rogue.close();
    expect(rogue.heard.join()).toContain(PASSWORD);
});

test("a MySQL client that verifies no certificate sends its password to a rogue server", async () => {
    const rogue = new RogueServer("localhost");
    await rogue.listen("127.0.0.1", 13_306, PROTOCOLS.mysql);
    const connecting = mysql.createConnection({
        ...{ host: "127.0.0.1", port: 13_306, user: "quorum", password: PASSWORD },
        ssl: { rejectUnauthorized: false },
        connectTimeout: 2000,
    });
    await expect(connecting).rejects.toThrow();
    rogue.close();
    expect(rogue.heard.join()).toContain(PASSWORD);
});

const SUBJECTS = [
    { ...subjects.mysqlGroup, ports: [[3306, PROTOCOLS.mysql]] },
    {
        ...subjects.postgresql,
        ports: [
            [5432, PROTOCOLS.postgresql],
            [8008, PROTOCOLS.plain],
        ],
    },
    { ...subjects.mongodb, ports: [[27_017, PROTOCOLS.mongodb]] },
] as const;

/** Redirects the names of these members to the rogue server, even before their Services exist. */
async function leadAstray(
    { namespace, name }: Trial,
    members: readonly string[],
    ports: readonly (readonly [port: number, protocol: unknown])[],
): Promise<void> {
    const items = members.map((member) => ({
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: { name: rogueOf(member), labels: { "kubernetes.io/service-name": member } },
        addressType: "IPv4",
        endpoints: [{ addresses: [HERE], conditions: { ready: true } }],
        ports: ports.map(([port]) => ({ name: `p${port}`, port })),
    }));
    const file = path.join(tmpdir(), `${name}.json`);
    writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await namespace.kubectl("apply", "--filename", file);
    rmSync(file);
}
const rogueOf = (member: string): string => `${member}-rogue`;

const trialOf = (
    { config, container, engine, image }: (typeof SUBJECTS)[number],
    name: string,
): Trial =>
    openTrial({
        cluster: name,
        images: [engine],
        container,
        config: { engine, image, replicas: 3, ...config },
    });

for (const subject of SUBJECTS)
    describe(subject.title, unless(subject.lack), () => testRogue(subject));

function testRogue(subject: (typeof SUBJECTS)[number]): void {
    const { cluster, ports } = subject;
    const name = `${cluster}-rogue`;
    const trial = trialOf(subject, name);
    const away = `${name}-c-0`;
    const rogue = new RogueServer(`${away}.${name}.svc.cluster.local`);
    afterAll(() => rogue.close());

    test("the cluster is formed, and the name of one member leads to a rogue server", async () => {
        await trial.up();
        for (const [port, protocol] of ports) await rogue.listen(HERE, port, protocol);
        await trial.namespace.kubectl("scale", "statefulset", away, "--replicas=0");
        // MongoDB stays a healthy member for 15 s after SIGTERM (quiesce mode). A job would not wait for it then.
        await eventually(`${away} to be down`, 120, async () => {
            return !(await trial.namespace.members()).has(away);
        });
        await leadAstray(trial, [away], ports);
        await eventually("the name to lead to the rogue server", 60, async () =>
            (await trial.inside(trial.member("a"), "getent", "hosts", `${away}.${name}`)).includes(
                HERE,
            ),
        );
    });

    test("the membership job and the agents connect to the rogue server, and send it nothing", async () => {
        // The job waits for the member that is down, and tries to connect again and again.
        const { output } = await trial.attempt({ membershipTimeout: 60 });
        expect(output).toMatch(new RegExp(`REFUSED: .*${away}`));
        expect(rogue.attempts).toBeGreaterThan(0);
        expect(rogue.heard).toEqual([]);
    });
}

// MongoDB is left out, because its clients never send a password, but only a proof that they know it.
describe.each(SUBJECTS.slice(0, 2))(
    "$title, with a rogue server in place of every member",
    (subject) => {
        const { cluster, ports } = subject;
        const name = `${cluster}-rogues`;
        const trial = trialOf(subject, name);
        const members = ["a", "b", "c"].map((zone) => trial.member(zone));
        const rogue = new RogueServer(`*.${name}.svc.cluster.local`);
        afterAll(() => rogue.close());

        test("the job that forms a cluster and the agents of new members send it nothing", async () => {
            for (const [port, protocol] of ports) await rogue.listen(HERE, port, protocol);
            const forming = trial.attempt({ membershipTimeout: 60 });
            // The update creates the certificates first. Before it connects to any member, the names already lead to the rogue server.
            await eventually("the namespace", 120, async () => {
                await leadAstray(trial, members, ports);
                return true;
            });
            await forming;
            expect(rogue.attempts).toBeGreaterThan(0);
            expect(rogue.heard).toEqual([]);
        });

        test("the job that restores a deleted cluster record sends it nothing", async () => {
            await trial.namespace.kubectl("delete", "endpointslices", ...members.map(rogueOf));
            await trial.up();
            await leadAstray(trial, members, ports);
            await trial.namespace.kubectl("delete", "endpointslice", `${name}-write`);
            const before = rogue.attempts;
            await trial.attempt({ membershipTimeout: 60 });
            expect(rogue.attempts).toBeGreaterThan(before);
            expect(rogue.heard).toEqual([]);
        });
    },
);
