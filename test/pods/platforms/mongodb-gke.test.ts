// MongoDB on platform gke, destroyed with its data kept, and adopted by a new stack. Google Cloud is a stand-in (sandbox/cloud).
import { expect } from "vitest";
import { formsDatabase, MEMBERS, MONGODB, openGoogleStack } from "../../harness/pods/gke.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";

const test = testUnless(NO_MICROMAMBA);
const google = openGoogleStack(MONGODB);
const inOrder = (ids: readonly number[]) => [...ids].sort((a, b) => a - b);

formsDatabase(google, NO_MICROMAMBA);

test("a new stack adopts the data of a destroyed one, with every row", async () => {
    const before = await google.ids();
    expect(before.length).toBeGreaterThan(10);
    await google.destroyed();
    expect(google.disks()).toEqual(MEMBERS);
    await google.forget();
    await google.up({ adopt: true });
    await google.namespace.ready(3);
    expect(inOrder(await google.ids())).toEqual(inOrder(before));
    const report = await google.under(() => Promise.resolve());
    expect(report).toMatchObject({ failed: 0, lost: [] });
});
