// The refusals of `make verify`, in the sandbox. test/unit/engines has each of them with imitated servers.
import { describe } from "vitest";
import type { EngineName } from "../../components/specification/spec.js";
import { unless } from "../harness/pods/skipped.js";
import { REFUSALS } from "../verify/refusals/index.js";
import { IN_SANDBOX } from "../verify/subjects.js";

for (const [engine, subject] of Object.entries(IN_SANDBOX)) {
    describe(subject.title, unless(subject.lack), () => REFUSALS[engine as EngineName](subject));
}
