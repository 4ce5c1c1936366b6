// The formats of stored data. Each stored object has the number of its format in the field `format`. A reader migrates an older format in
// memory, so it changes nothing that an earlier release may still use, and being killed loses nothing. It refuses a newer format.

import { Refused } from "./log";

/** Thrown for data that only a later release can read. */
export class NewerFormat extends Refused {
    /** `what` begins a sentence, and `sign` is a clause that says what shows it. */
    public constructor(what: string, sign: string) {
        super(
            `${what} was written by a newer Quorum: ${sign}. Use the release that wrote it, or a later one`,
        );
    }
}

/** Makes an object of the next format. Its parameter has the type of the older one. */
type Migration = (older: never) => object;

/** All formats of one kind of object. To change the format, append a migration. */
export class Formats<Current extends object> {
    /** The number of the format that this release writes. */
    public readonly current: number;

    /** The first migration leads from format 1 to format 2. */
    public constructor(private readonly migrations: readonly Migration[]) {
        this.current = migrations.length + 1;
    }

    /** The object as it is stored. */
    public numbered<Content extends Current>(content: Content): Content & { format: number } {
        return { format: this.current, ...content };
    }

    /** `what` begins a sentence. @throws NewerFormat, and Refused if the value is the number of no format. */
    public check(what: string, format: number): void {
        if (!Number.isInteger(format) || format < 1)
            throw new Refused(
                `${what} has no valid number in "format": undo the change of that value`,
            );
        if (format > this.current)
            throw new NewerFormat(
                what,
                `it has format ${format}, and this release reads up to ${this.current}`,
            );
    }

    /** The object in the current format, without its number. An object without a number has format 1. @throws as {@link check} */
    public read(what: string, stored: object): Current {
        const { format = 1, ...content } = stored as { format?: number };
        this.check(what, format);
        return this.migrations
            .slice(format - 1)
            .reduce<object>((older, migrate) => migrate(older as never), content) as Current;
    }
}
