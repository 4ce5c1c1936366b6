// quorum:settings in the form of mongod's configuration file.

/** A name with dots -> its value. */
export type Settings = Readonly<Record<string, string>>;

type Section = Record<string, unknown>;

/** Adds settings to a configuration. mongod reads every value from its text, so numbers may be strings. */
export function withSettings(own: Section, settings: Settings = {}) {
    const all = structuredClone(own);
    for (const [name, value] of Object.entries(settings)) {
        const path = name.split(".");
        const key = path.pop()!;
        const below = (section: Section, part: string) =>
            (Object.hasOwn(section, part) ? section[part] : (section[part] = {})) as Section;
        path.reduce(below, all)[key] = value;
    }
    return all;
}
