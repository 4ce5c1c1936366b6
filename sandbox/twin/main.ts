// The first process in the twin's namespaces (index.ts). Its arguments are the command.

import { execa } from "execa";
import { removeSandbox } from "../cluster/cluster.js";
import { ip } from "../cluster/namespaces.js";
import { run } from "../command.js";

const [program, ...args] = process.argv.slice(2);

await ip("link", "set", "lo", "up");
// /run has the lock and the names of the nodes' namespaces, which are the same as those of the first sandbox.
await run("mount", ["--types=tmpfs", "quorum-twin", "/run"]);
// The command gets the terminal's Ctrl-C too, and the twin is removed after its end.
process.on("SIGINT", () => undefined);
await removeSandbox();
const { exitCode = 1 } = await execa(program!, args, { stdio: "inherit", reject: false });
await removeSandbox();
process.exitCode = exitCode;
