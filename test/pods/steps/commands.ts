// Steps with the command `quorum` on a real Kubernetes, and with the commands of docs/import.md. test/unit/cli has the details.
import { readFileSync } from "node:fs";
import { PassThrough } from "node:stream";
import { expect, onTestFinished } from "vitest";
import { quorum, showsVerdict, sqlAsAdmin } from "../../harness/pods/command.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { mysqlClient } from "../../harness/pods/mysql-client.js";
import { compare } from "../../harness/pods/workload.js";
import { viewerOf } from "./status.js";

export const lookedAt: Step = {
    title: "status, list, logs and report show the cluster, and the role view is enough for status and logs",
    isCalm: true,
    run: async (journey) => {
        const { name, namespace, subject } = journey;
        const [viewer, member] = [await viewerOf(namespace), journey.member("b")];
        await showsVerdict(namespace, "healthy", 180);
        // In a checkout, the first call makes the bundle.
        expect((await quorum(["list"])).stdout).toMatch(
            new RegExp(`^${name} .* 3/3 +yes +healthy`, "m"),
        );
        const { stdout, exitCode } = await quorum(["status", name], viewer);
        expect(stdout).toMatch(
            /^Accepts writes +yes.*\nSurvives a loss +yes.*\nNeeds a person +no\n/,
        );
        expect(stdout.match(/ (primary|replica) +ready .* \d+\.\d+/g)).toHaveLength(3);
        expect(stdout).toMatch(/^Last base backup +20/m);
        expect(exitCode).toBe(0);
        expect((await quorum(["logs", member], viewer)).stdout).toContain(`${member}/agent `);
        expect((await quorum(["sql", name, "--admin"], viewer)).stderr).toContain("role edit");
        const report = (await quorum(["report", name, "--output", "-"])).stdout;
        expect(report).toContain(`${member}/${subject.container} `);
        expect(report).not.toContain(await journey.password());
    },
};

/** psql runs a last statement without a semicolon when its input ends. */
export const pipedSql: Step = {
    title: "sql passes input and the exit code, and takes neither a cut input nor a cut output for a success",
    isCalm: true,
    run: async ({ name }) => {
        const asAdmin = (text: string) => sqlAsAdmin(name, ["--dbname=app", "--command", text]);
        const count = async () =>
            /rows=(\d)/.exec((await asAdmin("SELECT concat('rows=', count(*)) FROM piped")).all);
        const input = new PassThrough();
        const cut = quorum(["sql", name], { input });
        input.write("CREATE TABLE piped AS VALUES (1), (2);\nDELETE FROM piped\n");
        await expect.poll(async () => (await count())?.[1], { timeout: 60_000 }).toBe("2");
        cut.kill("SIGKILL");
        input.end();
        await cut;
        expect((await count())?.[1]).toBe("2");
        expect((await quorum(["sql", name], { input: "DROP TABLE piped\n" })).exitCode).toBe(0);
        expect((await asAdmin("TABLE piped")).all).toContain("does not exist");

        const unread = { input: "SELECT 1;\n".repeat(3_000_000) };
        const failed = await quorum(["sql", name, "--admin", "--", "--command", "no"], unread);
        expect(failed.exitCode, failed.all).toBe(1);
        expect(failed.all).not.toContain("\0");
        const unheard = asAdmin("SELECT 1");
        unheard.stdout.destroy();
        expect((await unheard).exitCode).toBe(141);
    },
};

export const forwardedPort: Step = {
    title: "a forwarded port accepts writes before and after `quorum restart` of the primary",
    run: async (journey) => {
        const { name, namespace, client } = journey;
        const forwarding = quorum(["port-forward", name]);
        onTestFinished(() => void forwarding.kill());
        // The writer's ids are positive.
        const write = () => client.write("127.0.0.1", -Date.now());
        await eventually("a write through the port", 30, () => write().then(() => true));
        const primary = await journey.leader();
        const { all, exitCode } = await quorum(["restart", primary, "--namespace", name]);
        expect(exitCode, all).toBe(0);
        await showsVerdict(namespace, "healthy", 180);
        expect(await journey.leader()).not.toBe(primary);
        await write();
    },
};

/** Runs the commands in a section of docs/import.md that save a database and restore it. */
async function saveAndRestore(journey: Journey, heading: string): Promise<void> {
    const page = readFileSync(new URL("../../../docs/import.md", import.meta.url), "utf8");
    const section = page.split(/^## /m).find((each) => each.startsWith(`${heading}\n`))!;
    const saving = section.slice(section.indexOf("**Save your data"));
    const password = await journey.password();
    const commands = [...saving.matchAll(/```sh\n([^]*?)```/g)]
        .map(([, block]) => block!)
        .join("")
        .replaceAll("127.0.0.1", journey.hosts.write)
        .replaceAll("--password ", `--password=${password} `);
    expect(commands).toContain("dump");
    const shell = ["env", `PGPASSWORD=${password}`, "bash", "-ec", `cd /tmp\n${commands}`];
    await journey.inside(await journey.leader(), ...shell);
}

export const restoredInPlace: Step = {
    title: "the commands in docs/import.md save PostgreSQL's data, and restore it in its place",
    run: (journey) => journey.withoutWriter(() => saveAndRestore(journey, "PostgreSQL")),
};

export const restoredBeside: Step = {
    title: "the commands in docs/import.md save MySQL's data, and restore it beside the present data",
    run: async (journey) => {
        await journey.acceptsWrites();
        await saveAndRestore(journey, "MySQL");
        const client = mysqlClient(await journey.password(), "app", "app_restored");
        expect((await compare(client, journey.hosts.write, journey.acknowledged)).lost).toEqual([]);
        await journey.admin(await journey.leader(), "--execute", "DROP DATABASE app_restored");
    },
};
