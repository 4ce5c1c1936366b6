// A model of the world around the scripts that decide on membership (engines/shared/procedure.sh, admission.sh). bash runs the real
// scripts. Each action that reaches beyond a script is a question to this model. The model answers one question at a time, in an order that
// depends on a seed. A process may also die before it gets an answer. The database is the simplest one that keeps data on several members.
// test/engines shows on pods what real engines do behind the verbs.
import { spawn, type ChildProcess } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";

const SHARED = path.resolve(import.meta.dirname, "../../components/engines/shared");

/** The faults in a run, as a share of all steps. */
export interface Disturbances {
    /** An update ends early. Its job dies, or goes on while the next update runs. */
    readonly job: number;
    /** A member's pod restarts. */
    readonly member: number;
    /** A member loses its disk while others that stay have theirs. */
    readonly disk: number;
    /**
     * Whether disks are also lost while only a leaving member still has the data. An update may then wait forever, but the data is kept.
     */
    readonly lastDisk?: boolean;
    /** The API server does not answer, before or after it has done what was asked. */
    readonly api: number;
    /** The pod of this member fits on no node, because its zone was misspelt. The last update no longer plans the member. */
    readonly nowhere?: string;
}

export const QUIET: Disturbances = { job: 0, member: 0, disk: 0, api: 0 };

/** Random numbers from 0 to 1, which are the same for the same seed (mulberry32). */
export function randomFrom(seed: number): () => number {
    let state = seed;
    return () => {
        state = (state + 0x6d2b79f5) | 0;
        let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
        mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
        return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
    };
}

/** A script's question: a word and its arguments. The answer is an exit code and a text. */
type Question = readonly string[];
interface Answer {
    readonly code: number;
    readonly text?: string;
}
const YES: Answer = { code: 0 };
const NO: Answer = { code: 1 };
const yesIf = (condition: boolean): Answer => (condition ? YES : NO);

/** One process of a script. At any time it waits for an answer, has ended, or will soon do one of the two. */
class Actor {
    public question: Question | undefined;
    public hasEnded = false;
    public exitCode = -1;
    public readonly said: string[] = [];
    /** The record's version when the process went to sleep. */
    public asleepSince: number | undefined;
    private process: { readonly id: number; readonly socket: Socket } | undefined;
    private waiting: (() => void) | undefined;
    private ended: Promise<unknown> = Promise.resolve();

    public constructor(public readonly name: string) {}

    public begin(id: number, socket: Socket): void {
        this.process = { id, socket };
        this.ended = new Promise((resolve) => socket.on("close", resolve));
        socket.on("close", () => {
            this.hasEnded = true;
            this.question = undefined;
            this.waiting?.();
        });
    }
    public hear([word, ...rest]: readonly string[]): void {
        if (word === "log") {
            this.said.push(rest.join(" "));
            this.process!.socket.write("0\t\n");
        } else if (word === "exit") this.exitCode = Number(rest[0]);
        else {
            this.question = [word!, ...rest];
            this.waiting?.();
        }
    }
    public runs(): boolean {
        return !this.hasEnded;
    }
    public settled(): Promise<void> {
        return this.question || this.hasEnded ? Promise.resolve() : this.next();
    }
    private next(): Promise<void> {
        return new Promise((resolve) => {
            this.waiting = resolve;
        });
    }
    public answer({ code, text = "" }: Answer): void {
        this.question = undefined;
        this.asleepSince = undefined;
        this.process!.socket.write(`${code}\t${text}\n`);
    }
    public async kill(): Promise<void> {
        await this.settled();
        if (this.hasEnded) return;
        // The question may come from a subshell, so the whole process group is killed.
        process.kill(-this.process!.id, "SIGKILL");
        await this.ended;
    }
}

/** Functions that replace what the scripts find in a pod. They ask the model. */
const AROUND = `
ask() { local IFS=$'\\t'; printf '%s\\n' "$*" >&3; IFS=$'\\t' read -r -u 3 code answer; return "$code"; }
log() { ask log "$*"; }
sleep() { ask sleep || true; }
pause() { ask sleep || true; }
fetch_record() { ask kube GET && record_json=$answer; }
kube() { ask kube "$1" "\${3:-}"; }
kube_of() {
  case $3 in
    *dryRun=All) ask node-of "$1" && echo "$answer" ;;
    */pods/*) ask restart-pod "$1" ;;
    *) ask delete-claim "$1" ;;
  esac
}
`;

