// The simulator of the command `kwbase`. It is that of `cockroach`, with the differences in ../cockroachdb/dialect.ts.

import { command } from "../cockroachdb/commands.js";
import { kwbase } from "../cockroachdb/dialect.js";
import { run } from "../shared/index.js";

await run(([, ...args]) => command(kwbase(process.env["SIMULATED_VERSION"] ?? "3.4.0"), args));
