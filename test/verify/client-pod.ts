// The tests' client in a pod, used through short calls of `kubectl exec`. The client keeps its results in files of the pod, so a call
// can be repeated if its connection breaks.
import { build } from "esbuild";
import path from "node:path";
import { RESTRICTED, podSecurity } from "../../components/objects/pod.js";
import { engineOf } from "../../components/engines/index.js";
import type { EngineName } from "../../components/specification/spec.js";
import type { Subject } from "../harness/pods/subject.js";
import type { Kubectl, Namespace } from "../harness/pods/kubernetes.js";
import { authorityOf } from "../harness/pods/mongodb-client.js";
import {
    RESUME_SECONDS,
    sleep,
    type CountingClient,
    type Hosts,
    type Report,
    type Writer,
} from "../harness/pods/workload.js";
import type { Answer, ClientSettings, Question } from "./client/main.js";

export const CLIENT_NAMESPACE = "quorum-verify-client";
const POD = "client";
/** The folder of the client's files in the pod. */
const FOLDER = "/client";

/** User id of the client's processes. Any id would work. */
export const USER = 1000;

/** Time between two attempts of a call, in milliseconds. */
const PAUSE = 1000;
/** Time after which a failing call is given up, in milliseconds. GKE's API server can be down for minutes during a change. */
const PATIENCE = 5 * 60_000;

/** Each workload has its own range of ids, larger than it can use. */
const IDS_EACH = 10_000_000;

export const NAMESPACE = {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: CLIENT_NAMESPACE, labels: { "app.kubernetes.io/part-of": "quorum" } },
};

const MANIFEST = (image: string) => ({
    apiVersion: "v1",
    kind: "List",
    items: [
        NAMESPACE,
        {
            apiVersion: "v1",
            kind: "Pod",
            metadata: { name: POD, namespace: CLIENT_NAMESPACE },
            spec: {
                terminationGracePeriodSeconds: 0,
                automountServiceAccountToken: false,
                // Some Kubernetes clusters accept only restricted pods.
                securityContext: podSecurity(USER),
                containers: [
                    {
                        name: POD,
                        image,
                        command: ["sleep", "infinity"],
                        workingDir: FOLDER,
                        securityContext: RESTRICTED,
                        resources: { requests: { cpu: "100m", memory: "256Mi" } },
                        volumeMounts: [{ name: "files", mountPath: FOLDER }],
                    },
                ],
                volumes: [{ name: "files", emptyDir: {} }],
            },
        },
    ],
});

/** Starts a client for the database of a subject, in a pod of the same cluster. */
export async function clientBeside(
    kubectl: Kubectl,
    namespace: Namespace,
    image: string,
    { engine, simulator, leader, cluster }: Subject,
    password: string,
): Promise<ClientPod> {
    const { protocol, services } = engineOf(engine as EngineName);
    const names = [cluster, ...(leader ? [`${cluster}-read`] : [])];
    return ClientPod.open(kubectl, image, {
        protocol: simulator && protocol.name === "postgresql" ? "simulator" : protocol.name,
        port: services[0]!.ports[0]!.port,
        cluster,
        services: await Promise.all(names.map((name) => namespace.serviceIp(name))),
        password,
        ...(protocol.name === "mongodb" && { authority: await authorityOf(namespace, cluster) }),
    });
}

/** A client for a database, in a pod of the same cluster. */
export class ClientPod implements CountingClient {
    private static workloads = 0;

    private constructor(private readonly kubectl: Kubectl) {}

    /** Creates the pod if it does not exist, and copies the client to it. */
    public static async open(
        kubectl: Kubectl,
        image: string,
        settings: ClientSettings,
    ): Promise<ClientPod> {
        const pod = new ClientPod(kubectl);
        await pod.patiently(() => kubectl(["apply", "-f", "-"], JSON.stringify(MANIFEST(image))));
        await pod.patiently(() =>
            kubectl([
                ...["-n", CLIENT_NAMESPACE, "wait", `pod/${POD}`],
                ...["--for=condition=Ready", "--timeout=300s"],
            ]),
        );
        await pod.put("client.mjs", await bundle());
        await pod.put("settings.json", JSON.stringify(settings));
        return pod;
    }

