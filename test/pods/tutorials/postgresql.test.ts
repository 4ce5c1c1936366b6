import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { testTutorial } from "./tutorial.js";

testTutorial("postgresql", NO_MICROMAMBA);
