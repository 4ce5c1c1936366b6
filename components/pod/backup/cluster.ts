// A running database cluster, as its clients see it: addresses, passwords, and the CA. It is this pod's own cluster, or the origin of a
// copy.

import { objectNames } from "../../plan/names";
import { type ClusterRecord, recordOf } from "../record";
import type { Report } from "../report";
import { read, readSecret } from "./objects";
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

export class Cluster {
    private readonly domain: string;

    public constructor(
        private readonly reference: Reference,
        clusterDomain: string,
    ) {
        this.domain = `${reference.namespace}.svc.${clusterDomain}`;
    }

    /** The host of the Service for writes. */
    public get writeHost(): string {
        return `${this.reference.name}.${this.domain}`;
    }

    public async record(): Promise<ClusterRecord> {
        return recordOf(await read("endpointslices", this.object("record")));
    }

    /** The specification that the last update has reached. */
    public async specification(): Promise<Specification> {
        const { data } = await read("configmaps", this.object("reached"));
        return JSON.parse(data!["specification.json"]!) as Specification;
    }

    public async memberHosts(): Promise<string[]> {
        const { layout, names } = await this.specification();
        const domain = layout === "cluster-per-zone" ? names.domain! : this.domain;
        const { members } = await this.record();
        return members.map((member) => `${member}.${domain}`);
    }

    /** Returns the passwords that the servers have now, by account: `admin`, `app`, or MongoDB's `keyfile` (objects/credentials.ts). */
    public async passwords(): Promise<(account: string) => string> {
        const secret = await readSecret(this.object("credentials"));
        return (account) =>
            secret[`servers.${account}-password`] ??
            secret[`${account}-password`] ??
            secret[account]!;
    }

    /** How much of its disk a member uses, by its own report. */
    public async usedBytes(member: string): Promise<number> {
        const { data } = await read("configmaps", this.object("reports"));
        const { disk } = JSON.parse(data?.[member] ?? "{}") as Partial<Report>;
        if (!disk) throw new Error(`${member} has not reported its disk`);
        return disk.size - disk.free;
    }

    /** The certificate of the members' CA. */
    public async authority(): Promise<string> {
        return (await read("configmaps", this.object("certificates"))).data!["ca.crt"]!;
    }

    private object(kind: keyof ReturnType<typeof objectNames>): Reference {
        return { namespace: this.reference.namespace, name: objectNames(this.reference)[kind] };
    }
}
