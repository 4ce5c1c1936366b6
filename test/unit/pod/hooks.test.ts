// start.sh, ask.sh and runner.sh, run by bash against the agent's side of their protocol. A group of processes stands for the database's
// container. test/pods shows the same on pods.
import { execa } from "execa";
import { existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { answerHooks, type Hook } from "../../../components/pod/agent/hooks.js";
import { CommandError, Runner } from "../../../components/pod/runner.js";
import { Scene } from "./scene.js";

const SCRIPTS = path.resolve(import.meta.dirname, "../../../components/pod/scripts");

const until = (check: () => unknown) => vi.waitUntil(check, { timeout: 20_000, interval: 10 });
const never = () => new Promise<boolean>(() => undefined);

class SharedFolder extends Scene {
    public readonly run = this.pod.paths.run;

    /** Starts a script. `killAll` ends it like a container: with all its processes, and without their traps. */
    public script(name: string, args: readonly string[] = [], env: Record<string, string> = {}) {
        const child = execa("bash", [`${SCRIPTS}/${name}`, ...args], {
            env: { QUORUM_RUN: this.run, ...env },
            stdio: "ignore",
            detached: true,
            reject: false,
        });
        const exitCode = child.then((ended) => ended.exitCode);
        const killAll = async () => {
            await execa("bash", ["-c", `kill -KILL -- -${child.pid!}`], { reject: false });
            await exitCode;
        };
        onTestFinished(killAll);
        return { pid: child.pid!, exitCode, killAll };
    }

    public ask(...words: readonly string[]) {
        return this.script("ask.sh", words);
    }

    /** Starts an agent, and returns the function that ends it. */
    public agent(hooks: Readonly<Record<string, Hook>>): () => void {
        const end = answerHooks(this.pod, hooks);
        onTestFinished(end);
        return end;
    }

    public get questions(): string[] {
        return readdirSync(this.run).filter((file) => file.endsWith(".asked"));
    }

    /** A hook `start` that gives this command line. */
    public starting(...command: readonly string[]): Promise<boolean> {
        writeFileSync(`${this.run}/command`, command.map((word) => `${word}\0`).join(""));
        return Promise.resolve(true);
    }
}

describe("a question", () => {
    test("gets yes or no, has its arguments as they were given, and leaves no file", async () => {
        const pod = new SharedFolder();
        const promote = vi.fn<Hook>(([word]) => Promise.resolve(word === "two words\n"));
        pod.agent({ promote });
        expect(await pod.ask("promote", "two words\n", "", "*").exitCode).toBe(0);
        expect(await pod.ask("promote").exitCode).toBe(1);
        expect(promote.mock.calls).toEqual([[["two words\n", "", "*"]], [[]]]);
        expect(readdirSync(pod.run)).toEqual([]);
    });

    test("gets no if its hook fails or is unknown, and the next one is answered", async () => {
        const pod = new SharedFolder();
        const promote = vi.fn<Hook>().mockResolvedValue(true);
        promote.mockImplementationOnce(() => {
            throw new Error("no connection");
        });
        pod.agent({ promote });
        expect(await pod.ask("promote").exitCode).toBe(1);
        expect(await pod.ask("toString").exitCode).toBe(1);
        expect(await pod.ask("promote").exitCode).toBe(0);
        expect(pod.lines).toEqual([
            "the hook promote has failed: no connection",
            "the hook toString has failed: this agent has no such hook",
        ]);
    });

    test("waits for earlier ones with its name, and for no others", async () => {
        const pod = new SharedFolder();
        const ends: (() => void)[] = [];
        pod.agent({
            slow: ([answer]) => new Promise((end) => ends.push(() => end(answer === "yes"))),
            quick: () => Promise.resolve(true),
        });
        const answers = ["yes", "no", "yes"].map((answer) => pod.ask("slow", answer).exitCode);
        await until(() => pod.questions.length === 3);
        expect(await pod.ask("quick").exitCode).toBe(0);
        for (const count of [1, 2, 3]) {
            await until(() => ends.length >= count);
            expect(ends).toHaveLength(count);
            ends.at(-1)!();
        }
        expect(await Promise.all(answers)).toEqual([0, 1, 0]);
    });

    test("fails when the agent is dead", async () => {
        const pod = new SharedFolder();
        expect(await pod.script("ask.sh", ["stop"], { QUORUM_SILENCE: "0.2" }).exitCode).toBe(1);
        expect(readdirSync(pod.run)).toEqual([]);
    });

    test("waits as long as the agent gives signs of life, and fails when the agent hangs", async () => {
        vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
        onTestFinished(() => void vi.useRealTimers());
        const pod = new SharedFolder();
        pod.agent({ stop: never });
        const { exitCode } = pod.script("ask.sh", ["stop"], { QUORUM_SILENCE: "1" });
        for (let beats = 0; beats < 15; beats++) {
            const pause = new Promise((end) => setTimeout(end, 100, "waits"));
            expect(await Promise.race([exitCode, pause])).toBe("waits");
            vi.advanceTimersByTime(2000);
        }
        expect(await exitCode).toBe(1);
    });

    test("is answered by the next agent if the first one dies in the middle", async () => {
        const pod = new SharedFolder();
        const stop = vi.fn(never);
        const end = pod.agent({ stop });
        const { exitCode } = pod.ask("stop");
        await until(() => stop.mock.calls.length === 1);
        end();
        pod.agent({ stop: () => Promise.resolve(true) });
        expect(await exitCode).toBe(0);
    });

    test("of a killed script is dropped: a later agent stops no healthy server for it", async () => {
        const pod = new SharedFolder();
        const { killAll } = pod.ask("stop");
        await until(() => pod.questions.length === 1);
        await killAll();
        const stop = vi.fn(never);
        pod.agent({ stop, quick: () => Promise.resolve(true) });
        expect(await pod.ask("quick").exitCode).toBe(0);
        expect(stop).not.toHaveBeenCalled();
        expect(readdirSync(pod.run)).toEqual([]);
    });

    test("whose pipe is a link makes the agent write nothing", async () => {
        const pod = new SharedFolder().mount("api", { token: "secret" });
        const token = `${pod.pod.paths.api}/token`;
        symlinkSync(token, `${pod.run}/1.answer`);
        writeFileSync(`${pod.run}/1.asked`, "quick\0");
        pod.agent({ quick: () => Promise.resolve(true) });
        expect(await pod.ask("quick").exitCode).toBe(0);
        expect(readFileSync(token, "utf8")).toBe("secret");
    });
});

describe("the database's container", () => {
    test("waits for an agent, runs tools for it, and becomes the server", async () => {
        const pod = new SharedFolder();
        const { pid, exitCode } = pod.script("start.sh");
        await until(() => pod.questions.length === 1);
        pod.agent({
            start: async () => {
                const said = await (await Runner.open(pod.run)).run(["cat"], { input: "a b" });
                const server = `echo "$$ $1" >${pod.run}/served; exit 7`;
                return pod.starting("bash", "-c", server, "server", said);
            },
        });
        expect(await exitCode).toBe(7);
        expect(readFileSync(`${pod.run}/served`, "utf8")).toBe(`${pid} a b\n`);
    });

    test("lets the server open as many files as the hard limit allows", async () => {
        const pod = new SharedFolder();
        const report = `echo "$(ulimit -Sn) $(ulimit -Hn)" >${pod.run}/limits`;
        pod.agent({ start: () => pod.starting("bash", "-c", report) });
        // Node.js raises the limit for itself and its children.
        const lowered = `${pod.run}/lowered.sh`;
        writeFileSync(lowered, "ulimit -Sn 256; unset BASH_ENV");
        await pod.script("start.sh", [], { BASH_ENV: lowered }).exitCode;
        expect(readFileSync(`${pod.run}/limits`, "utf8")).toMatch(/^(\w+) \1\n$/);
    });

    test("starts its runner again if that is killed", async () => {
        const pod = new SharedFolder();
        pod.script("start.sh");
        const first = await Runner.open(pod.run);
        await first
            .run(["bash", "-c", 'kill -KILL $(cut -d " " -f 4 /proc/$PPID/stat)'])
            .catch(() => "");
        await until(() => first.isLost);
        expect(await (await Runner.open(pod.run)).run(["echo", "back"])).toBe("back\n");
    });

    test("ends if its other processes are killed while it waits", async () => {
        const pod = new SharedFolder();
        const { pid, exitCode } = pod.script("start.sh");
        await until(() => pod.questions.length === 1);
        await execa("pkill", ["-KILL", "-P", `${pid}`]);
        expect(await exitCode).toBe(1);
    });

    test("ends by TERM while it waits", async () => {
        const pod = new SharedFolder();
        pod.agent({ start: never });
        const { pid, exitCode } = pod.script("start.sh");
        await until(() => pod.questions.length === 1);
        process.kill(pid, "SIGTERM");
        expect(await exitCode).toBe(0);
    });

    test("takes nothing over from its previous run", async () => {
        const pod = new SharedFolder();
        const ends: (() => void)[] = [];
        pod.agent({
            start: async () => {
                const number = await new Promise<number>((end) => {
                    const count = ends.push(() => end(count));
                });
                return pod.starting("bash", "-c", `exit ${number}`);
            },
        });
        const first = pod.script("start.sh");
        const runner = await Runner.open(pod.run);
        await until(() => ends.length === 1);
        writeFileSync(`${pod.run}/stopping`, "");
        const command = runner.run(["sleep", "60"]).catch((error: unknown) => error);
        await first.killAll();
        const second = pod.script("start.sh");
        expect(await command).toEqual(new Error("sleep ended with its container"));
        await until(() => !existsSync(`${pod.run}/stopping`));
        ends[0]!();
        await until(() => ends.length === 2);
        ends[1]!();
        expect(await second.exitCode).toBe(2);
    });
});

test("the runner reports a tool's failure with its errors, and a time limit as no answer", async () => {
    const pod = new SharedFolder();
    pod.script("runner.sh");
    const runner = await Runner.open(pod.run);
    const failure = (...args: Parameters<Runner["run"]>) =>
        runner.run(...args).catch((error: unknown) => error);
    const failed = await failure(["bash", "-c", "echo out; echo refused >&2; exit 3"]);
    expect(failed).toBeInstanceOf(CommandError);
    expect(failed).toMatchObject({ message: "refused", status: 3, output: "out\n" });
    const late = await failure(["sleep", "60"], { seconds: 0.1 });
    expect(late).not.toBeInstanceOf(CommandError);
    expect(late).toMatchObject({ message: "sleep has no answer after 0.1 s" });
    await runner.start(["sleep", "60"]).stop("TERM");
    expect(readdirSync(pod.run).sort()).toEqual(["requests", "started"]);
});
