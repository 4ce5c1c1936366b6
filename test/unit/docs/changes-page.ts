// The text of docs/configuration.md and docs/changes.md, made from the schema and the change rules.
import { LIMITS } from "../../../components/specification/limits.js";
import { OVERRIDES } from "../../../components/specification/allowances.js";
import { describeKeys } from "../../../scripts/describe-keys.js";

const WAYS: Readonly<Record<(typeof OVERRIDES)[number], string>> = {
    backup: "an upgrade to this version or image without a base backup of the last day, or fewer days that can be restored",
    combination: "several risky changes in one update",
    diskLost: "these members leave their disks, and start on other nodes (driver `local`)",
    downtime:
        "a [cutover](migrate.md#the-comparison) may stop writes for these seconds, to compare tables again",
    failover: "these members are lost for good, with everything that only they had acknowledged",
    image: "another vendor's image, one that contradicts `version`, or one without these libraries",
    kubernetes:
        "the update uses another Kubernetes cluster, and looks for the database's objects there",
    majorityLeaves: "these members, half of all or more, leave at once",
    membersAway: "members are restarted although these are down",
    owner: "code of these roles may run as the superuser: in a [major upgrade](upgrades.md#code-of-owners), or in the load of a YugabyteDB dump",
    passwords:
        "the Secret with the passwords is gone and no member is ready: it gets the passwords that Pulumi once generated",
    rehearsal:
        "this change is made although its [rehearsal](rehearse.md) has failed, or is required and missing",
    room: "these members are created although Kubernetes has no room for them now",
    setting:
        "MySQL gets a setting that may do harm. The entry is needed as long as the setting stays",
    trust: "on MySQL, one user can gain the rights of all others on replicas and in restores. Before 9.7 it can gain all rights (`trust:server`). The entry is needed as long as its cause stays",
    unfinished: "a change that an incomplete update began is taken back",
    version: "a downgrade, or an upgrade that skips a version",
};

const row = (...cells: readonly string[]) => `| ${cells.join(" | ")} |`;

export const changesPage = (): string => `# What a change does

\`pulumi preview\` says what an update will do to the data, and refuses what would harm it. Each refusal is one line: key, old and new
value, reason, and the entry of \`allowChanges\` that allows the change, if there is one. The effect of each key's change is in [the list of
keys](configuration.md).

## To allow a refused change

\`allowChanges\` takes what the refusal prints, for example \`version:9.7.4->9.7.1\`. It allows that one change and no other. Remove it after the
update.

| Entry | What it allows |
| --- | --- |
${OVERRIDES.map((name) => row(`\`${name}:\``, WAYS[name])).join("\n")}

## What preview compares

Preview compares the new configuration with that of the last completed update, and with what runs. For this it reads the cluster's objects
and changes nothing. It names members that are down, objects that were changed by hand, and jobs that still run. It refuses

- a restart while another member is down, unless that member is restarted first. An update waits two minutes for members that are starting;
- a second stack on a running cluster, and a new stack on the data of another engine or a newer version;
- a new cluster in a namespace that has other objects.

If Kubernetes does not answer, preview says so and compares with the stack's state only.

## Pulumi commands that bypass the rules

None of them deletes the data of a member that stays:

| Command | What happens |
| --- | --- |
| \`pulumi up --target\` a member, or the membership job | the rules apply as in a whole update, once one update has completed |
| \`pulumi up --target\` an object that the update deletes | no rule applies. The next whole update retires the members |
| \`pulumi up --continue-on-error\` | deletes nothing after a refused change, or while the membership job has not retired the members that leave |
| \`pulumi up --replace\` a claim | fails, and nothing is lost. With \`local\` disks the object is recreated, and the directory stays |
| \`pulumi state delete\` | the next update says that the object exists; \`pulumi import\` takes it back |
| \`pulumi refresh\` after deletions by hand | deleted objects are recreated. A new claim is empty, and its member copies the data. If all claims are gone, the update is refused |

The membership job checks again in the cluster. It refuses when half or more of the members would leave, retires no member while others are
missing, and deletes only the claims of members that it has retired.
`;

/** Of the keys for prices, only the groups are listed. */
const isListed = (key: string): boolean => !/^prices\..*\./.test(key);

/** All keys, grouped by their first part. */
function groupsOfKeys(): Map<string, [string, readonly string[]][]> {
    const groups = new Map<string, [string, readonly string[]][]>();
    for (const entry of describeKeys()) {
        if (!isListed(entry[0])) continue;
        const [group = ""] = entry[0].split(".");
        groups.set(group, [...(groups.get(group) ?? []), entry]);
    }
    return groups;
}

const item = ([key, paragraphs]: [string, readonly string[]]): string =>
    `- **\`${key}\`**: ${paragraphs.join("\\\n  ")}`;

/** Lists keys without parts first, then each group. */
export function configurationPage(): string {
    const groups = [...groupsOfKeys()];
    const single = groups.filter(([, keys]) => keys.length === 1).flatMap(([, keys]) => keys);
    const sections = groups
        .filter(([, keys]) => keys.length > 1)
        .map(([group, keys]) => `## \`${group}\`\n\n${keys.map(item).join("\n")}`);
    return `# Configuration

Each key is set for a stack: \`pulumi config set quorum:replicas 5\`, and with a dot \`pulumi config set --path quorum:storage.size 20Gi\`.
Only \`engine\` is required. If the configuration is refused, one message lists every problem with its key, and nothing is changed.

"Changing it later" says what a change does to a running database. *Refused* changes stop the update; \`pulumi preview\` describes the effect
of *announced* changes.

Programs that use the [library](library.md) pass the same keys as arguments, and editors show these texts there.

## Quotes

In a stack's file, put versions, times and other text that looks like a number in quotes: \`version: "17.10"\`. Without them, Pulumi reads
\`17.10\` as 17.1, \`0123\` as 83, and a time without an offset as UTC. Quorum compares each value with the text in \`Pulumi.<stack>.yaml\` and
\`Pulumi.yaml\`, and refuses one that was changed.

An \`origin.time\` in UTC needs quotes even with its \`Z\`, because it arrives like one without an offset. A number as the value of a label, an
annotation, a node selector or a toleration always needs quotes, or \`--type string\` with \`pulumi config set\`. To notice another changed
number, Quorum needs the text. It cannot see a file of \`--config-file\` or an ESC environment, and each \`pulumi config set\` writes the changed
numbers into the stack's file.

## Size

A larger specification is refused before anything is changed.

- A list or a map has at most ${LIMITS.entries} entries, and \`settings\` at most ${LIMITS.settings}.
- A key with all that is below it, such as \`pod\`, has at most ${LIMITS.keyKib} KiB as JSON. That does not apply to \`users\` and \`databases\`.
- The stored specification has at most ${LIMITS.storedKib} KiB. That is enough for [2,000 tenants](users.md#many-tenants).

## Which Kubernetes

Without these keys, Quorum uses the Kubernetes cluster that \`kubectl\` uses. A running database cannot move to another one.

- **\`kubeconfig\`**: path or content of a kubeconfig. Default: that of \`KUBECONFIG\`, else \`~/.kube/config\`.
- **\`context\`**: name of a context in the kubeconfig. Default: the current context.
- **\`clusters.<zone>.kubeconfig\`, \`clusters.<zone>.context\`**: the same for each zone of the layout [cluster-per-zone](cluster-per-zone.md).

## The database

${single.map(item).join("\n")}

${sections.join("\n\n")}
`;
}
