// The commands that connect or change something: sql, port-forward, backup and restart.
import { once } from "node:events";
import { type AddressInfo, connect } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { forwardPort } from "../../../cli/commands/port-forward.js";
import { restart } from "../../../cli/commands/restart.js";
import { Kubernetes } from "../../../cli/kubernetes.js";
import { plain } from "../../../cli/terminal.js";
import type { Clock } from "../../../components/pod/wait.js";
import { TestClock } from "../pod/clock.js";
import { ApiServer } from "./api-server.js";
import { A, B, C, metadata } from "./scene.js";

const ORDERS = { name: "orders", namespace: "shop" };
const QUIET = { print: () => undefined, paint: plain, isInteractive: false };

const message = (channel: number, text: string | Buffer) =>
    Buffer.concat([Buffer.of(channel), Buffer.from(text)]);
const podIn = ({ pathname }: URL) => pathname.split("/")[6]!;

function failOver({ scene }: ApiServer, to: string): void {
    for (const member of scene.members) {
        member.observes({
            role: member.name === to ? "primary" : "replica",
            acceptsWrites: member.name === to,
        });
    }
    scene.address = scene.of(to).ip;
}

/** Every CronJob exists. Its job has ended with this condition, and its pod has logged one line. */
function withJob(api: ApiServer, type: string): void {
    const job = {
        metadata: metadata("job-1"),
        status: { conditions: [{ type, status: "True", message: "it broke" }] },
    };
    const status = { phase: "Running", containerStatuses: [{ name: "work", containerID: "1" }] };
    api.answer = ({ pathname, search }, method) => {
        if (pathname.includes("/cronjobs/"))
            return { metadata: metadata("cron"), spec: { jobTemplate: {} } };
        if (method === "POST" || pathname.endsWith("/jobs/job-1")) return job;
        if (pathname.endsWith("/log")) return "2026-06-01T11:00:00.000000000Z it works\n";
        return search.includes("job-name")
            ? { items: [{ metadata: metadata("job-1-pod"), status }] }
            : undefined;
    };
}

describe("sql", () => {
    /** The client prints its pod, its command line and its input, and ends with 7 at the end of that input. */
    const withClient = (api: ApiServer) =>
        (api.onSocket = (socket, url) => {
            socket.send(
                message(1, `${podIn(url)} ${url.searchParams.getAll("command").join(" ")}: `),
            );
            socket.on("message", (data: Buffer) => {
                if (data.subarray(1).toString() !== "0\n") {
                    socket.send(message(1, data.subarray(1)));
                    return;
                }
                const causes = [{ reason: "ExitCode", message: "7" }];
                socket.send(message(3, JSON.stringify({ status: "Failure", details: { causes } })));
                socket.close();
            });
        });

    test("passes arguments, input and the exit code, and deletes its client pod", async () => {
        const api = await ApiServer.start();
        withJob(api, "none");
        withClient(api);
        expect(await api.quorum("sql -- -n a&b", "Müller")).toEqual({
            exitCode: 7,
            stdout: "job-1-pod bash /quorum/scripts/piped.sh -n a&b: 7\nMüller",
            stderr: "",
        });
        expect(api.changes).toEqual([
            "POST /apis/batch/v1/namespaces/shop/jobs",
            "DELETE /apis/batch/v1/namespaces/shop/jobs/job-1",
        ]);
        // By default, Kubernetes would keep the pod of a deleted job.
        expect(await api.deletions[0]).toBe(
            '{"propagationPolicy":"Background","preconditions":{"uid":"uid-job-1"}}',
        );
    });

    test("with --admin runs on the primary, or else on a ready member with a warning", async () => {
        const api = await ApiServer.start();
        withClient(api);
        failOver(api, C);
        expect((await api.quorum("sql --admin")).stdout).toBe(
            `${C}-0 bash /quorum/scripts/piped.sh --admin: `,
        );
        api.scene.of(C).observes({ acceptsWrites: false });
        expect((await api.quorum("sql --admin")).stderr).toContain(`This is ${C}.`);
        api.scene.of(C).hasPod = false;
        api.scene.of(A).observes({ unready: "it is behind" });
        expect((await api.quorum("sql --admin")).stderr).toBe(
            `No member says that it accepts writes. This is ${B}. For the cause: quorum status orders --namespace shop\n`,
        );
        expect(api.changes).toEqual([]);
    });

    test("does not take a cut connection for a success", async () => {
        const { exitCode, stderr } = await (await ApiServer.start()).quorum("sql --admin");
        expect([exitCode, stderr]).toEqual([
            3,
            expect.stringContaining("The connection to the pod was cut"),
        ]);
    });
});

