// Names of keys in messages, as the reader knows them. The texts of this library say `quorum:storage.size`, which is correct
// for a stack of the project quorum. In another project the key is `shop:storage.size`, and in the arguments of a program it is
// `storage.size`.

/** How messages address their reader. */
export interface Wording {
    /** The name of what was checked, as the beginning of a sentence. */
    readonly source: string;
    /** Rewrites the keys in a text. */
    readonly say: (text: string) => string;
    /** The source of the cluster's name; `undefined` if the name was set explicitly. */
    readonly nameOf?: "stack" | "component" | undefined;
}

/** Matches keys, but no image tags such as `registry/quorum:latest`. */
const KEY = /(?<![\w/.-])quorum:(?=[a-z])/g;

/** For readers of a stack's configuration, whose keys begin with the name of its project. */
export const inConfiguration = (project = "quorum", nameOf?: Wording["nameOf"]): Wording => ({
    source: "The configuration",
    nameOf,
    say: (text) => text.replaceAll(KEY, `${project}:`),
});

/**
 * For readers of a component's arguments. Commands that change a configuration do not help them, so a message must make sense
 * without the commands in parentheses.
 */
export const inArguments = (instance: string, nameOf?: Wording["nameOf"]): Wording => ({
    source: `The specification of ${instance}`,
    nameOf,
    say: (text) =>
        text
            .replaceAll(/ \(pulumi config [^)]*\)/g, "")
            .replaceAll(/pulumi config set (--path )?(?='?quorum:)/g, "")
            .replaceAll(KEY, ""),
});

/** The remedy for a change that a running cluster cannot make. */
export const MOVE_DATA =
    "Set the key back, or move the data to a second cluster in a stack of its own (docs/import.md).";
