// The sandbox's stand-in for Google Cloud (sandbox/cloud): a directory of files, and a process that creates nodes and disks from them.
import { existsSync, readdirSync } from "node:fs";
import path from "node:path";
import { NODE_IMAGE } from "../../sandbox/images/node.js";
import { ensureSandbox, ON_CLOUD } from "../../sandbox/index.js";
import { cloudDirectory, stateDirectory } from "../../sandbox/places.js";
import type { Subject } from "../harness/pods/subject.js";
import { mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { sandboxPulumi } from "../verify/workspace.js";
import { NAME, STACK, type CloudEngine, type GoogleCloud } from "./cloud.js";

const SUBJECTS: Readonly<Record<CloudEngine, Subject>> = {
    postgresql: { ...postgresql, cluster: NAME, scale: { out: 5, again: 4 } },
    mysql: { ...mysqlGroup, cluster: NAME },
};

/** Paths of the files of all resources. */
function everything(): string[] {
    const projects = path.join(cloudDirectory(), "projects");
    return existsSync(projects)
        ? readdirSync(projects, { recursive: true, encoding: "utf8" })
              .filter((name) => name.endsWith(".json"))
              .sort()
        : [];
}

export function standIn(): GoogleCloud {
    // It is deleted with the sandbox, as its cloud is.
    const directory = stateDirectory("pulumi", "verify-gke");
    return {
        title: "the SANDBOX'S STAND-IN for Google Cloud; nothing here is Google's",
        project: "quorum-sandbox",
        directory,
        stack: STACK,
        nodeImage: NODE_IMAGE,
        defaultMachine: "e2-standard-2",
        missing: () => Promise.resolve([]),
        zonesOf: () => Promise.resolve(["sandbox-a", "sandbox-b", "sandbox-c"]),
        subjectOf: (engine) => SUBJECTS[engine],
        start: (engine, report) => ensureSandbox([engine, NODE_IMAGE], report, ON_CLOUD),
        runner: () => sandboxPulumi(directory, cloudDirectory()),
        leftovers: () =>
            Promise.resolve(everything().map((what) => ({ what, command: "make stop" }))),
    };
}
