// The output `readme`: a page about one database, in Markdown. Pulumi Cloud shows a stack's output of this name as the stack's page.

import type { CostOutput } from "../rules/gke/cost-table";
import { objectNames } from "../plan/names";
import { userSecret } from "../plan/users";
import type { Cluster } from "./cluster";
import type { MemberOutput } from "./outputs";

/** What the page shows. None of it is a secret. */
export interface ReadmeParts {
    readonly members: readonly MemberOutput[];
    readonly endpoints: Readonly<Record<string, string>>;
    readonly commands: Readonly<Record<string, string>>;
    /** Where the add-on backup has its archive. */
    readonly archive?: string | undefined;
    readonly cost?: CostOutput | undefined;
}

const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
    [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");

export function readmeOf({ engine, spec }: Cluster, parts: ReadmeParts): string {
    const { members, endpoints, commands, archive, cost } = parts;
    const { size, maxSize } = spec.storage;
    const zones = [...new Set(members.map(({ zone }) => zone))].sort();
    const namesIn = (zone: string) =>
        members.filter((member) => member.zone === zone).map(({ name }) => name);
    const users = Object.entries(spec.users ?? {}).map(([name, { access, rights }]) => [
        name,
        [...Object.entries(access).map((entry) => entry.join(": ")), ...rights].join(", "),
        `\`${userSecret(spec, name)}\``,
    ]);
    return [
        `# ${spec.name}`,
        `${engine.title} with the image \`${spec.image}\`, in namespace \`${spec.namespace}\`. Each member has a disk of ${size}${maxSize === undefined ? "" : `, which grows up to ${maxSize}`}.`,
        "## Members",
        table(
            ["Zone", "Members"],
            zones.map((zone) => [spec.zones.length > 0 ? zone : "any", namesIn(zone).join(", ")]),
        ),
        "## Connect",
        table(
            ["Endpoint", "Address"],
            Object.entries(endpoints).map(([name, address]) => [name, `\`${address}\``]),
        ),
        `The database and its user are called \`${spec.database}\`. The Secret \`${objectNames(spec).binding}\` has the password.`,
        ...(users.length > 0 ? [table(["User", "Access", "Secret"], users)] : []),
        "## Commands",
        "The command `quorum` is part of Quorum's package, and needs only a kubeconfig. In a checkout it is `npm run quorum --`.",
        ["```sh", ...Object.values(commands), "```"].join("\n"),
        "## Backups",
        spec.backup && archive !== undefined
            ? `The archive is \`${archive}\`. Backups start on the schedule \`${spec.backup.schedule}\` (UTC), and are kept for ${spec.backup.keepDays} days.`
            : "**This database has no backups.** The add-on `backup` takes them.",
        "## Cost",
        cost
            ? cost.total
            : `Each member requests ${spec.resources.cpu} CPU and ${spec.resources.memory} of memory. Quorum has no prices for this Kubernetes cluster.`,
    ].join("\n\n");
}
