import { testTutorial } from "./tutorial.js";

testTutorial("kine");
