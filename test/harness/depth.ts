// How deep a run goes. `make test` sets QUORUM_DEPTH to `short` and `make soak` to `soak`. Every other run has all cases, each once.

const DEPTH = process.env["QUORUM_DEPTH"];

/** False in `make test` and `npm test`, which leave the long cases of a file out. */
export const IS_LONG = DEPTH !== "short";

/** True in `make soak`, where a file runs its whole matrix and repeats its random cases. */
export const IS_SOAK = DEPTH === "soak";

/** These cases in `make soak`, and none otherwise. Each of them repeats a case that another engine or a lower level has. */
export const inSoak = <T>(...cases: T[]): T[] => (IS_SOAK ? cases : []);

/** Decides every random choice of a run. */
export const SEED = Number(process.env["SEED"] || 1);
