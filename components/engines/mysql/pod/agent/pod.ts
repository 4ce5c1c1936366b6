// What the agent knows about its pod: the environment that ../mysql.ts sets, and the mounted files.

import { lookup } from "node:dns/promises";
import { readFileSync } from "node:fs";

export interface Pod {
    readonly member: string;
    readonly namespace: string;
    readonly ip: string;
    readonly isGroup: boolean;
    /** The name of the EndpointSlice with the cluster record. */
    readonly record: string;
    /** The domain of the members' host names. */
    readonly domain: string;
    /** The time between two reads of the record with asynchronous replication, in seconds. */
    readonly interval: number;
    /** The most seconds that a ready member may be behind. */
    readonly maxLag: number;
    /** The port for the kubelet's probes. */
    readonly probePort: number;
    /** The URL of the API server of the pod's own Kubernetes cluster. */
    readonly apiServer: string;
    readonly folders: typeof FOLDERS;
}

const FOLDERS = {
    disk: "/var/lib/mysql",
    /** Shared with the server's container (scripts/serve.sh). */
    run: "/run/mysqld",
    credentials: "/quorum/credentials",
    certificates: "/quorum/certificates",
    account: "/var/run/secrets/kubernetes.io/serviceaccount",
    /** Mounted only in a Kubernetes cluster without the record. */
    recordAccess: "/quorum/record-access",
};

export function podOf(environment: NodeJS.ProcessEnv): Pod {
    const given = (name: string): string => {
        const value = environment[name];
        if (!value) throw new Error(`the environment lacks ${name}`);
        return value;
    };
    return {
        member: given("QUORUM_MEMBER"),
        namespace: given("QUORUM_NAMESPACE"),
        ip: given("QUORUM_POD_IP"),
        isGroup: given("QUORUM_REPLICATION") === "group",
        record: given("QUORUM_RECORD"),
        domain: given("QUORUM_MEMBER_DOMAIN"),
        interval: Number(given("QUORUM_AGENT_INTERVAL")),
        maxLag: Number(given("QUORUM_MAX_LAG")),
        probePort: Number(given("QUORUM_PROBE_PORT")),
        apiServer: `https://${given("KUBERNETES_SERVICE_HOST")}:${given("KUBERNETES_SERVICE_PORT")}`,
        folders: FOLDERS,
    };
}

export const SQL_PORT = 3306;

export const hostOf = ({ domain }: Pod, member: string): string => `${member}.${domain}`;

const lookups = new Map<string, Promise<string>>();

/**
 * The IP address of a member: that of its pod, or in layout cluster-per-zone that of its load balancer. Callers share a running lookup,
 * because Node.js runs two at a time and cannot cancel one.
 */
export function addressOf(pod: Pod, member: string): Promise<string> {
    const host = hostOf(pod, member);
    if (!lookups.has(host)) {
        const running = lookup(host, 4).finally(() => lookups.delete(host));
        lookups.set(
            host,
            running.then(({ address }) => address),
        );
    }
    return lookups.get(host)!;
}

/** The member with this host name. */
export const memberAt = (host: string): string => host.split(".")[0]!;

/** A password, as it is mounted now. The kubelet updates the file after a rotation. */
export const passwordOf = (
    { folders }: Pod,
    account: "root" | "admin" | "replication" | "clone",
): string => readFileSync(`${folders.credentials}/${account}-password`, "utf8").replace(/\n+$/, "");

/** The file with the certificate of the members' CA. */
export const authorityOf = ({ folders }: Pod): string => `${folders.certificates}/ca.crt`;

/** The time in seconds, by a clock that is never set back. */
export const now = (): number => performance.now() / 1000;
