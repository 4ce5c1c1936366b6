// The steps of .github/workflows/images.yaml. test/pods/platforms/laptop/workflow.test.ts runs the same steps on the sandbox.
import { Argument, Command } from "commander";
import { VENDOR_IMAGES } from "../../sandbox/images/vendor.js";
import { ROOT } from "../lists.js";
import { compareImage } from "./images.js";
import { DATASTORES, K3S, runShop } from "./k3s.js";
import { followReadme, STATEMENTS } from "./laptop.js";
import { typingIn } from "./terminal.js";

const terminal = { cwd: ROOT, env: {} };

const program = new Command("workflow").hook("preAction", async () => {
    const context = await typingIn(terminal)("kubectl config current-context");
    if (!context.startsWith("kind-"))
        program.error(
            `These steps create and delete databases without asking, so they run only on kind, and not on ${context}.`,
        );
});
program
    .command("laptop")
    .description("follow the README; then fail over, back up and restore")
    .addArgument(new Argument("<engine>").choices(Object.keys(STATEMENTS)))
    .action((engine: keyof typeof STATEMENTS) => followReadme(engine, terminal));
program
    .command("k3s")
    .description("install K3s on this machine, with a database in kind as its datastore")
    .addArgument(new Argument("<engine>").choices(Object.keys(DATASTORES)))
    .action((engine: keyof typeof DATASTORES) => runShop(engine, terminal, K3S));
program
    .command("images")
    .description("compare the default images with their files of facts")
    .action(async () => {
        const differences: string[] = [];
        for (const name of VENDOR_IMAGES)
            differences.push(
                ...(await compareImage(name, terminal).catch((error: unknown) => [String(error)])),
            );
        if (differences.length > 0)
            program.error(`sandbox/images/vendors says something else:\n${differences.join("\n")}`);
    });
await program.parseAsync();
