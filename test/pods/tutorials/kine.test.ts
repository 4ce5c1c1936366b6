import { describe } from "vitest";
import { IS_SOAK } from "../../harness/depth.js";
import { testTutorial } from "./tutorial.js";

describe.runIf(IS_SOAK)("in the soak", () => testTutorial("kine"));
