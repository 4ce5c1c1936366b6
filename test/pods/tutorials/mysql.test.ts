import { testTutorial } from "./tutorial.js";

testTutorial("mysql");
