// The commands of docs/day-2.md for a lost state, compared with what the program creates. A new stack fails at each object that is left.
import { expect, test } from "vitest";
import { runProgram, valueAt, withoutSecrets } from "../../sandbox/pulumi-engine/index.js";
import { commandsWithoutState } from "../harness/documented-commands.js";
import { errorsOf } from "./registered.js";

interface Metadata {
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>>;
}

/** Whether a command deletes an object. Namespaces are not compared. */
function deletes(command: string, kind: string, { name, labels = {} }: Metadata): boolean {
    const words = command
        .replace(/(\S+)\{,(\w+)\}(\S+)/, "$1$3 $1$2$3")
        .replace(/ delete (\w+) (\w\S*)/, " delete $1/$2")
        .split(/ +/);
    const spellings = [kind, `${kind}s`, kind.replace(/y$/, "ies")];
    const selector = /--selector ('.*'|\S+)/.exec(command)?.[1];
    if (selector === undefined) return spellings.some((each) => words.includes(`${each}/${name}`));
    return (
        words[words.indexOf("delete") + 1]!.split(",").some((each) => spellings.includes(each)) &&
        [...selector.matchAll(/([\w./-]+)(?:=(\w+)| in \((.*)\))/g)].every(([, key, one, many]) =>
            (one ?? many!).split(",").includes(labels[key!] ?? ""),
        )
    );
}

test("the commands for a lost state delete what `pulumi destroy` deletes, with all features, and nothing that it keeps", async () => {
    const result = await runProgram({
        config: {
            ...{ name: "orders", engine: "postgresql", zones: '["a","b","c"]' },
            addons: '["backup","monitoring","pooler","kine"]',
            backup: JSON.stringify({ store: { bucket: "backups", secret: "store" } }),
            users: JSON.stringify({ reports: { access: { app: "read" } } }),
        },
    });
    expect(errorsOf(result)).toEqual([]);
    const commands = commandsWithoutState().split("\n");
    const objects = result.resources.filter(({ type }) =>
        /^kubernetes:(?!.*:Namespace$)/.test(type),
    );
    const wrong = objects.flatMap(({ type, inputs, retainOnDelete }) => {
        const kind = type.split(":").at(-1)!.toLowerCase();
        const metadata = withoutSecrets(valueAt(inputs, "metadata")!) as unknown as Metadata;
        const isDeleted = commands.some((command) => deletes(command, kind, metadata));
        return isDeleted === !retainOnDelete ? [] : [`${kind}/${metadata.name}`];
    });
    expect(objects.length).toBeGreaterThan(50);
    expect(wrong).toEqual([]);
});
