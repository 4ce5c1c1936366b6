// The configuration files and scripts that pods mount, and the hashes that decide whether an update restarts a member.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";
import { readdirSync, readFileSync } from "fs";
import * as path from "path";
import type { PodSpec } from "../specification/spec";
import type { JobFacts } from "../plan/facts";
import { objectNames } from "../plan/names";
import type { Engine } from "../engines/engine";
import type { Cluster } from "./cluster";
import { planHash } from "./job";
import { podTemplate } from "./member";

/** The files of a cluster by name, and the hashes. */
export interface Files {
    readonly configuration: Record<string, string>;
    readonly scripts: Record<string, string>;
    /** Hash of the files that members' containers read, without scripts that only jobs or people use. Another value restarts members. */
    readonly checksum: string;
    /** Member -> hash of its pod. Another value restarts that member. */
    readonly pods: Readonly<Record<string, string>>;
    /**
     * Hash of one pod of each role. Another value restarts the members, and runs the check before that. It stays the same when members join
     * or leave, or when another member leads.
     */
    readonly roles: string;
}

/** An example of a member, for the hash of a role's pods. */
const ANY_MEMBER = { name: "member", zone: "zone", index: 0, id: 1 };

export function filesOf(engine: Engine, facts: JobFacts): Files {
    const configuration = { ...engine.configuration(facts) };
    const scripts = scriptsOf(engine, facts.spec);
    const ofRoles = (checksum: string) =>
        engine.roles.map(({ name: role }) =>
            podTemplate({ engine, facts, checksum, member: { ...ANY_MEMBER, role } }),
        );
    const read = [configuration, namedIn(JSON.stringify([ofRoles(""), configuration]), scripts)];
    const checksum = createHash("sha256").update(JSON.stringify(read)).digest("hex");
    const pods = Object.fromEntries(
        facts.members.map((member) => [
            member.name,
            planHash(podTemplate({ engine, facts, checksum, member })),
        ]),
    );
    return { configuration, scripts, checksum, pods, roles: planHash(ofRoles(checksum)) };
}

/** The scripts that a text names, and the scripts that those name; without their comments. */
function namedIn(text: string, scripts: Readonly<Record<string, string>>): Record<string, string> {
    const found = new Map<string, string>();
    const waiting = [text];
    for (const next of waiting) {
        for (const [name] of next.matchAll(/[\w-]+\.(sh|js|py)\b/g)) {
            const script = scripts[name];
            if (script === undefined || found.has(name)) continue;
            const code = script.replace(/^\s*(#|\/\/).*\n/gm, "");
            found.set(name, code);
            waiting.push(code);
        }
    }
    return Object.fromEntries([...found].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The scripts and programs of an engine by file name. A file of a later folder replaces one of the same name. */
export function scriptsOf(engine: Engine, spec: PodSpec): Record<string, string> {
    const scripts = engine.scripts(spec).flatMap((folder) =>
        // In the built package, a folder also has its module `index.js`, which is no script.
        Object.entries(textsIn(folder, /(?<!^index)\.(sh|js|py)$/)),
    );
    return { ...Object.fromEntries(scripts), ...engine.programs?.() };
}

/**
 * The files of a folder whose names match, sorted by name.
 *
 * Git for Windows ends each line with CRLF. Shells in pods do not accept that, and an update from another machine would restart the
 * members.
 */
export const textsIn = (folder: string, names: RegExp): Record<string, string> =>
    Object.fromEntries(
        readdirSync(folder)
            .filter((file) => names.test(file))
            .sort()
            .map((file) => [
                file,
                readFileSync(path.join(folder, file), "utf8").replaceAll("\r\n", "\n"),
            ]),
    );

/** Has {@link Files.checksum}. An old value shows that an update has left the ConfigMap out. */
export const FILES_ANNOTATION = "quorum.dev/files";

/** Registers the two ConfigMaps that every pod mounts. */
export function registerFiles({
    files,
    spec,
    named,
    metadata,
    options,
}: Cluster): pulumi.Resource[] {
    const names = objectNames(spec);
    return (["configuration", "scripts"] as const).map(
        (kind) =>
            new k8s.core.v1.ConfigMap(
                named(names[kind]),
                {
                    metadata: {
                        ...metadata(names[kind]),
                        annotations: { [FILES_ANNOTATION]: files.checksum },
                    },
                    data: files[kind],
                },
                options,
            ),
    );
}
