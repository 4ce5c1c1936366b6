// An imitation of the API server for the command `quorum`: it serves the objects of a scene over HTTP, and notes all other requests.
// It knows no selectors and no rights of its own. test/pods/steps/commands.ts runs the command against a real one.
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { onTestFinished, vi } from "vitest";
import { type WebSocket, WebSocketServer } from "ws";
import { run } from "../../../cli/program.js";
import { plain } from "../../../cli/terminal.js";
import { NOW, Scene } from "./scene.js";

/** An object, a text, or the status of a refusal. `undefined` leaves the request to the scene. */
type Answer = object | string | number | undefined;

export class ApiServer {
    public readonly scene = new Scene();
    /** The requests that change something, as `METHOD PATH`. */
    public readonly changes: string[] = [];
    /** The bodies of the requests that delete something. */
    public readonly deletions: Promise<string>[] = [];
    /** The headers of the last request. */
    public headers: IncomingMessage["headersDistinct"] = {};
    public answer: (url: URL, method: string) => Answer = () => undefined;
    public onSocket: (socket: WebSocket, url: URL) => void = (socket) => socket.close();
    public readonly kubeconfig = path.join(
        mkdtempSync(path.join(tmpdir(), "quorum-cli-")),
        "config",
    );

    public static async start(user: object = {}): Promise<ApiServer> {
        const api = new ApiServer();
        const urlOf = ({ url }: IncomingMessage) => new URL(url!, "http://api");
        const server = createServer((request, response) => {
            const [url, method] = [urlOf(request), request.method!];
            api.headers = request.headersDistinct;
            if (method !== "GET") api.changes.push(`${method} ${url.pathname}`);
            if (method === "DELETE") api.deletions.push(text(request));
            const answer = api.answer(url, method) ?? api.ofScene(url, method) ?? 404;
            const body = typeof answer === "number" ? { message: `status ${answer}` } : answer;
            response.writeHead(typeof answer === "number" ? answer : 200, {
                date: new Date(NOW).toUTCString(),
                "content-type": "application/json",
                ...(answer === 429 && { "retry-after": "0" }),
            });
            response.end(typeof body === "string" ? body : JSON.stringify(body));
        });
        new WebSocketServer({ server }).on("connection", (socket, request) =>
            api.onSocket(socket, urlOf(request)),
        );
        await once(server.listen(0, "127.0.0.1"), "listening");
        const cluster = {
            server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
            "insecure-skip-tls-verify": true,
        };
        const config = {
            clusters: [{ name: "test", cluster }],
            users: [{ name: "test", user: { token: "token", ...user } }],
            contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
            "current-context": "test",
        };
        writeFileSync(api.kubeconfig, JSON.stringify(config));
        onTestFinished(() => {
            server.close();
            rmSync(path.dirname(api.kubeconfig), { recursive: true });
        });
        return api;
    }

    /** Runs the command in this process. The words of `line` have no spaces. */
    public async quorum(line: string, input = "") {
        const written = { stdout: "", stderr: "" };
        const into = (name: keyof typeof written) =>
            new Writable({
                write: (chunk: Buffer, _, done) => done(void (written[name] += chunk.toString())),
            });
        const streams = {
            stdin: Readable.from([input]),
            stdout: into("stdout"),
            stderr: into("stderr"),
        };
        const print = (text: string) => void streams.stdout.write(`${text}\n`);
        const args = line.split(" ");
        vi.stubEnv("KUBECONFIG", this.kubeconfig);
        onTestFinished(() => void vi.unstubAllEnvs());
        const exitCode = await run(args, { print, paint: plain, isInteractive: false }, streams);
        return { exitCode, ...written };
    }

    private ofScene({ pathname }: URL, method: string): Answer {
        if (method !== "GET") return {};
        const { snapshot } = this.scene;
        const [, kind = "", name] =
            /v1\/(?:namespaces\/[^/]+\/)?(\w+)(?:\/(.+))?/.exec(pathname) ?? [];
        const { record, reports, reached, backup, follower } = snapshot;
        if (name)
            return [record, reports, reached, backup, follower].find(
                (each) => each?.metadata.name === name,
            );
        if (kind === "secrets" && !snapshot.secrets) return 403;
        const items = {
            secrets: snapshot.secrets?.map((metadata) => ({ metadata })),
            pods: snapshot.pods,
            statefulsets: snapshot.statefulSets,
            persistentvolumeclaims: snapshot.claims,
            jobs: snapshot.jobs,
            services: snapshot.services.map((metadata) => ({ metadata })),
            configmaps: snapshot.configMaps.map((metadata) => ({ metadata })),
        }[kind];
        return { items: items ?? [] };
    }
}
