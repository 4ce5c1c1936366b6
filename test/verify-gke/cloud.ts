// The cloud in which `make verify-gke` creates its resources: Google's (google.ts), or the sandbox's stand-in for it (stand-in.ts). The
// command works in the same way on both.
import type { Subject } from "../harness/pods/subject.js";
import type { List } from "../verify/list.js";
import type { Remedy } from "../verify/verification.js";
import type { Workspace } from "../verify/workspace.js";

/** Name of the database. The names of all created resources contain it. */
export const NAME = "quorum-verify";
export const STACK = "test-verify-gke";

export const LIST: List = { title: "Promises", file: "verify-gke/promises.list.ts" };

/** The engines whose tests have run with the vendors' images or the sandbox's own. */
export const ENGINES = ["postgresql", "mysql"] as const;
export type CloudEngine = (typeof ENGINES)[number];

/** A cloud. Each project has a directory of its own. */
export interface GoogleCloud extends Workspace {
    /** Name of the cloud in the output. */
    readonly title: string;
    readonly project: string;
    /** An image with Node.js and a shell, for the client. */
    readonly nodeImage: string;
    /** Machine type of the members' nodes, unless the user names another one. */
    readonly defaultMachine: string;
    /** What is missing for a run, with the commands that provide it. */
    missing(): Promise<Remedy[]>;
    /** Three zones of a region. */
    zonesOf(region: string): Promise<readonly string[]>;
    /** The settings of an engine for the tests: its images, and the resources of a member. */
    subjectOf(engine: CloudEngine): Subject;
    /** Starts what is needed before a stack can be created, and reports it. */
    start(engine: CloudEngine, report: (line: string) => void): Promise<void>;
    /** All remaining resources with {@link NAME} in their names, whether a stack knows them or not. */
    leftovers(): Promise<Remedy[]>;
}