test("port-forward asks for the primary for each new connection", async () => {
    const api = await ApiServer.start();
    api.onSocket = (socket, url) => {
        for (const channel of [0, 1]) socket.send(message(channel, Buffer.of(0x38, 0x15)));
        socket.on("message", (data: Buffer) =>
            socket.send(message(0, `${podIn(url)}${url.search} ${data.subarray(1).toString()}`)),
        );
    };
    const server = await forwardPort(await Kubernetes.open(api), ORDERS, { port: 0 }, QUIET);
    onTestFinished(() => void server.close());
    const ask = async () => {
        const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
        client.write("hello");
        return String(await once(client, "data").finally(() => client.end()));
    };
    expect(await ask()).toBe(`${A}-0?ports=5432 hello`);
    failOver(api, B);
    expect(await ask()).toBe(`${B}-0?ports=5432 hello`);
});

test("backup prints its job's log and result, and keeps only a failed job", async () => {
    const api = await ApiServer.start();
    withJob(api, "Failed");
    expect(await api.quorum("backup verify")).toMatchObject({
        exitCode: 3,
        stderr: "The verification has failed: it broke. Correct what its log names: kubectl --namespace shop logs job/job-1\n",
    });
    expect(api.changes).toHaveLength(1);
    withJob(api, "Complete");
    expect((await api.quorum("backup")).stdout).toMatch(
        /\nit works\nThe backup has succeeded\.\n$/,
    );
    expect(api.changes.at(-1)).toMatch(/^DELETE .*job-1$/);
});

