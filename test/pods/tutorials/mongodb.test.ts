import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { testTutorial } from "./tutorial.js";

testTutorial("mongodb", NO_MICROMAMBA);