const VERBS = `
verb_find_running() { ask find-running && identity=\${answer% *} holders=\${answer#* }; }
verb_form_on() { await "$1 did not form the cluster" says_identity "$1"; }
says_identity() { ask identity "$1" && identity=$answer; }
verb_has_joined() { ask has-joined "$1"; }
verb_takes_part() { ask takes-part "$1"; }
verb_is_out() { ask is-out "$1"; }
verb_shut_out() { ask shut-out "$1"; }
verb_listed() { ask listed; echo "$answer"; }
has_data() { ask has-data; }
data_identity() { ask data-identity; echo "$answer"; }
empty_disk() { ask empty-disk; }
start() { await_admission; ask start "$forms"; }
`;

/** A shell that has read the scripts and starts a process for each actor, because reading takes longer than running. */
export class Shell {
    private readonly actors = new Map<string, Actor>();
    private started = 0;
    private constructor(
        private readonly server: Server,
        private readonly child: ChildProcess,
    ) {}

    public static async open(scripts = SHARED): Promise<Shell> {
        const server = createServer();
        await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
        const { port } = server.address() as AddressInfo;
        const text = `set -m
for each in record job member members procedure admission; do source "${scripts}/$each.sh"; done
${VERBS}${AROUND}
while IFS=$'\t' read -r name run settings; do
  (
    exec 3<>/dev/tcp/127.0.0.1/${port}
    ask begin "$name" "$BASHPID"
    trap 'printf "exit\t%s\n" "$?" >&3' EXIT
    declare $settings
    set -euo pipefail
    "$run"
  ) &
done`;
        const child = spawn("bash", ["-c", text], {
            env: {
                PATH: process.env["PATH"]!,
                QUORUM_NAMESPACE: "orders",
                QUORUM_RECORD: "orders-write",
                QUORUM_CLUSTER: "orders",
                // The scripts need these when they are read. Each actor has its own values.
                ...{ MEMBERS: "-", FORMS: "-", TIMEOUT: "1000000" },
            },
            stdio: ["pipe", "ignore", process.env["MODEL_ERRORS"] ? "inherit" : "ignore"],
        });
        const shell = new Shell(server, child);
        server.on("connection", (socket) => shell.listen(socket));
        return shell;
    }

    private listen(socket: Socket): void {
        let actor: Actor;
        // A killed process takes no answer.
        socket.setNoDelay(true).on("error", () => undefined);
        let received = "";
        socket.setEncoding("utf8").on("data", (data: string) => {
            const lines = (received + data).split("\n");
            received = lines.pop()!;
            for (const line of lines) {
                const [word, ...rest] = line.split("\t");
                if (word === "begin") {
                    actor = this.actors.get(rest[0]!)!;
                    this.actors.delete(rest[0]!);
                    actor.begin(Number(rest[1]), socket);
                    socket.write("0\t\n");
                } else actor.hear([word!, ...rest]);
            }
        });
    }

    /** Runs one of the functions in its own process. */
    public run(name: string, run: string, settings: Readonly<Record<string, string>>): Actor {
        const actor = new Actor(name);
        const id = `${(this.started += 1)}`;
        this.actors.set(id, actor);
        const words = Object.entries(settings).map((entry) => entry.join("="));
        this.child.stdin!.write(`${id}\t${run}\t${words.join(" ")}\n`);
        return actor;
    }

    public close(): void {
        this.child.kill("SIGKILL");
        this.server.close();
    }
}

interface Disk {
    /** Folder for the files that the scripts really write to the disk. */
    readonly folder: string;
    /** The cluster whose data is on the disk. */
    cluster?: string;
    /** The disk has all writes of the cluster up to this one. */
    written: number;
}

interface Pod {
    readonly name: string;
    disk: Disk;
    /** Decides whether its database may start. */
    admission: Actor | undefined;
    runs: boolean;
    /** Whether the member's next pod gets a new disk. */
    claimIsDeleted: boolean;
}

