// `quorum rehearse` on real pods. Each rehearsal forms a second cluster, so the data is small and each engine has one original. Not shown
// here: large data, pg_cron and the other schedulers of PostgreSQL (the sandbox's image has none), and a cloud's disks.
import { existsSync, readdirSync } from "node:fs";
import { describe, expect, test } from "vitest";
import type { RehearsalResult } from "../../../automation/index.js";
import { COPY_PREFIX } from "../../../components/plan/names.js";
import { PREVIOUS_MYSQL } from "../../../sandbox/images/mysql.js";
import { localDisks } from "../../../sandbox/index.js";
import { quorum } from "../../harness/pods/command.js";
import { eventually, Namespace } from "../../harness/pods/kubernetes.js";
import { OLD_IN_NEW_IMAGE } from "../../harness/pods/major-upgrade.js";
import { testUnless, unless } from "../../harness/pods/skipped.js";
import { type Config, succeeded } from "../../harness/pods/stack.js";
import type { Subject } from "../../harness/pods/subject.js";
import { mysqlAsync, postgresql } from "../../harness/pods/subjects.js";
import { openTrial, type Trial } from "../../harness/pods/trial.js";
import { Workload, countingHere, type Report } from "../../harness/pods/workload.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";

/** Runs statements as the application's user. */
async function sql({ name }: Trial, input: string): Promise<void> {
    const { exitCode, all } = await quorum(["sql", name], { input });
    expect({ exitCode, all }).toEqual({
        exitCode: 0,
        all: expect.not.stringContaining("ERROR") as string,
    });
}

/** Writes to the original with the client of the other tests, which shares no code with that of a rehearsal. */
async function writing(
    trial: Trial,
    { client }: Subject,
    action: () => Promise<unknown>,
): Promise<Report> {
    const { name, namespace } = trial;
    const counting = countingHere(
        client(await namespace.secret(`${name}-credentials`, "app-password")),
    );
    const write = await namespace.serviceIp(name);
    await counting.prepare(write);
    return Workload.during(counting.engine, { write, read: write }, action);
}

/** Everything in Kubernetes and on the nodes that has the name of a copy, or mentions one. */
async function leftovers({ namespace }: Trial): Promise<string[]> {
    const kinds =
        "namespaces,persistentvolumes,storageclasses,validatingadmissionpolicies,validatingadmissionpolicybindings," +
        "roles,rolebindings,networkpolicies,secrets";
    const objects = await namespace.kubectl(
        "get",
        kinds,
        "-o",
        "jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.annotations}{'\\n'}{end}",
    );
    const directories = localDisks()
        .filter(existsSync)
        .flatMap((folder) => readdirSync(folder));
    return [...objects.split("\n"), ...directories].filter((text) => text.includes(COPY_PREFIX));
}

/** A whole rehearsal. The original fails no write meanwhile, and nothing is left afterwards. */
async function rehearse(trial: Trial, subject: Subject, change: Config): Promise<RehearsalResult> {
    const command = () => trial.rehearse(change, "--yes", "--json");
    let ended!: Awaited<ReturnType<typeof command>>;
    const { failures } = await writing(trial, subject, async () => (ended = await command()));
    expect(ended.exitCode, ended.all).toBeLessThan(2);
    const result = JSON.parse(ended.stdout) as RehearsalResult;
    console.log(result.text, result.logged.lines);
    expect(ended.exitCode).toBe(result.failures.length);
    expect(failures).toEqual([]);
    expect(await leftovers(trial)).toEqual([]);
    return result;
}

async function refusedPreview(trial: Trial, change: Config): Promise<string> {
    const { exitCode, output } = await trial.preview(change);
    expect(exitCode, output).not.toBe(0);
    return output;
}

