#!/usr/bin/env node
// Starts the command `quorum` from one file: its libraries alone are 900 modules, and loading those takes longer than all of its work.
// The package has that file (scripts/build.ts). A checkout makes it here, and keeps it until a source or a package changes.

const { existsSync } = require("node:fs");
const path = require("node:path");

const isCheckout = existsSync(path.join(__dirname, "main.ts"));

/** For `quorum rehearse`. The library reads files of its package, so it cannot be in the bundle. */
exports.loadAutomation = () => {
    if (isCheckout) require("../scripts/load-typescript.cjs");
    return require(isCheckout ? "../automation/index.ts" : "../dist/automation");
};

if (isCheckout) require("./bundle.cjs").runCheckout();
else require("../dist/cli/quorum.js");
