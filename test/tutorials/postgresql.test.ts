import { NO_MICROMAMBA } from "../lacks.js";
import { testTutorial } from "./tutorial.js";

testTutorial("postgresql", NO_MICROMAMBA);
