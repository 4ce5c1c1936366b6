// The comment of examples/ci about a preview, from the output of Pulumi's own CLI. The workflow around it runs only on GitHub.
import { execa } from "execa";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { programDirectory } from "../../sandbox/places.js";
import { ProdStack } from "./prod-stack.js";

let prod: ProdStack;
beforeAll(async () => {
    prod = await ProdStack.make();
});
afterAll(() => prod.remove());

/** Runs a preview and writes the comment, as the workflow does. */
async function commentOnPreview() {
    const { stdout, exitCode } = await prod.preview();
    const file = join(prod.folder, "prod.json");
    writeFileSync(file, stdout);
    const comment = await execa(
        "node",
        ["--import", "tsx", join(programDirectory, "examples/ci/comment.ts"), file],
        { cwd: programDirectory },
    );
    return { exitCode, comment: comment.stdout };
}

test("the comment lists the new resources and their cost", async () => {
    const { exitCode, comment } = await commentOnPreview();
    expect(comment).toMatch(/^### Database: `prod`\n\n\d+ create\n\n/);
    expect(comment).toContain("<summary>Cost: at least");
    expect(comment).toContain("\ncreate StatefulSet database-europe-west1-b-0\n");
    expect(exitCode).toBe(0);
});

test("a refused change fails, and the comment gives the reason with the key", async () => {
    await prod.config("set", "quorum:replicas", "4");
    const { exitCode, comment } = await commentOnPreview();
    expect(exitCode).not.toBe(0);
    expect(comment).toContain("**This change is refused or cannot be planned.**");
    expect(comment).toContain("quorum:replicas = 4");
});
