#!/usr/bin/env node
// Starts the command `quorum` from one file: its libraries alone are 900 modules, and loading those takes longer than all of its work.
// The package has that file (scripts/build.ts). A checkout makes it here, and keeps it until a source or a package changes.

const { existsSync } = require("node:fs");
const path = require("node:path");

if (existsSync(path.join(__dirname, "main.ts"))) require("./bundle.cjs").runCheckout();
else require("../dist/cli/quorum.js");