/** One cluster with its record, its pods and its updates. */
export class World {
    /** The promises that were broken. */
    public readonly violations: string[] = [];
    public readonly trace: string[] = [];
    /** The number of updates that began, and of questions that were answered. */
    public updates = 0;
    public steps = 0;
    private readonly random: () => number;
    private readonly root = mkdtempSync(path.join(tmpdir(), "quorum-model-"));
    private readonly pods = new Map<string, Pod>();
    private readonly jobs = new Set<Actor>();
    private annotations: Record<string, string> = {};
    private version = 1;
    /** The state of the database: the members that take part, and the number of acknowledged writes. */
    private readonly inside = new Set<string>();
    private writes = 0;
    private made = 0;
    private disks = 0;

    public constructor(
        private readonly shell: Shell,
        seed: number,
        private readonly disturbances: Disturbances,
    ) {
        this.random = randomFrom(seed);
    }

    /** Runs the updates in order, each until it succeeds or the next one begins. The last one is not disturbed. */
    public async update(plans: readonly (readonly string[])[]): Promise<void> {
        try {
            for (const [at, members] of plans.entries()) {
                const isLast = at === plans.length - 1;
                while (!(await this.pulumiUp(members, isLast))) {
                    if (!isLast && this.random() < 0.5) break;
                }
            }
            if (!this.disturbances.lastDisk) this.compare(plans.at(-1)!);
        } finally {
            for (const actor of this.actors()) await actor.kill();
            rmSync(this.root, { recursive: true, force: true });
        }
    }

    /** Acts like Pulumi: creates pods, writes the plan into the record, runs the job, and deletes removed members after its success. */
    private async pulumiUp(members: readonly string[], isLast: boolean): Promise<boolean> {
        this.note(`pulumi up ${members.join()}`);
        this.updates += 1;
        this.annotations["quorum.dev/plan"] = members.join("+");
        this.version += 1;
        for (const name of members) if (!this.pods.has(name)) this.createPod(name);
        const job = this.shell.run(`job ${members.join()}`, "procedure", {
            QUORUM_PLAN: `plan=${members.join("+")}`,
            MEMBERS: members.join(","),
            FORMS: members[0]!,
            MAY_LEAVE: "*",
            DELETE_CLAIMS: "true",
        });
        this.jobs.add(job);
        const disturbances = isLast ? QUIET : this.disturbances;
        // The job's deadline stops an update that makes no progress, and the update begins again.
        for (let steps = 0; job.runs(); steps += 1) {
            const waitsInVain =
                this.disturbances.lastDisk ||
                (members.includes(this.disturbances.nowhere ?? "") && !isLast);
            if (waitsInVain && steps > 500) {
                this.note(`${job.name} gives up`);
                await job.kill();
                return isLast;
            }
            if (steps > 3000) {
                this.violations.push(`${job.name} does not come to its end`);
                return true;
            }
            await this.step(disturbances);
            if (job.runs() && this.random() < disturbances.job) {
                const dies = this.random() < 0.5;
                this.note(dies ? `${job.name} dies` : `${job.name} is left behind`);
                if (dies) await job.kill();
                return false;
            }
        }
        if (job.exitCode !== 0) {
            if (isLast) this.violations.push(`${job.name} fails: ${job.said.at(-1) ?? ""}`);
            return isLast;
        }
        for (const name of this.pods.keys()) {
            if (!members.includes(name)) await this.deletePod(name);
        }
        return true;
    }

    private actors(): Actor[] {
        const starting = [...this.pods.values()].flatMap(({ admission }) => admission ?? []);
        return [...this.jobs, ...starting].filter(({ hasEnded }) => !hasEnded);
    }

    /** Answers one question, chosen by the seed. A fault may come first. */
    private async step(disturbances: Disturbances): Promise<void> {
        await Promise.all(this.actors().map((actor) => actor.settled()));
        await this.disturb(disturbances);
        const asking = this.actors().filter(({ question }) => question);
        for (const actor of asking) {
            if (actor.question![0] === "sleep") actor.asleepSince ??= this.version;
        }
        // A sleeping process wakes up when the record has changed, or when no other process has anything to do.
        const awake = asking.filter(({ asleepSince }) => asleepSince !== this.version);
        const actor = this.oneOf(awake.length > 0 ? awake : asking);
        if (!actor) return;
        if (this.inside.size > 0 && this.isRecorded()) this.writes += 1;
        this.steps += 1;
        const [word, ...args] = actor.question!;
        const answer = await this.reply(actor, word!, args, disturbances);
        if (word !== "sleep")
            this.note(`${actor.name}: ${word!} ${args.join(" ")} -> ${answer.code}`);
        actor.answer(answer);
    }

