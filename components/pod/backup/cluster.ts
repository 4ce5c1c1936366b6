// A running database cluster, as its clients see it: addresses, passwords, and the CA. It is this pod's own cluster, or the origin of a
// copy.

import { passwordIn } from "../credentials";
import { objectNames } from "../../plan/names";
import { decoded, type Kubernetes } from "../kubernetes";
import type { Pod } from "../pod";
import { readReached } from "../reached";
import { type ClusterRecord, recordOf } from "../record";
import type { Report } from "../report";
import { type Standings, standingsIn } from "../stops";
import type { Reference } from "./task";

/** The parts of a cluster's specification that are used here. */
export interface Specification {
    readonly engine: string;
    readonly version: string;
    readonly database: string;
    readonly layout: string;
    readonly names: { readonly domain?: string };
    readonly settings?: Readonly<Record<string, string>>;
}

/** Secrets are read and not mounted. So a changed one is used at once, and a missing one gives a message and not a pod that never starts. */
export const readSecret = async (kubernetes: Kubernetes, { namespace, name }: Reference) =>
    decoded(await kubernetes.in(namespace).getOrLast("secrets", name));

/** While the API server does not answer, its last answers count, so that the log is still archived. */
export class Cluster {
    private readonly domain: string;
    private readonly kubernetes: Kubernetes;
    private readonly names: Pod["names"];

    public constructor(
        pod: Pod,
        private readonly reference: Reference,
    ) {
        this.domain = `${reference.namespace}.svc.${pod.cluster.clusterDomain}`;
        this.kubernetes = pod.local.in(reference.namespace);
        this.names = objectNames(reference);
    }

    /** The host of the Service for writes. */
    public get writeHost(): string {
        return `${this.reference.name}.${this.domain}`;
    }

    public async record(): Promise<ClusterRecord> {
        return recordOf(await this.kubernetes.getOrLast("endpointslices", this.names.record));
    }

    /** The specification that the last update has reached. */
    public async specification(): Promise<Specification> {
        const { data } = await this.kubernetes.getOrLast("configmaps", this.names.reached);
        return readReached(this.names.reached, data ?? {}).specification as Specification;
    }

    public async memberHosts(): Promise<string[]> {
        const { layout, names } = await this.specification();
        const domain = layout === "cluster-per-zone" ? names.domain! : this.domain;
        const { members } = await this.record();
        return members.map((member) => `${member}.${domain}`);
    }

    /** Returns the passwords that the servers have now, by account: `admin`, `app`, or MongoDB's `keyfile` (objects/credentials.ts). */
    public async passwords(): Promise<(account: string) => string> {
        const secret = decoded(await this.kubernetes.getOrLast("secrets", this.names.credentials));
        return (account) => passwordIn(secret, account) ?? secret[account]!;
    }

    /** How much of its disk a member uses, by its own report. */
    public async usedBytes(member: string): Promise<number> {
        const { data } = await this.kubernetes.getOrLast("configmaps", this.names.reports);
        const { disk } = JSON.parse(data?.[member] ?? "{}") as Partial<Report>;
        if (!disk) throw new Error(`${member} has not reported its disk`);
        return disk.size - disk.free;
    }

    /** What the members are doing, by their reports. Nothing if these cannot be read. */
    public async standings(): Promise<Standings> {
        const reports = await this.kubernetes
            .get("configmaps", this.names.reports)
            .catch(() => undefined);
        return standingsIn(reports?.data ?? {}, this.kubernetes.date().getTime());
    }

    /** The certificate of the members' CA. */
    public async authority(): Promise<string> {
        return (await this.kubernetes.getOrLast("configmaps", this.names.certificates)).data![
            "ca.crt"
        ]!;
    }
}
