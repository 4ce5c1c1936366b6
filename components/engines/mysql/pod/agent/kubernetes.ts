// The agent's requests to Kubernetes: two verbs on one object, over a connection that stays open. The official client would not fit into
// the ConfigMap.

import { existsSync, readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import {
    type Changes,
    type ClusterRecord,
    type EndpointSlice,
    patchOf,
    recordOf,
} from "./decide/record";
import type { Pod } from "./pod";

/** Time limits in milliseconds, as in shared/record.sh. */
const LIMIT = { connect: 2000, request: 5000 };

/** Another writer has changed the record since it was read. */
export class ConflictError extends Error {}

/** The EndpointSlice of the write Service in one Kubernetes cluster. */
export class RecordClient {
    private readonly agent = new Agent({ keepAlive: true });

    /** `account` is the folder with `token` and `ca.crt`. Token and address may change while the pod runs. */
    private constructor(
        private readonly pod: Pod,
        private readonly account: string,
        private readonly server: () => string,
    ) {}

    /** In the pod's own Kubernetes cluster. */
    public static local(pod: Pod): RecordClient {
        return new RecordClient(pod, pod.folders.account, () => pod.apiServer);
    }

    /** In the Kubernetes cluster with the record, if that is another one (layout cluster-per-zone). */
    public static remote(pod: Pod): RecordClient | undefined {
        const { recordAccess } = pod.folders;
        const file = `${recordAccess}/server`;
        const server = () => readFileSync(file, "utf8").trim();
        return existsSync(file) ? new RecordClient(pod, recordAccess, server) : undefined;
    }

    public read(): Promise<ClusterRecord> {
        return this.send("GET");
    }

    /** Resolves to the changed record. Throws a {@link ConflictError} if the record no longer has the version of `record`. */
    public write(record: ClusterRecord, changes: Changes): Promise<ClusterRecord> {
        return this.send("PATCH", JSON.stringify(patchOf(record.version, changes)));
    }

    private async send(method: string, body?: string): Promise<ClusterRecord> {
        const { namespace, record } = this.pod;
        const path = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices/${record}`;
        const url = `${this.server()}${path}${body ? "?fieldManager=quorum" : ""}`;
        const headers = {
            authorization: `Bearer ${readFileSync(`${this.account}/token`, "utf8").trim()}`,
            ...(body && { "content-type": "application/merge-patch+json" }),
        };
        const ca = readFileSync(`${this.account}/ca.crt`, "utf8");
        const sent = request(url, { method, headers, ca, agent: this.agent });
        const giveUp = () => sent.destroy(new Error("the API server does not answer"));
        const timers = [
            setTimeout(giveUp, LIMIT.request),
            setTimeout(() => sent.socket?.connecting && giveUp(), LIMIT.connect),
        ];
        const [status, answer] = await new Promise<[number, string]>((resolve, reject) => {
            sent.on("error", reject).end(body);
            sent.on("response", (response) => {
                text(response).then((all) => resolve([response.statusCode!, all]), reject);
            });
        }).finally(() => timers.forEach(clearTimeout));
        if (status === 200) return recordOf(JSON.parse(answer) as EndpointSlice);
        const reason = /"message": ?"((?:[^"\\]|\\.)*)"/.exec(answer)?.[1] ?? "";
        const Kind = status === 409 ? ConflictError : Error;
        throw new Kind(`HTTP ${status} for the cluster record: ${reason}`);
    }
}