describe("restart", () => {
    /** A deleted pod stays for one wait, and `comeBack` runs in the next. Resolves to the members in the order of their restarts. */
    async function restarted(
        api: ApiServer,
        member?: string,
        comeBack = (name: string): unknown => renew(api, name),
    ) {
        const deleted = () => api.changes.map((change) => /pods\/(.*)-0$/.exec(change)![1]!);
        let [time, waits] = [0, 0];
        const clock: Clock = {
            now: () => time,
            date: () => time * 1000,
            sleep: (seconds) => {
                time += seconds;
                if (++waits % 2 === 0) comeBack(deleted().at(-1)!);
                return Promise.resolve();
            },
        };
        await restart(await Kubernetes.open(api), ORDERS, { member, timeout: 10 }, QUIET, clock);
        expect(waits).toBe(2 * deleted().length);
        return deleted();
    }

    function renew({ scene }: ApiServer, name: string): void {
        scene.of(name).podMetadata = { uid: `new-${name}` };
        scene.of(name).observes({ unready: undefined });
    }

    test("waits for each member, and takes the primary last, also when that changes", async () => {
        expect(await restarted(await ApiServer.start())).toEqual([B, C, A]);
        const api = await ApiServer.start();
        expect(
            await restarted(api, undefined, (name) => {
                renew(api, name);
                failOver(api, C);
            }),
        ).toEqual([B, A, C]);
    });

    test("is refused while another member is down, but not for that member itself", async () => {
        const api = await ApiServer.start();
        api.scene.of(C).observes({ unready: "it hangs" });
        expect((await api.quorum(`restart -- ${B}`)).stderr).toMatch(
            `${B} is not restarted: ${C} is not ready.`,
        );
        expect(await restarted(api, C)).toEqual([C]);
    });

    test("waits for long work on any member, and names it", async () => {
        const api = await ApiServer.start();
        const work = [
            { kind: "schema change", what: "repeats a schema change of app.big", seconds: 2 },
        ] as const;
        api.scene.of(C).report = { standing: { role: "replica", work } };
        const [clock, lines] = [new TestClock(), [] as string[]];
        const terminal = { ...QUIET, print: (line: string) => void lines.push(line) };
        const why = `${C} repeats a schema change of app.big (for 2 s)`;
        await expect(
            restart(await Kubernetes.open(api), ORDERS, { member: A, timeout: 4 }, terminal, clock),
        ).rejects.toThrow(`${A} is not restarted: ${why}. Try again when that has ended`);
        expect([lines, api.changes]).toEqual([[`Waiting, because ${why}.`], []]);
        // The restart of a member that is down is a repair.
        api.scene.of(B).observes({ unready: "it hangs" });
        expect(await restarted(api, B)).toEqual([B]);
    });

    test("waits for a successor, also if the primary reports no work", async () => {
        const api = await ApiServer.start();
        const standing = { role: "replica", work: [], delay: "is 40 s behind" } as const;
        for (const name of [B, C]) api.scene.of(name).report = { standing };
        const stop = { member: A, timeout: 4 };
        await expect(
            restart(await Kubernetes.open(api), ORDERS, stop, QUIET, new TestClock()),
        ).rejects.toThrow(`writes would wait for the next primary: ${B} is 40 s behind`);
        expect(api.changes).toEqual([]);
    });

    const PAUSED = {
        what: "failover is paused",
        remedy: "Resume it",
        forbidsRestart: true,
    } as const;
    const CORDONED = {
        metadata: { name: "node-b" },
        spec: { unschedulable: true },
        status: { conditions: [{ type: "Ready", status: "True" }] },
    };
    test.each<[string, (api: ApiServer) => unknown]>([
        [
            "Secret orders-credentials is missing",
            ({ scene }) => (scene.more.secrets = [{ name: "orders-certificates" }]),
        ],
        [
            "Secret orders-certificates is missing",
            ({ scene }) => (scene.more.secrets = [{ name: "orders-credentials" }]),
        ],
        [
            "ConfigMap orders-scripts-1 was deleted",
            ({ scene }) => (scene.configMaps = ["orders-other"]),
        ],
        [PAUSED.what, ({ scene }) => (scene.of(B).report = { problems: [PAUSED] })],
        [
            "Node node-b is cordoned",
            (api) =>
                (api.answer = ({ pathname }) =>
                    pathname.endsWith("/nodes/node-b") ? CORDONED : undefined),
        ],
    ])("is refused for a member that may not come back: %s", async (cause, prepare) => {
        const api = await ApiServer.start();
        prepare(api);
        expect((await api.quorum(`restart ${B}`)).stderr).toContain(
            `${B} is not restarted: ${cause}`,
        );
        expect(api.changes).toEqual([]);
    });

    test("is not refused for a member that hangs while the others need one another", async () => {
        const api = await ApiServer.start();
        api.scene.of(A).report = { problems: [PAUSED] };
        api.scene.of(C).observes({ unready: "it hangs" });
        expect(await restarted(api, C)).toEqual([C]);
    });

    test("names another way when two members are not ready", async () => {
        const api = await ApiServer.start();
        for (const name of [B, C]) api.scene.of(name).observes({ unready: "it hangs" });
        expect((await api.quorum(`restart ${B}`)).stderr).toContain(`delete pod ${B}-0`);
    });

    test("names another way when two servers hang, for which the status advises a restart", async () => {
        const api = await ApiServer.start();
        for (const name of [B, C]) api.scene.of(name).server = undefined;
        expect((await api.quorum(`restart ${B}`)).stderr).toContain(
            `If you are sure that it hangs: kubectl --namespace shop delete pod ${B}-0`,
        );
        expect(api.changes).toEqual([]);
    });

    test("is refused while an agent is silent, while an update runs, and for an unknown member", async () => {
        const api = await ApiServer.start();
        expect((await api.quorum("restart orders-x")).stderr).toContain(
            `orders has no member orders-x. It has ${A}`,
        );
        api.scene.more.jobs = [{ metadata: metadata("job"), status: { active: 1 } }];
        expect((await api.quorum("restart")).stderr).toContain("a job of pulumi up runs");
        api.scene.of(C).report = undefined;
        expect((await api.quorum(`restart ${B}`)).stderr).toContain(`${C} is not ready`);
        expect(api.changes).toEqual([]);
    });

    test("ends at the first member that does not come back", async () => {
        const api = await ApiServer.start();
        await expect(
            restarted(api, undefined, (name) => (api.scene.of(name).hasPod = false)),
        ).rejects.toThrow(`After 10 s, ${B} is starting. No further member was restarted.`);
        expect(api.changes).toHaveLength(1);
    });
});