    private oneOf<T>(all: readonly T[]): T | undefined {
        return all[Math.floor(this.random() * all.length)];
    }
    private note(what: string): void {
        this.trace.push(what);
    }

    private async disturb({ member, disk, lastDisk }: Disturbances): Promise<void> {
        if (this.random() < member) {
            const pod = this.oneOf([...this.pods.values()]);
            if (pod) await this.restart(pod, "restarts");
        }
        if (this.random() < disk) {
            const pod = this.oneOf([...this.pods.values()]);
            const others = [...this.inside].filter(
                (name) => name !== pod?.name && (lastDisk || !this.isLeaving(name)),
            );
            // Before a cluster is known, any disk may be lost.
            if (pod && (others.some((name) => this.isWhole(name)) || !this.isKnown)) {
                pod.disk = this.newDisk();
                await this.restart(pod, "loses its disk");
            }
        }
    }

    /** True once the record has a cluster. From then on, applications write to it. */
    private isRecorded(): boolean {
        return Boolean(this.annotations["quorum.dev/cluster-id"]);
    }
    private isLeaving(name: string): boolean {
        return this.listed("leaving").includes(name);
    }
    private listed(name: string): string[] {
        return (this.annotations[`quorum.dev/${name}`] ?? "").split(",").sort();
    }
    /** Must run after every step that takes data from a disk. */
    private checkData(): void {
        const kept = [...this.pods.values()].filter(({ claimIsDeleted }) => !claimIsDeleted);
        if (this.isRecorded() && !kept.some(({ disk }) => disk.cluster !== undefined)) {
            this.violations.push("no disk has the data any more");
        }
    }
    /** True if the member has every acknowledged write. A member that takes part has them all as soon as it runs. */
    private isWhole(name: string): boolean {
        const pod = this.pods.get(name);
        return Boolean(pod?.runs && this.inside.has(name) && pod.disk.cluster);
    }

    private newDisk(): Disk {
        const folder = path.join(this.root, `disk-${(this.disks += 1)}`);
        mkdirSync(folder);
        return { folder, written: 0 };
    }
    private createPod(name: string): void {
        const pod: Pod = {
            name,
            disk: this.newDisk(),
            admission: undefined,
            runs: false,
            claimIsDeleted: false,
        };
        this.pods.set(name, pod);
        this.startAdmission(pod);
    }
    private startAdmission(pod: Pod): void {
        if (pod.name === this.disturbances.nowhere) return;
        pod.admission = this.shell.run(pod.name, "start", {
            QUORUM_MEMBER: pod.name,
            RETURNED: `${pod.disk.folder}/returned`,
            UNFINISHED: `${pod.disk.folder}/unfinished`,
        });
    }
    private async stop(pod: Pod): Promise<void> {
        if (pod.runs && this.inside.has(pod.name)) pod.disk.written = this.writes;
        pod.runs = false;
        await pod.admission?.kill();
    }
    private async restart(pod: Pod, why: string): Promise<void> {
        this.note(`${pod.name} ${why}`);
        await this.stop(pod);
        if (pod.claimIsDeleted) pod.disk = this.newDisk();
        pod.claimIsDeleted = false;
        this.startAdmission(pod);
    }
    private async deletePod(name: string): Promise<void> {
        this.note(`${name} is deleted`);
        await this.stop(this.pods.get(name)!);
        this.pods.delete(name);
        if (this.inside.has(name)) this.violations.push(`${name} is deleted while it takes part`);
    }

