// What a test needs from the machine. A whole run that has skipped a test for such a lack fails.
import { hasMicromamba } from "../../sandbox/conda.js";

const LACKS = "this machine lacks ";

/** The reason to skip a test that needs `what`; `undefined` if the machine has it. */
export const lackOf = (what: string, isThere: boolean): string | undefined =>
    isThere ? undefined : LACKS + what;

export const isLack = (reason: string): boolean => reason.startsWith(LACKS);

/** It installs MongoDB, the older servers and the store of backups. */
export const NO_MICROMAMBA = lackOf("micromamba", hasMicromamba());
