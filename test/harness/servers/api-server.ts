// A stand-in for Kubernetes' API server, with what the programs in pods ask of it: GET, DELETE and merge patches of named objects. It
// checks no rights.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

type Json = Record<string, unknown>;

function merged(old: unknown, patch: unknown): unknown {
    if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
    const all = { ...(old as Json) };
    for (const [key, value] of Object.entries(patch)) all[key] = merged(all[key], value);
    return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== null));
}

const versionOf = (object: Json | undefined): string | undefined =>
    (object?.["metadata"] as { resourceVersion?: string } | undefined)?.resourceVersion;

export class ApiServer {
    /** NAMESPACE/KIND/NAME -> the object. */
    public readonly objects = new Map<string, Json>();
    /** Each request as "METHOD NAMESPACE/KIND/NAME". */
    public readonly requests: string[] = [];
    private readonly server: Server;

    /** `pair` is a file with the key and the certificate for 127.0.0.1. */
    public constructor(pair: string) {
        const pem = readFileSync(pair);
        this.server = createServer({ key: pem, cert: pem }, (request, response) => {
            const key = request.url!.replace(/^.*?\/namespaces\/|\?.*/g, "");
            this.requests.push(`${request.method!} ${key}`);
            text(request).then(
                (body) => {
                    if (request.method === "PATCH" && this.isOutdated(key, body)) {
                        response
                            .writeHead(409)
                            .end(JSON.stringify({ kind: "Status", message: "conflict" }));
                        return;
                    }
                    const found = this.answer(request.method!, key, body);
                    response.writeHead(found ? 200 : 404);
                    response.end(
                        JSON.stringify(found ?? { kind: "Status", message: `${key} not found` }),
                    );
                },
                () => response.destroy(),
            );
        });
    }

    /** Resolves to the port. */
    public async listen(): Promise<number> {
        await once(this.server.listen(0, "127.0.0.1"), "listening");
        return (this.server.address() as AddressInfo).port;
    }

    public close(): void {
        this.server.close().closeAllConnections();
    }

    /** Creates an object, or changes it by a merge patch. */
    public put(key: string, patch: Json): void {
        this.objects.set(key, merged(this.objects.get(key) ?? { metadata: {} }, patch) as Json);
    }

    public putSecret(namespace: string, name: string, values: Record<string, string>): void {
        const encoded = Object.entries(values).map(([key, value]) => [
            key,
            Buffer.from(value).toString("base64"),
        ]);
        this.objects.delete(`${namespace}/secrets/${name}`);
        this.put(`${namespace}/secrets/${name}`, { data: Object.fromEntries(encoded) });
    }

    private isOutdated(key: string, patch: string): boolean {
        const [named, stored] = [JSON.parse(patch) as Json, this.objects.get(key)].map(versionOf);
        return named !== undefined && stored !== undefined && named !== stored;
    }

    private answer(method: string, key: string, body: string): Json | undefined {
        if (method === "PATCH" && this.objects.has(key)) {
            const version = versionOf(this.objects.get(key));
            this.put(key, JSON.parse(body) as Json);
            if (version) this.put(key, { metadata: { resourceVersion: `${Number(version) + 1}` } });
        }
        const found = this.objects.get(key);
        if (method === "DELETE") this.objects.delete(key);
        return found;
    }
}
