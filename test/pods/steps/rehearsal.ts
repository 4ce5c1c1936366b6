// Steps for `quorum rehearse`. Each rehearsal forms a second cluster, so the original has two members and little data. Not shown here: large
// data, PostgreSQL's schedulers such as pg_cron (the sandbox's image has none), and a cloud's disks.
import { existsSync, readdirSync } from "node:fs";
import { expect } from "vitest";
import type { RehearsalResult } from "../../../automation/index.js";
import { COPY_PREFIX } from "../../../components/plan/names.js";
import { localDisks } from "../../../sandbox/index.js";
import { quorum } from "../../harness/pods/command.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually, Namespace } from "../../harness/pods/kubernetes.js";
import type { Config } from "../../harness/pods/stack.js";

export const members = (): number => 2;

/** Everything in Kubernetes and on the nodes that has the name of a copy, or mentions one. */
async function leftovers({ namespace }: Journey): Promise<string[]> {
    const kinds =
        "namespaces,persistentvolumes,storageclasses,validatingadmissionpolicies,validatingadmissionpolicybindings," +
        "roles,rolebindings,networkpolicies,secrets";
    const line = "{range .items[*]}{.kind} {.metadata.name} {.metadata.annotations}{'\\n'}{end}";
    const objects = await namespace.kubectl("get", kinds, "-o", `jsonpath=${line}`);
    const directories = localDisks()
        .filter(existsSync)
        .flatMap((folder) => readdirSync(folder));
    return [...objects.split("\n"), ...directories].filter((text) => text.includes(COPY_PREFIX));
}

/** A whole rehearsal. The original fails no write meanwhile, and nothing is left afterwards. */
async function rehearse(journey: Journey, change: Config): Promise<RehearsalResult> {
    await journey.acceptsWrites();
    const { exitCode, all, stdout } = await journey.rehearse(change, "--yes", "--json");
    expect(exitCode, all).toBeLessThan(2);
    const result = JSON.parse(stdout) as RehearsalResult;
    expect(exitCode).toBe(result.failures.length);
    expect((await journey.acceptsWrites()).failures).toEqual([]);
    expect(await leftovers(journey)).toEqual([]);
    return result;
}

async function refusedPreview(journey: Journey, change: Config): Promise<string> {
    const { exitCode, output } = await journey.preview(change);
    expect(exitCode, output).not.toBe(0);
    return output;
}

/** Starts a rehearsal, and resolves when it has printed these words. */
async function rehearseUntil(journey: Journey, change: Config, words: string) {
    const command = journey.rehearse(change, "--yes");
    let output = "";
    command.stderr.on("data", (text: Buffer) => (output += text.toString()));
    await eventually(`the words "${words}"`, 600, () => Promise.resolve(output.includes(words)));
    const copy = new Namespace(/into namespace (\S+)/.exec(output)![1]!);
    return { copy, signal: (name: string) => (process.kill(-command.pid!, name), command) };
}

async function asApplication({ name }: Journey, input: string): Promise<void> {
    const { exitCode, all } = await quorum(["sql", name], { input });
    expect(all).not.toContain("ERROR");
    expect(exitCode, all).toBe(0);
}

/** It restarts the copy's servers, so the rehearsal lasts long enough to be interrupted. */
const RESTARTING = { settings: { max_connections: "120" } };

export const interrupted: Step = {
    title: "nothing is created without --yes, the copy cannot reach the original, and Ctrl-C leaves nothing behind",
    isCalm: true,
    members,
    // The copy is made although the original lets no other namespace in. The writer is in no namespace.
    run: (journey) =>
        journey.withoutWriter(async () => {
            const { name, namespace, subject } = journey;
            await journey.up({ access: { namespaces: [name] } });
            // An interrupted run of this file may have left a copy. The next rehearsal removes it.
            const earlier = await leftovers(journey);
            expect((await journey.rehearse({}, "--yes")).all).toContain("Change one of them first");
            const { all, exitCode } = await journey.rehearse(RESTARTING);
            expect(all).toMatch(/ 2 members, and takes 0.22 CPU, [^]*Add --yes/);
            expect(exitCode).toBe(3);
            expect(await leftovers(journey)).toEqual(earlier);

            const { copy, signal } = await rehearseUntil(
                journey,
                RESTARTING,
                "while a client writes",
            );
            const connect = async (to: Namespace) => {
                const opening = `: </dev/tcp/${await to.serviceIp(name)}/5432`;
                const command = ["timeout", "5", "bash", "-c", opening];
                return copy.inside(journey.member("a"), subject.container, ...command);
            };
            await connect(copy);
            await expect(connect(namespace)).rejects.toThrow();
            expect((await signal("SIGINT")).exitCode).toBe(130);
            expect(await leftovers(journey)).toEqual([]);
            expect(await namespace.names("configmaps")).not.toContain(`${name}-rehearsals`);
            await journey.up({ access: {} });
        }),
};

export const changedAnswer: Step = {
    title: "a query whose answer changes is refused by its name, and that run removes what kill -9 has left",
    isCalm: true,
    members,
    run: async (journey) => {
        const input = `CREATE TABLE orders AS SELECT id, timestamptz '2026-01-01Z' + id * interval '1 hour' AS placed
            FROM generate_series(1, 10000) id`;
        await asApplication(journey, input);
        const change = {
            settings: { timezone: "Asia/Tokyo" },
            rehearsalQueries: {
                days: "SELECT placed::date, count(*) FROM orders GROUP BY 1 ORDER BY 1;",
                sample: "SELECT id FROM orders ORDER BY random() LIMIT 5",
            },
        };
        await (await rehearseUntil(journey, change, "is joining")).signal("SIGKILL");
        expect(await leftovers(journey)).not.toEqual([]);
        const { queries } = await rehearse(journey, change);
        expect(queries).toMatchObject([{ answer: "changed" }, { answer: "unstable" }]);
        expect(await refusedPreview(journey, change)).toMatch(
            /the rehearsal of settings.timezone failed .*: the query days gives another answer/,
        );
    },
};

/** `obstacle` and `remedy` are the administrator's arguments. Without them, the configuration has the obstacle. */
export const failedRehearsal = (
    name: string,
    change: Config,
    obstacle: string[] = [],
    remedy: string[] = [],
): Step => ({
    title: `an upgrade that fails for ${name} is refused by that name`,
    members,
    run: async (journey) => {
        if (obstacle.length > 0) await journey.admin(await journey.leader(), ...obstacle);
        await rehearse(journey, change);
        const words = new RegExp(`the rehearsal of version \\S+ -> \\S+ failed .*${name}`);
        expect(await refusedPreview(journey, change)).toMatch(words);
        if (remedy.length > 0) await journey.admin(await journey.leader(), ...remedy);
    },
});

/** `before` is a statement of the application. The announced time is the one that the update prints. */
export const asAnnounced = (change: Config, before = "SELECT 1"): Step => ({
    title: `writes stop as long as announced: ${JSON.stringify(change)}`,
    members,
    run: async (journey) => {
        await asApplication(journey, before);
        expect((await rehearse(journey, change)).failures).toEqual([]);
        const { output } = await journey.up(change);
        await journey.ready();
        const real = (await journey.acceptsWrites()).longestGap / 1000;
        const announced = Number(/was rehearsed .*: ([\d.]+) s without writes/.exec(output)?.[1]);
        console.log(`announced ${announced} s, real ${real.toFixed(1)} s`);
        expect(Math.abs(real - announced), output).toBeLessThanOrEqual(
            Math.max(2, 0.3 * announced),
        );
    },
});
