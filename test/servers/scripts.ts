// Runs the scripts of a cluster's jobs and members in the engine's image, with the mounts and the environment of their pods.
import { readdirSync, readFileSync } from "node:fs";
import { PATHS } from "../../components/pod/paths.js";
import { type ContainerPlan } from "../../components/engines/engine.js";
import { objectNames } from "../../components/plan/names.js";
import { recipeFor } from "../../sandbox/images/index.js";
import { tools } from "../../sandbox/images/tools.js";
import { given } from "../unit/given.js";
import type { Container, Ending } from "./container.js";
import type { LocalCluster } from "./pods.js";

const TOOLS = "/quorum/tools";

export class Scripts {
    public readonly facts;
    private readonly mounts: Record<string, string>;
    private tools: Promise<string> | undefined;

    public constructor(private readonly cluster: LocalCluster) {
        const { bench, engine, spec } = cluster;
        this.facts = given(engine).facts(spec);
        const passwords = engine.credentials.map(({ key }): [string, string] => [
            key,
            cluster.password(key.replace("-password", "")),
        ]);
        const kine = readdirSync(engine.kine!.scripts).map((name): [string, string] => [
            name,
            readFileSync(`${engine.kine!.scripts}/${name}`, "utf8"),
        ]);
        this.mounts = {
            ...cluster.files,
            [PATHS.certificates]: cluster.certificates,
            "/quorum/credentials": bench.newFolder(Object.fromEntries(passwords)),
            "/quorum/kine": bench.newFolder(Object.fromEntries(kine)),
            "/quorum/kine-password": bench.newFolder({ password: "of-kine-Aa1" }),
            "/run/secrets/kubernetes.io/serviceaccount": bench.newFolder({
                token: "token-of-the-pod",
                "ca.crt": bench.authorityText,
            }),
        };
        const { name } = this.facts.first;
        bench.api.put(`${spec.namespace}/endpointslices/${objectNames(spec).record}`, {
            metadata: {
                resourceVersion: "1",
                annotations: { "quorum.dev/cluster-id": "1", "quorum.dev/primary": name },
            },
        });
    }

    /** Starts the command of a container's plan. */
    public async start(
        { command, env }: Pick<ContainerPlan, "command" | "env">,
        mounts: Readonly<Record<string, string>> = {},
    ): Promise<Container> {
        const { bench, engine } = this.cluster;
        return bench.start({
            image: recipeFor(engine.name)!,
            command,
            mounts: { ...this.mounts, [TOOLS]: await (this.tools ??= this.layTools()), ...mounts },
            env: {
                ...engine.client(this.facts).env,
                KUBERNETES_SERVICE_HOST: "127.0.0.1",
                KUBERNETES_SERVICE_PORT: `${await bench.apiPort}`,
                QUORUM_RESOLV_CONF: "/dev/null",
                TIMEOUT: "30",
                ...env,
            },
        });
    }

    public async run(...args: Parameters<Scripts["start"]>): Promise<Ending> {
        return (await this.start(...args)).ended;
    }

    /** The check before members are restarted. */
    public upgradeCheck(env: Readonly<Record<string, string>> = {}): Promise<Ending> {
        const plan = this.cluster.engine.upgradeCheck!(this.facts);
        return this.run({ ...plan, env: { ...plan.env, FIRST: this.facts.first.name, ...env } });
    }

    /** The job that creates Kine's database. */
    public kineJob(): Promise<Ending> {
        const env = { KINE_DATABASE: "kine", KINE_USER: "kine" };
        return this.run({ command: ["bash", "/quorum/kine/database.sh"], env });
    }

    /** Resolves to a folder with curl and openssl, as the first container of each pod fills it. */
    private async layTools(): Promise<string> {
        const { bench, files } = this.cluster;
        const folder = bench.newFolder();
        const command = ["sh", `${PATHS.scripts}/lay-tools.sh`];
        const mounts = { ...files, [TOOLS]: folder };
        const { exitCode, output } = await (
            await bench.start({ image: tools, command, mounts })
        ).ended;
        if (exitCode !== 0) throw new Error(output);
        return folder;
    }
}
