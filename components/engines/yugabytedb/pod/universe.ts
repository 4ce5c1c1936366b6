// Questions to a universe, which is YugabyteDB's word for a database cluster: by yb-admin, and at the consoles of its processes. A question
// rejects without an answer, because that means neither "dead" nor "none". sandbox/simulators/transcripts/yugabytedb has the outputs.

import type { Job } from "../../../pod/jobs/job";
import type { JobPlan } from "../../../pod/plans";
import { memberAt, type Pod } from "../../../pod/pod";
import type { Network } from "./network";
import { BIN, PORTS, type Process, type UniversePart, VERSION_PAGE } from "./plans";

/** A master or a tserver, as the masters' leader lists it. */
export interface Listed {
    readonly member: string;
    readonly uuid: string;
    /** A master must also be in the masters' group. A tserver counts as alive for a minute after its last heartbeat. */
    readonly isAlive: boolean;
}

export interface Access {
    readonly masters: readonly string[];
    /** The folder with the certificates for yb-admin. */
    readonly certificates: string;
    /** The time limits in seconds. yb-admin's own is 60 s; they are shorter because all callers ask again. */
    readonly seconds: { readonly admin: number; readonly console: number };
}

/** The seconds beyond its own time limit after which a tool is killed. */
export const LATE_SECONDS = 5;

export class Universe {
    public readonly masters: readonly string[];

    public constructor(
        private readonly pod: Pod,
        private readonly network: Network,
        private readonly access: Access,
    ) {
        this.masters = access.masters;
    }

    public processOf(member: string): Process {
        return this.masters.includes(member) ? "master" : "tserver";
    }

    /** `HOST:PORT` of a member. It has the host name, because the pod's IP address changes with each restart. */
    public addressOf(member: string): string {
        return `${this.pod.hostOf(member)}:${PORTS[this.processOf(member)].rpc}`;
    }

    /** Runs a command of yb-admin. It needs a leader among the masters. */
    public async admin(command: readonly string[], seconds = this.access.seconds.admin) {
        const options = [
            `--master_addresses=${this.masters.map((master) => this.addressOf(master)).join(",")}`,
            `--certs_dir_name=${this.access.certificates}`,
            `--timeout_ms=${seconds * 1000}`,
        ];
        const tools = await this.pod.tools();
        return tools.run([`${BIN}/yb-admin`, ...options, ...command], {
            seconds: seconds + LATE_SECONDS,
        });
    }

    /** The masters or tservers that are members of this cluster. A master that was never reached has no address, and is left out. */
    public async list(process: Process): Promise<Listed[]> {
        const isMaster = process === "master";
        const rows = await (isMaster
            ? this.table(["list_all_masters"], "Master UUID")
            : this.table(["list_all_tablet_servers"], "Tablet Server UUID"));
        return rows.flatMap((row) => {
            const [uuid = "", address = "", ...rest] = row.split(/\s+/);
            const member = memberAt(address);
            if (address !== `${this.pod.hostOf(member)}:${PORTS[process].rpc}`) return [];
            const isAlive = isMaster
                ? rest[0] === "ALIVE" && ["LEADER", "FOLLOWER"].includes(rest[1] ?? "")
                : rest[1] === "ALIVE";
            return { member, uuid, isAlive };
        });
    }

    public async alive(process: Process): Promise<string[]> {
        return (await this.list(process)).flatMap(({ member, isAlive }) => (isAlive ? member : []));
    }

    /** `undefined` if the masters do not list the member. A replaced disk can leave a dead entry beside the live one. */
    public async find(member: string): Promise<Listed | undefined> {
        const all = (await this.list(this.processOf(member))).filter((it) => it.member === member);
        return all.find(({ isAlive }) => isAlive) ?? all[0];
    }

    /** The masters, and those of these tservers, that are not listed as alive, or are silent. */
    public async away(tservers: readonly string[]): Promise<string[]> {
        const alive = [...(await this.alive("master")), ...(await this.alive("tserver"))];
        const present = await this.running(alive);
        return [...this.masters, ...tservers].filter((member) => !present.includes(member));
    }

