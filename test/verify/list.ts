// The lists of a run: files that register tests, and the parameters of these tests.

/** One list. */
export interface List {
    readonly title: string;
    /** Its file below test/. The name does not end in `.test.ts`, so that only a run that has asked the user starts it. */
    readonly file: `${string}.list.ts`;
}

/** The parameters that every run gives to its lists, which run in separate processes. */
export interface Trial {
    /** The process that removes everything at the end. */
    readonly startedBy: number;
    /** Only the promises whose titles have these words are checked. Default: all promises, and the refusals. */
    readonly only?: string;
}

/** The environment variable with the parameters of a list. */
export const TRIAL_VARIABLE = "QUORUM_VERIFY";

export function trialOfEnvironment(): Trial {
    const text = process.env[TRIAL_VARIABLE];
    if (text === undefined) {
        throw new Error(
            "This list creates resources outside the sandbox. Run it through make verify or make verify-gke.",
        );
    }
    return JSON.parse(text) as Trial;
}
