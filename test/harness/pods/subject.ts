// What the tests on real pods must know about an engine. subjects.ts has the engines.
import type { Namespace } from "./kubernetes.js";
import type { Config } from "./stack.js";
import type { EngineClient } from "./workload.js";

/** One engine in one mode of replication. */
export interface Subject {
    readonly title: string;
    /** Whether the database is a simulator. Its record then shows no gaps. Default: false. */
    readonly simulator?: boolean;
    /** Why this machine cannot build its image. Its tests are skipped then. */
    readonly lack?: string | undefined;
    /** Name of the cluster and of its namespace. */
    readonly cluster: string;
    /** Name of the engine, and of its images in the sandbox. */
    readonly engine: string;
    /** The members' image. */
    readonly image: string;
    /** The image of the upgrade, and the configuration that selects it. Default: the same image under another name. */
    readonly upgrade?: { readonly image: string; readonly config: Config };
    /** Name of the database's container. */
    readonly container: string;
    /** Whether the server is the first process of that container. Default: false. */
    readonly isFirstProcess?: boolean;
    /** Configuration in addition to the one that all engines share. */
    readonly config: Config;
    readonly client: (appPassword: string) => EngineClient;
    /** Whether another member takes over by itself when the primary is lost. */
    readonly failsOver: boolean;
    /** Numbers of members when the cluster grows from three, and when it grows again after it has shrunk. */
    readonly scale: { readonly out: number; readonly again: number };
    /** Name of the current leader. Left out for engines without a leader, where all members accept writes. */
    readonly leader?: (namespace: Namespace) => Promise<string>;
}