/** Starts a rehearsal, and resolves when it has printed these words. */
async function rehearseUntil(trial: Trial, change: Config, words: string) {
    const command = trial.rehearse(change, "--yes");
    let output = "";
    command.stderr.on("data", (text: Buffer) => (output += text.toString()));
    await eventually(`the words "${words}"`, 600, () => Promise.resolve(output.includes(words)));
    const copy = new Namespace(/into namespace (\S+)/.exec(output)![1]!);
    return { copy, signal: (name: string) => (process.kill(-command.pid!, name), command) };
}

describe("PostgreSQL", () => {
    const { engine, container, config } = postgresql;
    const trial = openTrial({
        cluster: "rehearsed",
        images: [engine],
        container,
        config: {
            ...{ ...config, ...OLD_IN_NEW_IMAGE, engine, replicas: 2 },
            // The copy is made although the original lets no other namespace in.
            access: { namespaces: ["rehearsed"] },
            rehearse: "required",
            rehearsalQueries: {
                days: "SELECT placed::date, count(*) FROM orders GROUP BY 1 ORDER BY 1;",
                sample: "SELECT id FROM orders ORDER BY random() LIMIT 5",
            },
        },
    });
    const NEWER = { version: "18" };
    const step = testUnless(NO_MICROMAMBA);

    step("nothing is created without a change, or without --yes", async () => {
        await trial.up();
        await sql(
            trial,
            `CREATE TABLE orders AS SELECT id, timestamptz '2026-01-01Z' + id * interval '1 hour' AS placed
            FROM generate_series(1, 10000) id`,
        );
        // An interrupted run of this file may have left a copy. The next rehearsal removes it.
        const earlier = await leftovers(trial);
        expect((await trial.rehearse({}, "--yes")).all).toContain("Change one of them first");
        const { all, exitCode } = await trial.rehearse(NEWER);
        expect(all).toMatch(/version 17 -> 18 [^]* 2 members, and takes 0.22 CPU, [^]*Add --yes/);
        expect(exitCode).toBe(3);
        expect(await leftovers(trial)).toEqual(earlier);
        expect(await refusedPreview(trial, NEWER)).toContain("version 17 -> 18 was not rehearsed");
    });

    step("the copy cannot reach the original, and Ctrl-C leaves nothing behind", async () => {
        const { copy, signal } = await rehearseUntil(trial, NEWER, "while a client writes");
        const connect = async (to: Namespace) =>
            copy.inside(
                trial.member("a"),
                container,
                "timeout",
                "5",
                "bash",
                "-c",
                `: </dev/tcp/${await to.serviceIp(trial.name)}/5432`,
            );
        await connect(copy);
        await expect(connect(trial.namespace)).rejects.toThrow();
        expect((await quorum(["status", trial.name])).exitCode).toBe(0);
        expect((await signal("SIGINT")).exitCode).toBe(130);
        expect(await leftovers(trial)).toEqual([]);
        expect(await trial.namespace.names("configmaps")).not.toContain("rehearsed-rehearsals");
    });

    step(
        "a query whose answer changes is refused by its name, and that run removes what kill -9 has left",
        async () => {
            // The client that writes to the original runs outside of Kubernetes.
            await trial.up({ access: {} });
            const change = { settings: { timezone: "Asia/Tokyo" } };
            await (await rehearseUntil(trial, change, "is joining")).signal("SIGKILL");
            expect(await leftovers(trial)).not.toEqual([]);
            const { queries } = await rehearse(trial, postgresql, change);
            expect(queries).toMatchObject([{ answer: "changed" }, { answer: "unstable" }]);
            const output = await refusedPreview(trial, change);
            expect(output).toMatch(
                /the rehearsal of settings.timezone failed .*: the query days gives another answer/,
            );
            succeeded(
                await trial.preview({
                    ...change,
                    allowChanges: [
                        ...OLD_IN_NEW_IMAGE.allowChanges,
                        /rehearsal:\w+/.exec(output)![0],
                    ],
                }),
            );
        },
    );

    step("an extension that 18 lacks is refused by its name", async () => {
        const admin = (statement: string) =>
            trial.admin(trial.member("a"), "-d", "app", "-c", statement);
        await admin(`CREATE EXTENSION vector`);
        await rehearse(trial, postgresql, NEWER);
        expect(await refusedPreview(trial, NEWER)).toMatch(
            new RegExp(`the rehearsal of version 17 -> 18 failed .*vector`),
        );
        await admin(`DROP EXTENSION vector`);
    });

    step("the next rehearsal replaces that result, and writes stop as long as announced", () =>
        stopsAsAnnounced(trial, postgresql, { ...NEWER, allowChanges: [] }),
    );
});

