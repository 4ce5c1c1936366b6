import { describe } from "vitest";
import { IS_SOAK } from "../../harness/depth.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { testTutorial } from "./tutorial.js";

describe.runIf(IS_SOAK)("in the soak", () => testTutorial("mongodb", NO_MICROMAMBA));
