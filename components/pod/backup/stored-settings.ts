// The settings that stored data depends on. A restore replays the whole log with those of its base backup.

import type { DataKind } from "./task";

/** The same text for all spellings of a setting's value. */
const meaningOf = (value: string): string =>
    value
        .toLowerCase()
        .replace(/^(on|true)$/, "1")
        .replace(/^(off|false)$/, "0");

/** The settings of `found` that differ from those of `own`, with their values. `defaults` has all that matter. */
export function otherSettings(
    defaults: Readonly<Record<string, string>>,
    found: DataKind,
    own: DataKind,
) {
    return Object.entries(defaults).flatMap(([name, standard]) => {
        const [theirs, ours] = [found, own].map((kind) => kind.settings[name] ?? standard);
        const isKnown = found.recordedSettings?.includes(name) ?? true;
        return !isKnown || meaningOf(theirs!) === meaningOf(ours!)
            ? []
            : [[name, theirs!] as const];
    });
}
