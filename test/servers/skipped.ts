// The older servers come from conda-forge, so their tests cannot run on every machine.
import { hasMicromamba } from "../../sandbox/conda.js";
import { testUnless } from "../cluster/skipped.js";

export const testWithOlderServers = testUnless(
    hasMicromamba() ? undefined : "the older servers need micromamba",
);
