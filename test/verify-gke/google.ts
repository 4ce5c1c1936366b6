// Google Cloud itself, used through the user's own Pulumi, gcloud and kubectl. This has never been run: see docs/gke.md.
import { stateDirectory } from "../../sandbox/places.js";
import type { Subject } from "../harness/pods/subject.js";
import { mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { hear, missingPrograms, PULUMI, type Program } from "../verify/programs.js";
import type { Remedy } from "../verify/verification.js";
import { ownPulumi } from "../verify/workspace.js";
import { NAME, STACK, type CloudEngine, type GoogleCloud } from "./cloud.js";

const linesOf = (text: string | undefined): string[] => (text ?? "").split("\n").filter(Boolean);

const PROGRAMS: readonly Program[] = [
    PULUMI,
    ["gcloud", "version", "see https://cloud.google.com/sdk/docs/install"],
    ["kubectl", "help", "gcloud components install kubectl"],
    ["gke-gcloud-auth-plugin", "--version", "gcloud components install gke-gcloud-auth-plugin"],
];

/** The missing logins. gcloud and Pulumi have separate ones. */
async function missingLogins(): Promise<Remedy[]> {
    const [gcloud, pulumi] = await Promise.all([
        hear("gcloud", "auth", "print-access-token"),
        hear("gcloud", "auth", "application-default", "print-access-token"),
    ]);
    return [
        ...(gcloud === undefined
            ? [{ what: "gcloud is not logged in", command: "gcloud auth login" }]
            : []),
        ...(pulumi === undefined
            ? [
                  {
                      what: "Pulumi and other programs are not logged in to Google Cloud",
                      command: "gcloud auth application-default login",
                  },
              ]
            : []),
    ];
}

/** The services that must be enabled in a project, as docs/gke.md says. */
export const APIS = [
    ...["compute", "container", "secretmanager", "iam"],
    // The first is needed for the roles of the nodes' account, the second for the names of the members.
    ...["cloudresourcemanager", "dns"],
].map((api) => `${api}.googleapis.com`);

async function missingApis(project: string): Promise<Remedy[]> {
    const on = await hear(
        ...(["gcloud", "services", "list", "--enabled"] as const),
        ...[`--project=${project}`, "--format=value(config.name)"],
    );
    if (on === undefined) {
        const what = `there is no project ${project}, or you may not see its services`;
        return [{ what, command: "gcloud projects list" }];
    }
    const off = APIS.filter((api) => !linesOf(on).includes(api));
    const command = `gcloud services enable ${off.join(" ")} --project=${project}`;
    return off.length === 0
        ? []
        : [{ what: `these services are disabled: ${off.join(", ")}`, command }];
}

/**
 * The kinds of resources that may be left. Each has a title, a command group of gcloud, the fields for its name and place, and the option
 * for the place.
 */
const KINDS = [
    ["Kubernetes cluster", "container clusters", "name", "location", "--location"],
    ["disk", "compute disks", "name", "zone.basename()", "--zone"],
    ["address", "compute addresses", "name", "region.basename()", "--region"],
    ["router", "compute routers", "name", "region.basename()", "--region"],
    ["subnetwork", "compute networks subnets", "name", "region.basename()", "--region"],
    ["network", "compute networks", "name", undefined, undefined],
    ["secret", "secrets", "name", undefined, undefined],
    ["service account", "iam service-accounts", "email", undefined, undefined],
] as const;

async function leftOf(project: string, kind: (typeof KINDS)[number]): Promise<Remedy[]> {
    const [what, group, field, place, option] = kind;
    const list = [...group.split(" "), "list", `--project=${project}`, `--filter=${field}~${NAME}`];
    const fields = place === undefined ? field : `${field},${place}`;
    const listed = await hear("gcloud", ...list, `--format=csv[no-heading](${fields})`);
    if (listed === undefined) {
        const command = `gcloud ${list.join(" ")}`;
        return [{ what: `perhaps a ${what}: gcloud did not answer`, command }];
    }
    return linesOf(listed).map((line) => {
        const [id, where] = line.split(",");
        const at = option === undefined ? "" : ` ${option}=${where!}`;
        const command = `gcloud ${group} delete ${id!}${at} --project=${project}`;
        return { what: `${what} ${id!}`, command };
    });
}

/** The vendors' images of two consecutive patch releases.  */
const SUBJECTS: Readonly<Record<CloudEngine, Subject>> = {
    postgresql: {
        ...postgresql,
        cluster: NAME,
        image: "postgres:18.6-trixie",
        upgrade: {
            image: "postgres:18.7-trixie",
            config: { image: "postgres:18.7-trixie" },
        },
        config: { version: "18", resources: { cpu: "500m", memory: "2Gi" } },
        scale: { out: 5, again: 4 },
    },
    mysql: {
        ...mysqlGroup,
        cluster: NAME,
        image: "mysql:9.7.0",
        upgrade: { image: "mysql:9.7.4", config: { version: "9.7.4", image: "mysql:9.7.4" } },
        config: { version: "9.7.0", resources: { cpu: "500m", memory: "2Gi" } },
    },
};

export function google(project: string): GoogleCloud {
    const directory = stateDirectory("clusters", `verify-gke-${project}`);
    return {
        title: `Google Cloud, project ${project}`,
        project,
        directory,
        stack: STACK,
        nodeImage: "docker.io/library/node:26.15.1-bookworm-slim",
        defaultMachine: "e2-standard-2",
        missing: async () => {
            const programs = await missingPrograms(PROGRAMS);
            if (programs.some(({ what }) => what.startsWith("gcloud "))) return programs;
            const logins = await missingLogins();
            const apis = logins.length === 0 ? await missingApis(project) : [];
            return [...programs, ...logins, ...apis];
        },
        zonesOf: async (region) => {
            const listed = await hear(
                ...(["gcloud", "compute", "zones", "list", `--project=${project}`] as const),
                ...[`--filter=region:${region} AND status=UP`, "--format=value(name)"],
            );
            return linesOf(listed).sort().slice(0, 3);
        },
        subjectOf: (engine) => SUBJECTS[engine],
        start: () => Promise.resolve(),
        runner: () => ownPulumi(directory),
        leftovers: async () =>
            (await Promise.all(KINDS.map((kind) => leftOf(project, kind)))).flat(),
    };
}
