// An imitation of Kubernetes' API server for one namespace, in memory: GET, DELETE and merge patches of named objects, with optimistic
// locking. It checks no rights; test/program/rights.test.ts and the lists with pods do.
import type { Kind, Request, Response, Transport } from "../../../components/pod/kubernetes.js";
import { annotationsOf, type ClusterRecord, recordOf } from "../../../components/pod/record.js";

type Json = Record<string, unknown>;
interface Stored extends Json {
    readonly metadata: { readonly resourceVersion?: string };
}

function merged(old: unknown, patch: unknown): unknown {
    if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
    const all = { ...(old as Json) };
    for (const [key, value] of Object.entries(patch)) {
        if (value !== undefined) all[key] = merged(all[key], value);
    }
    return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== null));
}

export type RecordValues = Partial<Omit<ClusterRecord, "target" | "version" | "uid" | "created">>;

export class TestApi {
    /** Each request as "METHOD KIND/NAME", including those without an answer. */
    public readonly requests: string[] = [];
    /** Runs before each request. It may change objects, throw in place of an answer, or return the answer. */
    public before: (request: Request) => Response | undefined = () => undefined;
    /** Whether requests get no answer. */
    public isAway = false;
    private readonly objects = new Map<string, Stored>();
    private version = 0;

    public constructor(private readonly recordName = "orders-write") {
        this.put("endpointslices", recordName, {
            metadata: { uid: "uid-of-the-record", creationTimestamp: "2026-12-01T00:00:00Z" },
        });
    }

    public get record(): ClusterRecord {
        return recordOf(this.get("endpointslices", this.recordName)!);
    }

    /** Changes fields of the record, as Pulumi or another pod would. */
    public setRecord({ address, ...fields }: RecordValues): void {
        this.put("endpointslices", this.recordName, {
            metadata: { annotations: annotationsOf(fields) },
            ...(address !== undefined && { endpoints: address ? [{ addresses: [address] }] : [] }),
        });
    }

    public get(kind: Kind, name: string): Stored | undefined {
        return this.objects.get(`${kind}/${name}`);
    }

    /** Creates an object, or changes it by a merge patch. As in Kubernetes, a patch that changes nothing makes no new version. */
    public put(kind: Kind, name: string, patch: object = {}): Stored {
        const old = this.get(kind, name);
        const changed = merged(old ?? { metadata: {} }, patch) as Stored;
        if (old && JSON.stringify(changed) === JSON.stringify(old)) return old;
        const metadata = { ...changed.metadata, resourceVersion: `${(this.version += 1)}` };
        this.objects.set(`${kind}/${name}`, { ...changed, metadata });
        return { ...changed, metadata };
    }

    public remove(kind: Kind, name: string): void {
        this.objects.delete(`${kind}/${name}`);
    }

    public readonly transport: Transport = (request) =>
        new Promise((resolve) => resolve(this.answer(request)));

    public answer(request: Request): Response {
        const { method, kind, name, patch, isDryRun } = request;
        this.requests.push(`${method} ${kind}/${name}`);
        const other = this.before(request);
        if (other) return other;
        if (this.isAway) throw new Error("the API server does not answer");
        const found = this.get(kind, name);
        if (!found) return { status: 404, body: { message: `${kind} "${name}" not found` } };
        if (method === "DELETE" && !isDryRun) this.remove(kind, name);
        if (method !== "PATCH") return { status: 200, body: found };
        const expected = (patch as Partial<Stored>).metadata?.resourceVersion;
        return expected === undefined || expected === found.metadata.resourceVersion
            ? { status: 200, body: this.put(kind, name, patch) }
            : { status: 409, body: { message: "the object has been modified" } };
    }
}
