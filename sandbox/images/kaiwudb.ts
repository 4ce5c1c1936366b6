// The image of KaiwuDB's simulator: the default release, and older ones for upgrades.

import { simulatorImage } from "./simulator.js";

export const kaiwudb = simulatorImage({
    engine: "kaiwudb",
    alsoOf: ["cockroachdb"],
    versions: ["3.4.0", "3.3.0", "3.2.2", "3.1.0"],
    commands: { "/kaiwudb/bin/kwbase": ["kwbase"] },
    user: 1000,
    workingDirectory: "/kaiwudb/bin",
});
