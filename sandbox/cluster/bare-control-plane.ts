// A control plane without nodes on loopback ports: etcd, an API server, and only those controllers that delete objects (garbage collector,
// namespaces). No pods run, so tests write the status of objects themselves.

import { execa, type ResultPromise } from "execa";
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import https from "node:https";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { TreeObject } from "../pulumi/property-tree.js";
import { binary, ensureTools } from "../tools.js";
import type { Datastore } from "./datastore.js";

const START_SECONDS = 60;

export interface ApiRequest {
    readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
    /** Includes the query. */
    readonly path: string;
    readonly body?: TreeObject;
    /** JSON by default. */
    readonly contentType?: string;
    /** The user to impersonate. Default: the administrator. */
    readonly user?: string;
}

export interface ControlPlane {
    /** The text of a kubeconfig with all rights. */
    readonly kubeconfig: string;
    /** Resolves to the API server's answer. Throws an error with the server's message if the request is refused. */
    readonly request: (request: ApiRequest) => Promise<TreeObject>;
    stop(): Promise<void>;
}

export type ApiServer = Omit<ControlPlane, "stop"> & AsyncDisposable;

export async function freePort(): Promise<number> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    await new Promise((resolve) => server.close(resolve));
    return port;
}

function kubeconfigFor(server: string, token: string): string {
    return JSON.stringify({
        apiVersion: "v1",
        kind: "Config",
        clusters: [{ name: "test", cluster: { server, "insecure-skip-tls-verify": true } }],
        users: [{ name: "test", user: { token } }],
        contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
        "current-context": "test",
    });
}

async function send(server: string, token: string, request: ApiRequest): Promise<TreeObject> {
    const { method, path, body, contentType = "application/json", user } = request;
    const headers = {
        authorization: `Bearer ${token}`,
        "content-type": contentType,
        ...(user !== undefined && { "impersonate-user": user }),
    };
    const { status, text } = await new Promise<{ status: number; text: string }>(
        (resolve, reject) => {
            // The server creates its certificate at its start, and no other program listens on this port.
            const options = { method, headers, rejectUnauthorized: false };
            const sent = https.request(new URL(path, server), options, (response) => {
                let text = "";
                response.setEncoding("utf8");
                response.on("data", (chunk: string) => (text += chunk));
                response.on("error", reject);
                response.on("end", () => resolve({ status: response.statusCode!, text }));
            });
            sent.on("error", reject);
            sent.end(body && JSON.stringify(body));
        },
    );
    const answer = JSON.parse(text) as TreeObject;
    if (status >= 300) throw new Error(answer["message"] as string);
    return answer;
}

async function untilReady(request: ControlPlane["request"], process: ResultPromise): Promise<void> {
    let ended: unknown;
    process.catch((error: unknown) => (ended = error));
    const end = Date.now() + START_SECONDS * 1000;
    for (;;) {
        try {
            await request({ method: "GET", path: "/api/v1/namespaces/default" });
            return;
        } catch (error) {
            if (ended !== undefined || Date.now() > end) throw ended ?? error;
            await sleep(200);
        }
    }
}

/** Processes with a folder for their files and logs. Disposing ends them, and deletes the folder. */
class Processes implements AsyncDisposable {
    public readonly folder = mkdtempSync(join(tmpdir(), "quorum-control-plane-"));
    private readonly running: ResultPromise[] = [];
    private isStopped = false;

    /** Writes a file, and returns its path. */
    public file(name: string, text: string): string {
        writeFileSync(join(this.folder, name), text);
        return join(this.folder, name);
    }

    public run(file: string, args: readonly string[]): ResultPromise {
        const log = { file: this.logOf(file) };
        const process = execa(file, args, { stdout: log, stderr: log });
        process.catch(() => undefined);
        this.running.push(process);
        return process;
    }

    public logOf(file: string): string {
        return join(this.folder, `${basename(file)}.log`);
    }

