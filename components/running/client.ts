// The program's own connection to Kubernetes, beside Pulumi's provider. It only reads, except in rerun.ts and stuck-pod.ts. The command
// `quorum` reads its kubeconfig here, too, so this file does not import Pulumi.

import type { KubeConfig, PromiseHttpLibrary } from "@kubernetes/client-node";
import type { spawn } from "child_process";
import { existsSync, readFileSync } from "fs";
import { Agent, type RequestOptions } from "https";
import { homedir } from "os";
import * as path from "path";
import { PassThrough } from "stream";
import { createSecureContext } from "tls";
import { parse, YAMLError } from "yaml";
import { addToOptions, impersonationOf } from "./impersonation";
import { send } from "./transport";

/** Settings of a connection, as Pulumi's provider takes them. */
export interface ClientSettings {
    /** Path or content of a kubeconfig. Default: the files in `files`. */
    readonly kubeconfig?: string | undefined;
    /** Context in the kubeconfig. Default: its current context. */
    readonly context?: string | undefined;
    /** Cluster in the kubeconfig. Default: that of the context. */
    readonly cluster?: string | undefined;
    /** A list of files, as in `KUBECONFIG`. Default: `KUBECONFIG`, otherwise ~/.kube/config. */
    readonly files?: string | undefined;
}

/**
 * A kubeconfig after its login. `makeApiClient` gives the client's methods, and `send` sends any other request.
 *
 * @internal
 */
export type LoggedIn = KubeConfig & PromiseHttpLibrary;

const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount/token";

/** The kubeconfigs to read, each as a path or as content. In a list of files, missing files are ignored, as in kubectl. */
export const sourcesOf = ({
    kubeconfig,
    files = process.env["KUBECONFIG"],
}: ClientSettings): string[] =>
    kubeconfig
        ? [kubeconfig.replace(/^~(?=\/)/, homedir())]
        : (files || path.join(homedir(), ".kube", "config"))
              .split(path.delimiter)
              .filter(existsSync);

/**
 * The content of one of {@link sourcesOf}. Like kubectl, it knows YAML's merge key `<<`, and accepts an empty file.
 *
 * @throws Error if it is not YAML.
 */
export function contentOf(source: string): unknown {
    const text = existsSync(source) ? readFileSync(source, "utf8") : source;
    try {
        return parse(text, { merge: true, logLevel: "error" }) ?? {};
    } catch (error) {
        const line = error instanceof YAMLError ? error.linePos?.[0].line : undefined;
        // The parser's error is no cause, because it can quote a password.
        throw new Error(
            `the kubeconfig is not valid YAML${line ? ` in line ${line}` : ""}: correct it, and put passwords in quotes`,
        );
    }
}

/** Whether there is any kubeconfig. Without one, the client is not loaded, which would take a second. */
export const hasKubeconfig = (settings: ClientSettings): boolean =>
    sourcesOf(settings).length > 0 || existsSync(SERVICE_ACCOUNT);

/**
 * Reads the kubeconfig as kubectl does.
 *
 * @throws Error if the kubeconfig cannot be read or does not have the context.
 * @internal
 */
export async function readKubeconfig(settings: ClientSettings): Promise<KubeConfig> {
    const { KubeConfig } = await import("@kubernetes/client-node");
    const config = new KubeConfig();
    // Like kubectl, ignores incomplete entries that are not needed, for example a context that only has a namespace.
    const options = { onInvalidEntry: "filter" } as const;
    const files = sourcesOf(settings).map((source) => ({ source, content: contentOf(source) }));
    const parts = files.map(({ source, content }) => {
        const part = new KubeConfig();
        // The client knows kubectl's key `tokenFile` only by another name.
        part.loadFromString(
            JSON.stringify(content).replaceAll('"tokenFile":', '"token-file":'),
            options,
        );
        if (existsSync(source)) part.makePathsAbsolute(path.dirname(source));
        return part;
    });
    if (parts.length === 0) {
        config.loadFromCluster();
    } else {
        // Merged as in kubectl: if several files have the same name, the first file counts. The client's own merging would take
        // the last context, and refuse a name that occurs twice.
        config.loadFromOptions({
            clusters: parts.flatMap(({ clusters }) => clusters),
            users: parts.flatMap(({ users }) => users),
            contexts: parts.flatMap(({ contexts }) => contexts),
            currentContext: parts.map(({ currentContext }) => currentContext).find(Boolean),
        });
    }
    if (settings.context) {
        config.setCurrentContext(settings.context);
    }
    if (settings.cluster) {
        config.contexts = config.contexts.map((each) => ({ ...each, cluster: settings.cluster! }));
    }
    if (config.getCurrentCluster() === null) {
        const name = config.getCurrentContext();
        throw new Error(`the kubeconfig has no ${name ? `context "${name}"` : "current context"}`);
    }
    tellPlugin(config);
    showPrompts(config);
    const contents = files.map(({ content }) => content);
    addToOptions(config, impersonationOf(config, contents));
    return config;
}