    public async prepare(host: string): Promise<void> {
        await this.ask({ ask: "prepare", host });
    }

    public async ids(host: string): Promise<number[]> {
        return (await this.ask({ ask: "ids", host })) as number[];
    }

    /** Writes one row. This call is not repeated after a broken connection, because the row may already be there. */
    public async write(host: string, id: number): Promise<void> {
        valueOf(
            await this.shell(`node client.mjs '${JSON.stringify({ ask: "write", host, id })}'`),
        );
    }

    public async start(hosts: Hosts, resumeSeconds = RESUME_SECONDS): Promise<Writer> {
        const number = ++ClientPod.workloads;
        const name = `load-${number}-${Date.now()}`;
        const question: Question = {
            ask: "load",
            name,
            hosts,
            firstId: number * IDS_EACH,
            resumeSeconds,
        };
        const began = waitFor(`${name}.began`);
        // The call that creates the folder starts the workload. A repeated call finds the workload running.
        await this.patiently(() =>
            this.shell(
                `if mkdir ${name} 2>/dev/null; then ` +
                    `nohup node client.mjs '${JSON.stringify(question)}' </dev/null >${name}.log 2>&1 & fi; ${began}`,
            ),
        );
        let laps = 0;
        const request = async (kind: "lap" | "stop") => {
            const file = `${name}/${++laps}`;
            const command = `touch ${file}.${kind}; ${waitFor(`${file}.json`)}; cat ${file}.json`;
            return valueOf(await this.patiently(() => this.shell(command))) as Report;
        };
        return { lap: () => request("lap"), stop: () => request("stop") };
    }

    private async ask(question: Question): Promise<unknown> {
        const command = `node client.mjs '${JSON.stringify(question)}'`;
        return valueOf(await this.patiently(() => this.shell(command)));
    }

    /** Writes a file in the pod, completely or not at all. */
    private async put(name: string, text: string): Promise<void> {
        const command = `cat >${name}.part && test $(wc -c <${name}.part) = ${Buffer.byteLength(text)} && mv ${name}.part ${name}`;
        await this.patiently(() => this.shell(command, text));
    }

    private shell(command: string, input?: string): Promise<string> {
        const exec = [
            "-n",
            CLIENT_NAMESPACE,
            "exec",
            ...(input === undefined ? [] : ["-i"]),
            POD,
            "--",
        ];
        return this.kubectl([...exec, "sh", "-c", command], input);
    }

    private async patiently<T>(call: () => Promise<T>): Promise<T> {
        const deadline = Date.now() + PATIENCE;
        for (;;) {
            try {
                return await call();
            } catch (error) {
                if (Date.now() > deadline) throw error;
                await sleep(PAUSE);
            }
        }
    }
}

/** Shell command that waits up to 30 s for a file. The caller repeats it, so that no call lasts longer than a connection may. */
const waitFor = (file: string): string =>
    `i=0; until [ -e ${file} ]; do i=$((i+1)); [ $i -lt 300 ] || exit 1; sleep 0.1; done`;

function valueOf(text: string): unknown {
    const answer = JSON.parse(text) as Answer;
    if ("refusal" in answer) throw new Error(answer.refusal);
    return answer.value;
}

let bundled: Promise<string> | undefined;

/** The client as one file. It is built once, and used again when a recreated cluster needs the client. */
const bundle = (): Promise<string> => (bundled ??= makeBundle());

async function makeBundle(): Promise<string> {
    const { outputFiles } = await build({
        entryPoints: [path.join(import.meta.dirname, "client/main.ts")],
        bundle: true,
        minify: true,
        write: false,
        platform: "node",
        format: "esm",
        target: "node26",
        // Optional parts of the PostgreSQL driver.
        external: ["pg-native"],
        // Libraries in CommonJS load Node.js' own modules by `require`.
        banner: {
            js: 'import { createRequire as requireOf } from "node:module"; const require = requireOf(import.meta.url);',
        },
        logLevel: "error",
    });
    return outputFiles[0]!.text;
}
