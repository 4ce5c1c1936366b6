// The upgrade of an engine that needs a second step after it.
import { expect } from "vitest";
import type { Step } from "../../harness/pods/journey.js";
import { newImage } from "./restarts.js";

/** Upgrades to the subject's `upgrade`, and finalizes that. `words` are those of the job's log, after it has asked the database. */
export const finalizedUpgrade = (finalizeUpgrade: string, words: string): Step => ({
    title: `an upgrade to ${finalizeUpgrade} restarts one member at a time, and the next update finalizes it`,
    run: async (journey, context) => {
        await newImage.run(journey, context);
        await journey.ready();
        await journey.up({ finalizeUpgrade });
        expect(await journey.jobLog()).toContain(words);
    },
});
