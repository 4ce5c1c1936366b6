// When npm builds the package. The real npm runs the real script `prepare`, in a package without dependencies whose build is one line.
import { execa } from "execa";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import manifest from "../../../package.json" with { type: "json" };

test("an install from a git URL builds the package once, and one in the checkout does not", async () => {
    const folder = mkdtempSync(join(tmpdir(), "quorum-prepare-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [checkout, program] = [join(folder, "checkout"), join(folder, "program")];
    const env = { npm_config_offline: "true", npm_config_cache: join(folder, "cache") };
    const inCheckout = execa({ cwd: checkout, env });
    cpSync("scripts/prepare.cjs", join(checkout, "scripts/prepare.cjs"));
    const scripts = { prepare: manifest.scripts.prepare, prepack: "echo once >> built" };
    const small = { name: "small", version: "1.0.0", files: ["built"], scripts };
    await writeFile(join(checkout, "package.json"), JSON.stringify(small));
    await inCheckout`npm install`;
    expect(existsSync(join(checkout, "built"))).toBe(false);

    await inCheckout`git init`;
    await inCheckout`git add .`;
    await inCheckout`git -c user.name=test -c user.email=test@example.com commit --no-gpg-sign -m first`;
    mkdirSync(program);
    await writeFile(join(program, "package.json"), "{}");
    await execa({ cwd: program, env })`npm install git+file://${checkout}`;
    expect(readFileSync(join(program, "node_modules/small/built"), "utf8")).toBe("once\n");
});