/**
 * Connects to Kubernetes and logs in. All requests of the connection use this login, as in kubectl; by itself, the client would
 * run a login program for each request.
 *
 * @throws Error if the kubeconfig cannot be read or does not have the context, or if the login fails.
 * @internal The client's types would add 950 files to the type-check of every program that uses the package.
 */
export async function connect(settings: ClientSettings): Promise<LoggedIn> {
    const { createConfiguration, ServerConfiguration, wrapHttpLibrary } =
        await import("@kubernetes/client-node");
    const config = await readKubeconfig(settings);
    const login: RequestOptions = {};
    await config.applyToHTTPSOptions(login);
    const { agent } = login;
    // Otherwise Node.js reads the certificates again for each request.
    if (agent instanceof Agent) agent.options.secureContext = createSecureContext(agent.options);
    const transport: PromiseHttpLibrary = { send: (request) => send(login, request) };
    const configuration = createConfiguration({
        baseServer: new ServerConfiguration(config.getCurrentCluster()!.server, {}),
        httpApi: wrapHttpLibrary(transport),
    });
    config.makeApiClient = (Api) => new Api(configuration);
    return Object.assign(config, transport);
}

/**
 * Makes the next login get new credentials. By itself the client keeps its first client certificate for ever, and a token without a time
 * of expiry too.
 *
 * @internal
 */
export function forgetLogin(config: KubeConfig): void {
    const { agentCache, authenticators } = config as unknown as Internals;
    agentCache.clear();
    for (const { tokenCache = {} } of authenticators) {
        for (const [user, credential] of Object.entries(tokenCache)) {
            if (!credential?.status.expirationTimestamp) tokenCache[user] = null;
        }
    }
}

/** Private fields of the client's KubeConfig. test/unit/running/client.test.ts fails if they change. */
interface Internals {
    readonly agentCache: Map<string, Agent>;
    readonly authenticators: readonly {
        readonly tokenCache?: Record<string, { status: { expirationTimestamp?: string } } | null>;
        execFn?: typeof spawn;
    }[];
}

/** A login program that ends within so many milliseconds has asked nothing. If it has failed, the error has its messages. */
const PROMPT_DELAY = 2000;

/**
 * Shows what a waiting login program prints, for example the address and the code of a login in the browser. The client keeps that to
 * itself (kubernetes-client/javascript#2044). The program gets no input, so a question there fails and does not wait for ever.
 */
function showPrompts(config: KubeConfig): void {
    for (const authenticator of (config as unknown as Internals).authenticators) {
        const { execFn } = authenticator;
        if (!execFn) continue;
        authenticator.execFn = ((...args: Parameters<typeof spawn>) => {
            const child = execFn(...args);
            const said = child.stderr!.pipe(new PassThrough());
            const show = () => said.on("data", (text: Buffer) => process.stderr.write(text));
            const timer = setTimeout(show, PROMPT_DELAY);
            child.stdin!.end();
            return child.on("close", () => clearTimeout(timer));
        }) as typeof spawn;
    }
}

/**
 * Sets `KUBERNETES_EXEC_INFO` for a credential plugin (`exec` in a kubeconfig). Kubernetes promises it to plugins, but this
 * client does not set it.
 * https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins
 */
function tellPlugin(config: KubeConfig): void {
    const exec = config.getCurrentUser()?.exec as ExecPlugin | undefined;
    const cluster = config.getCurrentCluster();
    if (exec === undefined || cluster === null) {
        return;
    }
    const about = {
        server: cluster.server,
        "certificate-authority-data": cluster.caData,
        "insecure-skip-tls-verify": cluster.skipTLSVerify,
        "tls-server-name": cluster.tlsServerName,
        "proxy-url": cluster.proxyUrl,
    };
    const info = {
        apiVersion: exec.apiVersion,
        kind: "ExecCredential",
        spec: { interactive: false, ...(exec.provideClusterInfo === true && { cluster: about }) },
    };
    exec.env = [...(exec.env ?? []), { name: "KUBERNETES_EXEC_INFO", value: JSON.stringify(info) }];
}

interface ExecPlugin {
    readonly apiVersion: string;
    readonly provideClusterInfo?: boolean;
    env?: readonly { readonly name: string; readonly value: string }[] | null;
}

/** The answer to a request; `undefined` if the login has no right to it, or if the object does not exist. */
export async function unlessRefused<T>(answer: Promise<T>): Promise<T | undefined> {
    try {
        return await answer;
    } catch (error) {
        if ([403, 404].includes((error as { code?: number }).code ?? 0)) {
            return undefined;
        }
        throw error;
    }
}

/** A short reason for an error of the client, whose message contains the whole answer with all headers. */
export function reasonOf(error: unknown): string {
    const { name, message } = error as Error;
    const text = message.split("\n").slice(0, 2).join(" ").trim();
    // The client throws an Error without a message if a login program fails and prints nothing.
    return text || (name === "Error" ? "the login failed without a message" : name);
}