describe("PostgreSQL's restarts", () => {
    const { engine, container, config, image } = postgresql;
    const trial = openTrial({
        cluster: "restarted",
        images: [engine],
        container,
        config: {
            ...config,
            engine,
            image,
            replicas: 2,
            rehearsalQueries: { tables: "SELECT count(*) FROM pg_tables" },
        },
    });

    test("a cluster forms", () => trial.up());

    test.each([
        { image: `${image}-r1` },
        { resources: { cpu: "100m", memory: "640Mi" } },
        { settings: { max_connections: "120" } },
    ])("writes stop as long as announced: %j", (change) =>
        stopsAsAnnounced(trial, postgresql, change),
    );
});

/** The announced time is the one that the update prints. */
async function stopsAsAnnounced(trial: Trial, subject: Subject, change: Config): Promise<void> {
    expect((await rehearse(trial, subject, change)).failures).toEqual([]);
    let output = "";
    const { longestGap } = await writing(trial, subject, async () => {
        ({ output } = await trial.up(change));
        const leads = async () => (await subject.leader!(trial.namespace)) === trial.member("a");
        if (subject === mysqlAsync) await eventually("the primary to lead again", 60, leads);
    });
    const announced = Number(
        /was rehearsed .*: ([\d.]+) s without writes.*1 query gave the same answer/.exec(
            output,
        )?.[1],
    );
    console.log(`announced ${announced} s, real ${(longestGap / 1000).toFixed(1)} s`);
    expect(Math.abs(longestGap / 1000 - announced), output).toBeLessThanOrEqual(
        Math.max(2, 0.3 * announced),
    );
}

describe("MySQL", unless(NO_MICROMAMBA), () => {
    const { engine, container, config, image } = mysqlAsync;
    const trial = openTrial({
        cluster: "my-rehearsed",
        images: [engine, PREVIOUS_MYSQL.image],
        container,
        config: {
            ...{ ...config, ...PREVIOUS_MYSQL, engine, replicas: 2, zones: ["a", "b"] },
            storage: {},
            settings: { mysql_native_password: "ON" },
            allowChanges: ["setting:mysql_native_password"],
            rehearsalQueries: { total: "SELECT SUM(total) FROM orders" },
        },
    });
    const NEWER = { version: "9.7.4", image };

    test("a setting that the new series has removed is refused by its name", async () => {
        await trial.up();
        // If this event ran in a copy, its data would differ after the change.
        await sql(
            trial,
            `CREATE TABLE orders (id SERIAL, total DECIMAL(9, 2)); INSERT INTO orders (total) VALUES (1.5), (2);
            CREATE EVENT ticks ON SCHEDULE EVERY 1 SECOND DO INSERT INTO orders (total) VALUES (1)`,
        );
        await rehearse(trial, mysqlAsync, NEWER);
        expect(await refusedPreview(trial, NEWER)).toMatch(
            /the rehearsal of version 8\.4\.\d+ -> 9\.7\.4 failed .*mysql_native_password/,
        );
    });

    test("no event runs in the copy, and writes stop as long as announced", () =>
        stopsAsAnnounced(trial, mysqlAsync, { ...NEWER, settings: undefined, allowChanges: [] }));
});