    /**
     * The number of a tserver's tablets, with those that start or have failed. Tablets that have moved away stay listed as SHUTDOWN until
     * they are deleted for good (ts_tablet_manager.cc: "We only remove DELETED tablets from the tablet map"), and do not count.
     */
    public async tabletsOn({ uuid }: Listed): Promise<number> {
        const rows = await this.table(["list_tablets_for_tablet_server", uuid], "Table name");
        const states = rows.flatMap((row) => row.split("\t")[3]?.trim() ?? []);
        return states.filter((state) => state !== "SHUTDOWN").length;
    }

    /** The universe's identity, and the hosts on its blacklist: the masters move all tablets off these. */
    public async configuration(): Promise<{ clusterId: string; blacklist: string[] }> {
        const { clusterUuid, serverBlacklist } = JSON.parse(
            await this.admin(["get_universe_config"]),
        ) as { clusterUuid?: string; serverBlacklist?: { hosts?: { host: string }[] } };
        if (!clusterUuid) throw new Error("the masters have no universe");
        const blacklist = (serverBlacklist?.hosts ?? []).map(({ host }) => host);
        return { clusterId: clusterUuid, blacklist };
    }

    /** The release that a member's process runs: its version without the build. */
    public async releaseOf(member: string, host?: string): Promise<string> {
        const page = await this.page(member, VERSION_PAGE, host);
        const release = (JSON.parse(page) as { version_number?: string }).version_number;
        if (!release) throw new Error(`${member} does not say its version`);
        return release;
    }

    /** Whether the process itself answers, whatever the masters know of it. */
    public async runs(member: string): Promise<boolean> {
        return (await this.releaseOf(member).catch(() => undefined)) !== undefined;
    }

    public async running(members: readonly string[]): Promise<string[]> {
        const answers = await Promise.all(members.map((member) => this.runs(member)));
        return members.filter((_, at) => answers[at]);
    }

    /** The master whose console says that it leads; `undefined` if none says so. */
    public leader(): Promise<string | undefined> {
        const leads = (master: string) => this.page(master, "/api/v1/is-leader").then(() => master);
        return Promise.any(this.masters.map(leads)).catch(() => undefined);
    }

    public async leadersRelease(): Promise<string> {
        return this.releaseOf(await this.someLeader());
    }

    /** The numbers of dead tservers, and of tablets that lack a copy, as the masters' leader counts them. */
    public async health(leader?: string): Promise<{ dead: number; underReplicated: number }> {
        const page = await this.page(leader ?? (await this.someLeader()), "/api/v1/health-check");
        const { dead_nodes: dead = [], under_replicated_tablets: tablets } = JSON.parse(page) as {
            dead_nodes?: string[];
            under_replicated_tablets?: string[];
        };
        if (!tablets) throw new Error(`the masters' health check says ${page}`);
        return { dead: dead.length, underReplicated: tablets.length };
    }

    /** Whether every tablet has all its copies. */
    public async isReplicated(): Promise<boolean> {
        return (await this.health()).underReplicated === 0;
    }

    private async someLeader(): Promise<string> {
        const leader = await this.leader();
        if (leader === undefined) throw new Error("the masters have no leader");
        return leader;
    }

    private page(member: string, path: string, host = this.pod.hostOf(member)): Promise<string> {
        const url = `http://${host}:${PORTS[this.processOf(member)].console}${path}`;
        return this.network.page(url, this.access.seconds.console);
    }

    /** The rows of a table. Output without its header is no answer. */
    private async table(command: readonly string[], header: string): Promise<string[]> {
        const lines = (await this.admin(command)).split("\n");
        const at = lines.findIndex((line) => line.startsWith(header));
        if (at === -1) throw new Error(`yb-admin ${command[0]!} has printed no table`);
        return lines.slice(at + 1);
    }
}

/** The universe as a job asks it, with the mounted certificates. */
export const universeOf = ({ pod, plan }: Job<JobPlan<UniversePart>>, network: Network): Universe =>
    new Universe(pod, network, {
        masters: plan.own.masters,
        certificates: pod.paths.certificates,
        seconds: { admin: 10, console: 5 },
    });