    public async keepRunning(file: string, args: readonly string[]): Promise<void> {
        while (!this.isStopped) {
            await this.run(file, args).catch(() => undefined);
            await sleep(1000, undefined, { ref: false });
        }
    }

    public async [Symbol.asyncDispose](): Promise<void> {
        this.isStopped = true;
        // In reverse order, so that no process waits for one that has already ended.
        for (const process of this.running.reverse()) {
            process.kill("SIGKILL");
            await process.catch(() => undefined);
        }
        rmSync(this.folder, { recursive: true, force: true });
    }
}

/** Starts an API server. `datastore` has its options without the prefix `etcd-`: `servers`, and the texts of the files. */
export async function startApiServer(
    datastore: Partial<Datastore> & Pick<Datastore, "servers">,
): Promise<ApiServer> {
    await using onFailure = new AsyncDisposableStack();
    const processes = onFailure.use(new Processes());
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const pem = privateKey.export({ type: "pkcs8", format: "pem" });
    const key = processes.file("service-account.key", pem);
    const [token, port] = [randomBytes(16).toString("hex"), await freePort()];
    const program = binary("kubernetes", "kube-apiserver");
    const process = processes.run(program, [
        ...Object.entries(datastore).map(
            ([name, text]) =>
                `--etcd-${name}=${name === "servers" ? text : processes.file(name, text)}`,
        ),
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        `--secure-port=${port}`,
        `--cert-dir=${join(processes.folder, "certificates")}`,
        `--token-auth-file=${processes.file("tokens.csv", `${token},test,test,system:masters\n`)}`,
        "--authorization-mode=RBAC",
        "--service-account-issuer=https://kubernetes.default.svc",
        `--service-account-key-file=${key}`,
        `--service-account-signing-key-file=${key}`,
        "--service-cluster-ip-range=10.96.0.0/16",
        // No controller creates the service accounts that this plugin assigns to pods.
        "--disable-admission-plugins=ServiceAccount",
    ]);
    const server = `https://127.0.0.1:${port}`;
    const request = (asked: ApiRequest) => send(server, token, asked);
    await untilReady(request, process).catch((error: unknown) => {
        const log = readFileSync(processes.logOf(program), "utf8").split("\n").slice(-20);
        throw new Error(`The API server did not start: ${log.join("\n")}`, { cause: error });
    });
    const started = onFailure.move();
    const kubeconfig = kubeconfigFor(server, token);
    return { kubeconfig, request, [Symbol.asyncDispose]: () => started.disposeAsync() };
}

export async function startControlPlane(): Promise<ControlPlane> {
    await ensureTools(["etcd", "kubernetes"], (line) => console.log(line));
    await using onFailure = new AsyncDisposableStack();
    const processes = onFailure.use(new Processes());
    const servers = `http://127.0.0.1:${await freePort()}`;
    const peer = `http://127.0.0.1:${await freePort()}`;
    void processes.run(binary("etcd"), [
        `--data-dir=${join(processes.folder, "etcd")}`,
        `--listen-client-urls=${servers}`,
        `--advertise-client-urls=${servers}`,
        `--listen-peer-urls=${peer}`,
        `--initial-advertise-peer-urls=${peer}`,
        `--initial-cluster=default=${peer}`,
        "--unsafe-no-fsync",
    ]);
    const { kubeconfig, request } = onFailure.use(await startApiServer({ servers }));
    // It was seen to end on a busy machine. Without it, every deletion would wait until its time limit.
    void processes.keepRunning(binary("kubernetes", "kube-controller-manager"), [
        `--kubeconfig=${processes.file("kubeconfig", kubeconfig)}`,
        "--controllers=garbage-collector-controller,namespace-controller",
        "--leader-elect=false",
        "--secure-port=0",
    ]);
    const started = onFailure.move();
    return { kubeconfig, request, stop: () => started.disposeAsync() };
}
