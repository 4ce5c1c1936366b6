// A control plane without nodes on loopback ports: etcd, an API server, and only those controllers that delete objects (garbage collector,
// namespaces). No pods run, so tests write the status of objects themselves.

import { execa, type ResultPromise } from "execa";
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import https from "node:https";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { TreeObject } from "../pulumi/property-tree.js";
import { binary, ensureTools } from "../tools.js";

const START_SECONDS = 60;

export interface ApiRequest {
    readonly method: "GET" | "POST" | "PATCH" | "DELETE";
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
    request(request: ApiRequest): Promise<TreeObject>;
    stop(): Promise<void>;
}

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

export async function startControlPlane(): Promise<ControlPlane> {
    await ensureTools(["etcd", "kubernetes"], (line) => console.log(line));
    const folder = mkdtempSync(join(tmpdir(), "quorum-control-plane-"));
    const running: ResultPromise[] = [];
    const run = (file: string, args: readonly string[]): ResultPromise => {
        const log = join(folder, `${String(running.length)}.log`);
        const process = execa(file, args, { stdout: { file: log }, stderr: { file: log } });
        running.push(process);
        return process;
    };
    let isStopped = false;
    const keepRunning = async (file: string, args: readonly string[]): Promise<void> => {
        while (!isStopped) {
            await run(file, args).catch(() => undefined);
            await sleep(1000, undefined, { ref: false });
        }
    };
    const stop = async (): Promise<void> => {
        isStopped = true;
        // In reverse order, so that no process waits for one that has already ended.
        for (const process of running.reverse()) {
            process.kill("SIGKILL");
            await process.catch(() => undefined);
        }
        rmSync(folder, { recursive: true, force: true });
    };
    try {
        const [etcdPort, peerPort, apiPort] = [
            await freePort(),
            await freePort(),
            await freePort(),
        ];
        const etcd = `http://127.0.0.1:${etcdPort}`;
        const peer = `http://127.0.0.1:${peerPort}`;
        const store = run(binary("etcd"), [
            `--data-dir=${join(folder, "etcd")}`,
            `--listen-client-urls=${etcd}`,
            `--advertise-client-urls=${etcd}`,
            `--listen-peer-urls=${peer}`,
            `--initial-advertise-peer-urls=${peer}`,
            `--initial-cluster=default=${peer}`,
            "--unsafe-no-fsync",
        ]);
        store.catch(() => undefined);
        const key = join(folder, "service-account.key");
        const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
        writeFileSync(key, privateKey.export({ type: "pkcs8", format: "pem" }));
        const token = randomBytes(16).toString("hex");
        writeFileSync(join(folder, "tokens.csv"), `${token},test,test,system:masters\n`);
        const server = `https://127.0.0.1:${apiPort}`;
        const apiServer = run(binary("kubernetes", "kube-apiserver"), [
            `--etcd-servers=${etcd}`,
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            `--secure-port=${apiPort}`,
            `--cert-dir=${join(folder, "certificates")}`,
            `--token-auth-file=${join(folder, "tokens.csv")}`,
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            `--service-account-key-file=${key}`,
            `--service-account-signing-key-file=${key}`,
            "--service-cluster-ip-range=10.96.0.0/16",
            // No controller creates the service accounts that this plugin assigns to pods.
            "--disable-admission-plugins=ServiceAccount",
        ]);
        const kubeconfig = kubeconfigFor(server, token);
        const request = (asked: ApiRequest) => send(server, token, asked);
        await untilReady(request, apiServer).catch((error: unknown) => {
            const log = readFileSync(join(folder, "1.log"), "utf8").split("\n").slice(-20);
            throw new Error(`The API server did not start: ${log.join("\n")}`, { cause: error });
        });
        const file = join(folder, "kubeconfig");
        writeFileSync(file, kubeconfig);
        // It was seen to end on a busy machine. Without it, every deletion would wait until its time limit.
        void keepRunning(binary("kubernetes", "kube-controller-manager"), [
            `--kubeconfig=${file}`,
            "--controllers=garbage-collector-controller,namespace-controller",
            "--leader-elect=false",
            "--secure-port=0",
        ]);
        return { kubeconfig, request, stop };
    } catch (error) {
        await stop();
        throw error;
    }
}
