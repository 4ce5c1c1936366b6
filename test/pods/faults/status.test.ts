// The command `quorum` on real databases. For each of ten faults, the first three lines of the status say what is wrong and what to do. The
// test does what those lines say, and the status becomes healthy. The login of these tests has only Kubernetes' role `view`.
// test/unit/cli has the faults that take long or need other disks: full disks, lost nodes, lack of memory, and alarms of backups.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { PassThrough } from "node:stream";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";
import { health } from "../../../automation/health.js";
import { kubeconfigPath, kubectl } from "../../../sandbox/index.js";
import { WITH_BACKUP } from "../../harness/pods/backup.js";
import { quorum, sqlAsAdmin } from "../../harness/pods/command.js";
import { eventually, type Namespace } from "../../harness/pods/kubernetes.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { unless } from "../../harness/pods/skipped.js";
import { mongodb, mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { openTrial, type Trial } from "../../harness/pods/trial.js";
import { countingHere } from "../../harness/pods/workload.js";

const SUBJECTS = [
    { ...postgresql, flag: "--command", who: "SELECT current_user;", admin: "postgres" },
    { ...mysqlGroup, flag: "--execute", who: "SELECT current_user();", admin: "root" },
    {
        ...mongodb,
        client: mongodbClient(`seen-${mongodb.cluster}`),
        flag: "--eval",
        who: "db.runCommand({ connectionStatus: 1 }).authInfo.authenticatedUsers[0].user",
        admin: "quorum",
    },
];

interface Scene {
    readonly namespace: Namespace;
    readonly name: string;
    readonly container: string;
    /** A member that is not the primary, and its node. */
    readonly replica: string;
    readonly node: string;
}

interface Fault {
    readonly title: string;
    readonly cause: (scene: Scene) => Promise<unknown>;
    /** The first two answers. */
    readonly answers: readonly [writes: string, survives: string];
    /** The beginning of the third line's problem. */
    readonly what: (scene: Scene) => string;
    readonly exitCode: number;
}

const FAULTS: readonly Fault[] = [
    {
        title: "a member is scaled to 0",
        cause: ({ namespace, replica }) =>
            namespace.kubectl("scale", "statefulset", replica, "--replicas=0"),
        answers: ["yes", "no"],
        what: ({ replica }) => `StatefulSet ${replica} is scaled to 0`,
        exitCode: 1,
    },
    {
        title: "an agent has lost its rights",
        cause: ({ namespace, replica }) => namespace.kubectl("delete", "rolebinding", replica),
        answers: ["yes", "unknown"],
        what: ({ replica }) => `The agent of ${replica} does not report`,
        exitCode: 1,
    },
    {
        title: "a claim is deleted",
        cause: ({ namespace, replica }) =>
            namespace.kubectl("delete", "pvc,pod", `--selector=quorum.dev/member=${replica}`),
        answers: ["yes", "no"],
        what: ({ replica }) => `Claim ${replica} was deleted`,
        exitCode: 1,
    },
    {
        title: "an image cannot be pulled",
        cause: ({ namespace, replica, container }) =>
            namespace.kubectl(
                "set",
                "image",
                `statefulset/${replica}`,
                `${container}=localhost/none:1`,
            ),
        answers: ["yes", "no"],
        what: ({ replica }) => `${replica} cannot pull the image localhost/none:1`,
        exitCode: 1,
    },
    {
        title: "the Service for writes is deleted",
        cause: ({ namespace, name }) => namespace.kubectl("delete", "service", name),
        answers: ["no", "no"],
        what: ({ name }) => `Service ${name} was deleted`,
        exitCode: 2,
    },
    {
        title: "all members are scaled to 0",
        cause: async ({ namespace }) => namespace.takeAway([...(await namespace.members()).keys()]),
        answers: ["no", "no"],
        what: ({ name }) => `StatefulSet ${name}-a-0 is scaled to 0`,
        exitCode: 2,
    },
    {
        title: "a StatefulSet is deleted",
        cause: ({ namespace, replica }) => namespace.kubectl("delete", "statefulset", replica),
        answers: ["yes", "no"],
        what: ({ replica }) => `StatefulSet ${replica} was deleted`,
        exitCode: 1,
    },
    {
        title: "the members' scripts are deleted",
        cause: async ({ namespace, name }) => {
            const all = await namespace.names("configmaps");
            return namespace.kubectl(
                "delete",
                "configmap",
                all.find((each) => each.startsWith(`${name}-scripts`))!,
            );
        },
        answers: ["yes", "yes"],
        what: ({ name }) => `ConfigMap ${name}-scripts`,
        exitCode: 1,
    },
    {
        title: "the reports are deleted",
        cause: ({ namespace, name }) => namespace.kubectl("delete", "configmap", `${name}-reports`),
        answers: ["unknown", "unknown"],
        what: ({ name }) => `ConfigMap ${name}-reports is missing`,
        exitCode: 3,
    },
    {
        title: "a member's node is cordoned",
        cause: async ({ namespace, replica, node }) => {
            onTestFinished(() => kubectl(["uncordon", node]).then(() => undefined));
            await kubectl(["cordon", node]);
            await namespace.deletePod(replica);
        },
        answers: ["yes", "no"],
        what: ({ replica }) => `No node takes ${replica}`,
        exitCode: 1,
    },
];

/** Runs the commands in the remedies of a status, each once. */
async function carryOut(answers: string, trial: Trial, node: string): Promise<void> {
    const commands = new Set(answers.match(/(?<=[:;] )(kubectl|pulumi) .*?(?=; |$)/gm));
    expect(commands.size, answers).toBeGreaterThan(0);
    for (const command of commands) {
        const [program, ...args] = command.replace("NODE", node).replaceAll("'", "").split(" ");
        await (program === "kubectl" ? kubectl(args) : trial.up({}, ...args.slice(1)));
    }
}

/** Writes the kubeconfig of a login with the role `view` in one namespace. */
async function writeViewer(namespace: Namespace, file: string): Promise<void> {
    await namespace.kubectl("create", "serviceaccount", "viewer");
    const account = `--serviceaccount=${namespace.name}:viewer`;
    await namespace.kubectl("create", "rolebinding", "viewer", "--clusterrole=view", account);
    const token = (await namespace.kubectl("create", "token", "viewer", "--duration=2h")).trim();
    const config = parse(readFileSync(kubeconfigPath(), "utf8")) as { users: { name: string }[] };
    const users = config.users.map(({ name }) => ({ name, user: { token } }));
    writeFileSync(file, stringify({ ...config, users }), { mode: 0o600 });
}

for (const subject of SUBJECTS) {
    describe(subject.title, unless(subject.lack), () => {
        const { engine, image, container, config } = subject;
        const trial = openTrial({
            cluster: `seen-${subject.cluster}`,
            container,
            images: [engine, "backup"],
            config: { engine, image, ...config },
        });
        const { name, namespace } = trial;
        const folder = mkdtempSync(path.join(tmpdir(), "quorum-status-"));
        const viewer = { kubeconfig: path.join(folder, "viewer") };
        afterAll(() => rmSync(folder, { recursive: true }));

        const look = () => health({ name, namespace: name }, viewer);
        const healthy = () =>
            eventually("a healthy status", 180, async () => {
                const status = await look();
                if (status.verdict !== "healthy") throw new Error(JSON.stringify(status));
                return true;
            });

        test("the status of a new cluster is healthy, takes less than 2 s, and creates nothing", async () => {
            await trial.up();
            await writeViewer(namespace, viewer.kubeconfig);
            await healthy();
            // In a checkout, the first call makes the bundle.
            await quorum(["--help"]);
            const objects = () => namespace.names("pods,jobs,configmaps");
            const before = await objects();
            const { stdout, exitCode, durationMs } = await quorum(["status", name], viewer);
            console.log(`${stdout}\n(${Math.round(durationMs)} ms)`);
            expect(stdout).toMatch(
                /^Accepts writes +yes.*\nSurvives a loss +yes.*\nNeeds a person +no\n/,
            );
            expect(stdout.match(/ (primary|replica) +ready .* \d+\.\d+/g)).toHaveLength(3);
            expect(exitCode).toBe(0);
            expect(durationMs).toBeLessThan(2000);
            expect(await objects()).toEqual(before);
        });

        test("sql passes input, arguments and the exit code, and knows the administrator", async () => {
            const piped = await quorum(["sql", name], { input: `${subject.who}\n` });
            expect(piped, piped.all).toMatchObject({
                exitCode: 0,
                stdout: expect.stringMatching(/\bapp\b/) as string,
            });
            const asAdmin = (text: string) => sqlAsAdmin(name, [subject.flag, text]);
            expect((await asAdmin(subject.who)).all).toContain(subject.admin);
            expect((await asAdmin("no such statement")).exitCode).toBe(1);
            expect((await quorum(["sql", name, "--admin"], viewer)).stderr).toContain("role edit");
            const clients = () =>
                namespace.names("jobs,pods", "app.kubernetes.io/component=client");
            await expect.poll(clients, { timeout: 30_000 }).toEqual([]);
        });

        test("sql ends with a client that leaves most of its input unread", async () => {
            const input = "SELECT 1;\n".repeat(3_000_000);
            const args = ["sql", name, "--admin", "--", subject.flag, "no such statement"];
            const { exitCode, all } = await quorum(args, { input });
            expect(exitCode, all).toBe(1);
            expect(all).not.toContain("\0");
        });

        test("sql does not report success when the reader of its output ends early", async () => {
            const running = quorum(["sql", name, "--admin", "--", subject.flag, subject.who]);
            running.stdout.destroy();
            expect((await running).exitCode).toBe(141);
        });

        // These clients run a last statement without a semicolon when their input ends.
        test.runIf(engine !== "mongodb")("sql does not take a cut input for its end", async () => {
            const sql = async (input: string) => (await quorum(["sql", name], { input })).all;
            await sql("CREATE TABLE piped (id int PRIMARY KEY);");
            const count = async () =>
                /rows=(\d)/.exec(await sql("SELECT concat('rows=', count(*)) FROM piped"))?.[1];
            const input = new PassThrough();
            const cut = quorum(["sql", name], { input });
            input.write("INSERT INTO piped VALUES (1), (2);\nDELETE FROM piped\n");
            await expect.poll(count, { timeout: 60_000 }).toBe("2");
            cut.kill("SIGKILL");
            input.end();
            await cut;
            expect(await count()).toBe("2");
            await sql("DELETE FROM piped\n");
            expect(await count()).toBe("0");
            const other = engine === "mysql" ? ["--database=app"] : ["--dbname", "app"];
            const asAdmin = await quorum(["sql", name, "--admin", "--", ...other], {
                input: "DROP TABLE piped;",
            });
            expect(asAdmin.exitCode, asAdmin.all).toBe(0);
        });

        test("list and logs show the cluster, and a report has no password", async () => {
            expect((await quorum(["list"])).stdout).toMatch(
                new RegExp(`^${name} .* 3/3 +yes +healthy`, "m"),
            );
            expect((await quorum(["logs", `${name}-b-0`], viewer)).stdout).toContain(
                `${name}-b-0/agent `,
            );
            const { stdout } = await quorum(["report", name, "--output", "-"]);
            expect(stdout).toContain(`${name}-c-0/${container} `);
            expect(stdout).not.toContain(
                await namespace.secret(`${name}-credentials`, "app-password"),
            );
        });

        test("restart replaces the primary last, and a forwarded port accepts writes before and after", async () => {
            const forwarding = quorum(["port-forward", name]);
            onTestFinished(() => void forwarding.kill());
            const client = countingHere(
                subject.client(await namespace.secret(`${name}-credentials`, "app-password")),
            );
            await eventually("the port", 30, () => client.prepare("127.0.0.1").then(() => true));
            await client.write("127.0.0.1", 1);
            const primary = (await look()).members.find(({ role }) => role === "primary")!.name;
            const { all, exitCode } = await quorum(["restart", name]);
            expect(exitCode, all).toBe(0);
            expect(all.match(/(?<=^Restarting )[\w-]+/gm)).toEqual([
                expect.any(String),
                expect.any(String),
                primary,
            ]);
            await healthy();
            await client.write("127.0.0.1", 2);
            expect(await client.ids("127.0.0.1")).toEqual([1, 2]);
        });

        test.each(FAULTS)("the status says what to do when $title", async (fault) => {
            await healthy();
            const replica = (await look()).members.findLast(({ role }) => role === "replica")!;
            const scene = {
                namespace,
                name,
                container,
                replica: replica.name,
                node: replica.node!,
            };
            await fault.cause(scene);
            const lines = new RegExp(
                `^Accepts writes +${fault.answers[0]}.*\nSurvives a loss +${fault.answers[1]}.*\nNeeds a person +yes: ${fault.what(scene)}`,
            );
            let answers = "";
            await eventually("the three answers", 120, async () => {
                const { stdout, exitCode } = await quorum(["status", name], viewer);
                if (!lines.test(stdout) || exitCode !== fault.exitCode) throw new Error(stdout);
                answers = stdout.split("\n\n")[0]!;
                return true;
            });
            console.log(answers);
            // Further lines count only if they name the same fault of other members.
            const remedies = answers
                .split("\n")
                .filter((line, at) => at === 2 || line.includes("is scaled to 0"));
            await carryOut(remedies.join("\n"), trial, scene.node);
            await healthy();
        });

        test("backup and backup verify wait for their jobs, and the status shows the archive", async () => {
            await trial.up(WITH_BACKUP);
            const taken = await quorum(["backup", name]);
            expect(taken.all).toMatch(/The backup has succeeded\.$/);
            const verified = await quorum(["backup", "verify", name]);
            expect(verified.all).toMatch(/The verification has succeeded\.\nLast verification +20/);
            await healthy();
            const { stdout } = await quorum(["status", name], viewer);
            console.log(stdout);
            expect(stdout).toMatch(/^Last (base backup|dump) +20/m);
        });
    });
}
