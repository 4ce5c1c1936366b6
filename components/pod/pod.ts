// What every program knows about the pod that it runs in: its cluster, its mounted files, and its ways to Kubernetes.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { objectNames } from "../plan/names";
import { Kubernetes, type Login, overHttps, ownServer, type Transport } from "./kubernetes";
import { keepSecret, log, type Log } from "./log";
import { PATHS, type Paths } from "./paths";
import { type ClusterNames, PLAN_FILE } from "./plans";
import { commandIn, runProcess } from "./process";
import { RecordClient } from "./record";
import { Runner } from "./runner";
import { type Clock, SYSTEM_CLOCK } from "./wait";

/** The vendor's programs, in the pod's container of the database's image. */
export type Tools = Pick<Runner, "run" | "start" | "file">;

/** Everything that a program takes from outside. Tests give their own. */
export interface Surroundings {
    readonly cluster: ClusterNames;
    readonly paths: Paths;
    readonly clock: Clock;
    readonly log: Log;
    /** The Kubernetes cluster of the pod. */
    readonly local: Transport;
    /** The Kubernetes cluster with the record, if that is another one (layout cluster-per-zone). */
    readonly home?: Transport | undefined;
    /** Zone -> each other Kubernetes cluster. Only jobs have them. */
    readonly remotes?: Readonly<Record<string, Transport>>;
    /** Waits for the container of the database's image, also after it has restarted. */
    readonly tools: () => Promise<Tools>;
}

export class Pod {
    public readonly cluster: ClusterNames;
    public readonly names: ReturnType<typeof objectNames>;
    public readonly paths: Paths;
    public readonly clock: Clock;
    public readonly log: Log;
    public readonly tools: () => Promise<Tools>;
    /** The Kubernetes cluster of the pod. */
    public readonly local: Kubernetes;
    /** The Kubernetes cluster with the record. It is the same as {@link local}, except for some members in layout cluster-per-zone. */
    public readonly home: Kubernetes;
    /** Zone -> each other Kubernetes cluster. */
    public readonly remotes: ReadonlyMap<string, Kubernetes>;
    public readonly records: RecordClient;

    public constructor({ cluster, local, home, remotes = {}, ...rest }: Surroundings) {
        const open = (transport: Transport) => new Kubernetes(transport, cluster.namespace);
        ({ paths: this.paths, clock: this.clock, log: this.log, tools: this.tools } = rest);
        this.cluster = cluster;
        this.names = objectNames(cluster);
        this.local = open(local);
        this.home = home ? open(home) : this.local;
        this.remotes = new Map(Object.entries(remotes).map(([zone, each]) => [zone, open(each)]));
        this.records = new RecordClient(this.home, this.names.record);
    }

    /** The program's plan (plans.ts). */
    public readPlan(): unknown {
        return JSON.parse(readFileSync(`${this.paths.plan}/${PLAN_FILE}`, "utf8"));
    }

    /** The host name of a member. It is valid in every Kubernetes cluster of the database. */
    public hostOf(member: string): string {
        return `${member}.${this.cluster.memberDomain}`;
    }

    /** The host name of a Service. Default: the one for writes. */
    public serviceHost(service = this.cluster.name): string {
        return `${service}.${this.cluster.namespace}.svc.${this.cluster.clusterDomain}`;
    }

    /** A password as it is mounted now, for example `app-password`. The kubelet updates the file after a rotation. */
    public password(key: string): string {
        return keepSecret(readFileSync(`${this.paths.credentials}/${key}`, "utf8").trimEnd());
    }

    /** A file of the members' certificates as it is mounted now, for example `ca.crt`. */
    public certificate(file: string): string {
        return readFileSync(`${this.paths.certificates}/${file}`, "utf8");
    }

    /** The Kubernetes cluster in which a member runs or ran. Its name has the zone: CLUSTER-ZONE-INDEX or CLUSTER-ROLE-ZONE-INDEX. */
    public kubernetesOf(member: string): Kubernetes {
        const prefix = `${this.cluster.name}-`;
        const place = member.startsWith(prefix)
            ? member.slice(prefix.length).replace(/-\d+$/, "")
            : "";
        const zone =
            [...this.remotes.keys()].find((each) => each === place) ??
            [...this.remotes.keys()].find((each) => place.endsWith(`-${each}`));
        return zone === undefined ? this.home : this.remotes.get(zone)!;
    }
}

/** The member with this host name. */
export const memberAt = (host: string): string => host.split(".")[0]!;

/** The value of an environment variable that the Pulumi program sets. */
export function variable(name: string): string {
    const value = process.env[name];
    if (!value) throw new Error(`the environment lacks ${name}`);
    return value;
}

/** The pod that this process runs in. `requests` applies to each of its ways to Kubernetes. */
export function openPod(requests: Pick<Login, "seconds" | "isRare"> = {}): Pod {
    const { api, recordAccess, remotes, run } = PATHS;
    const at = (files: string, more?: Partial<Login>) => overHttps({ files, ...requests, ...more });
    const zones = (existsSync(remotes) ? readdirSync(remotes) : []).flatMap(
        (file) => /^(.+)\.server$/.exec(file)?.[1] ?? [],
    );
    let runner: Runner | undefined;
    return new Pod({
        cluster: {
            name: variable("QUORUM_CLUSTER"),
            namespace: variable("QUORUM_NAMESPACE"),
            clusterDomain: variable("QUORUM_CLUSTER_DOMAIN"),
            memberDomain: variable("QUORUM_MEMBER_DOMAIN"),
            database: variable("QUORUM_DATABASE"),
        },
        paths: PATHS,
        clock: SYSTEM_CLOCK,
        log,
        local: at(`${api}/`, { server: ownServer(process.env) }),
        home: existsSync(`${recordAccess}/server`) ? at(`${recordAccess}/`) : undefined,
        remotes: Object.fromEntries(zones.map((zone) => [zone, at(`${remotes}/${zone}.`)])),
        tools: async () => (runner?.isLost === false ? runner : (runner = await Runner.open(run))),
    });
}

/** Runs the command that the command line names, and ends the process. */
export function runCommand(
    commands: Readonly<Partial<Record<string, (pod: Pod, args: string[]) => Promise<void>>>>,
): void {
    const [name = "", ...args] = process.argv.slice(2);
    // The first process of a container ignores a signal for which it has no handler.
    for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => process.exit(143));
    runProcess(async () => commandIn(commands, name)(openPod(), args));
}
