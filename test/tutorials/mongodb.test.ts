import { NO_MICROMAMBA } from "../lacks.js";
import { testTutorial } from "./tutorial.js";

testTutorial("mongodb", NO_MICROMAMBA);
