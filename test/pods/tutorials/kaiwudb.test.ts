import { testTutorial } from "./tutorial.js";

testTutorial("kaiwudb");
