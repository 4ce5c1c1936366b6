// The older servers come from conda-forge, so their tests cannot run on every machine.
import { testUnless } from "../cluster/skipped.js";
import { NO_MICROMAMBA } from "../lacks.js";

export const testWithOlderServers = testUnless(NO_MICROMAMBA);