    private async reply(
        actor: Actor,
        word: string,
        args: readonly string[],
        { api }: Disturbances,
    ): Promise<Answer> {
        const [name = ""] = args;
        const pod = this.pods.get(name);
        const own = this.pods.get(actor.name)!;
        switch (word) {
            case "sleep":
                return YES;
            case "kube": {
                const isAway = this.random() < api;
                // The API server may have carried out the request although it does not answer.
                if (isAway && this.random() < 0.5) return NO;
                const answer = this.kube(args[0]!, args[1]!);
                return isAway ? NO : answer;
            }
            // A member's start.
            case "has-data":
                return yesIf(own.disk.cluster !== undefined);
            case "data-identity":
                return { code: 0, text: own.disk.cluster! };
            case "empty-disk":
                delete own.disk.cluster;
                this.checkData();
                return YES;
            case "start":
                this.start(own, args[0] === "true");
                return YES;
            // The verbs.
            case "find-running": {
                const running = [...this.inside].filter((each) => this.isWhole(each));
                const id = running.map((each) => this.pods.get(each)!.disk.cluster!)[0];
                return id && this.wasRecorded ? { code: 0, text: `${id} ${running.join()}` } : NO;
            }
            case "identity":
                if (!pod?.runs || !pod.disk.cluster) return NO;
                this.isKnown = true;
                return { code: 0, text: pod.disk.cluster };
            case "has-joined":
                return yesIf(this.isWhole(name));
            case "takes-part":
                return yesIf(this.isWhole(name));
            case "is-out":
                return yesIf(!this.inside.has(name) && !pod?.runs);
            case "shut-out":
                // The pod starts according to the current record, because a newer job may have let the member stay.
                if (this.isLeaving(name)) this.inside.delete(name);
                if (pod) await this.restart(pod, "is shut out");
                return YES;
            case "node-of": {
                const spec = name === this.disturbances.nowhere ? {} : { nodeName: "node-1" };
                return { code: 0, text: JSON.stringify({ kind: "Pod", spec }) };
            }
            case "restart-pod":
                if (pod) await this.restart(pod, "is started anew");
                return YES;
            case "listed":
                return { code: 0, text: [...this.inside].join(" ") };
            case "delete-claim":
                if (this.inside.has(name) || pod?.runs) {
                    this.violations.push(`the claim of ${name} is deleted while it takes part`);
                }
                if (pod) pod.claimIsDeleted = true;
                this.checkData();
                return YES;
            default:
                throw new Error(`nobody answers "${word}"`);
        }
    }

    private isKnown = false;
    private wasRecorded = false;
    private kube(method: string, body: string): Answer {
        if (method === "GET") {
            const metadata = {
                annotations: this.annotations,
                resourceVersion: `${this.version}`,
            };
            return { code: 0, text: JSON.stringify({ metadata, endpoints: [] }) };
        }
        const { metadata } = JSON.parse(body) as {
            metadata: { resourceVersion: string; annotations: Record<string, string | null> };
        };
        if (metadata.resourceVersion !== `${this.version}`) return NO;
        const before = this.annotations["quorum.dev/cluster-id"];
        const merged = Object.entries({ ...this.annotations, ...metadata.annotations });
        this.annotations = Object.fromEntries(
            merged.filter((entry): entry is [string, string] => entry[1] !== null),
        );
        this.version += 1;
        this.wasRecorded ||= this.isRecorded();
        if (before && before !== this.annotations["quorum.dev/cluster-id"]) {
            this.violations.push(`the record's cluster ${before} became another one`);
        }
        return YES;
    }

    /** The database starts with the data on the disk. */
    private start(pod: Pod, forms: boolean): void {
        const { disk, name } = pod;
        pod.runs = true;
        pod.admission = undefined;
        if (forms && disk.cluster === undefined) {
            const others = [...this.pods.values()].filter((each) => each.disk.cluster);
            if (others.length > 0) this.violations.push(`${name} forms a second cluster`);
            disk.cluster = `cluster-${(this.made += 1)}`;
            this.inside.clear();
            this.inside.add(name);
        } else if (disk.cluster !== undefined && !this.inside.has(name)) {
            this.violations.push(
                `${name} was retired at write ${disk.written}, and comes back with that at ${this.writes}`,
            );
        }
        this.copy();
    }
    /** Members that run with an empty disk get all data from a member that has it, and take part. */
    private copy(): void {
        const [source] = [...this.inside].filter((name) => this.isWhole(name));
        if (!source) return;
        for (const { name, runs, disk } of this.pods.values()) {
            if (!runs || disk.cluster !== undefined) continue;
            disk.cluster = this.pods.get(source)!.disk.cluster!;
            this.inside.add(name);
        }
    }

    private compare(planned: readonly string[]): void {
        const list = (name: string): string => this.listed(name).join();
        const wanted = [...planned].sort().join();
        const found = {
            members: list("members"),
            inside: [...this.inside].sort().join(),
            pods: [...this.pods.keys()].sort().join(),
        };
        for (const [what, names] of Object.entries(found)) {
            if (names !== wanted) this.violations.push(`${what}: ${names}, planned: ${wanted}`);
        }
        if (list("returning") !== "") this.violations.push(`still returning: ${list("returning")}`);
    }
}
