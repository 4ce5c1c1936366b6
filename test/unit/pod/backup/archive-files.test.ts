// The backup program follows no link that the database's container puts into their shared folders. Here the test plays that container.
import { execaSync } from "execa";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import * as files from "../../../../components/pod/shared-files.js";
import { writePiece } from "../../../../components/pod/backup/pieces.js";
import { Runner } from "../../../../components/pod/runner.js";
import { librariesIn } from "../../../../components/engines/postgresql/pod/backup/recover.js";

describe.runIf(process.platform === "linux")("in a shared folder", () => {
    let [root, shared, token] = ["", "", ""];
    beforeEach(() => {
        root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "quorum-files-")));
        [shared, token] = [join(root, "shared"), join(root, "token")];
        fs.mkdirSync(shared);
        fs.writeFileSync(token, "secret");
        fs.writeFileSync(`${shared}/started`, "1");
        execaSync("mkfifo", [`${shared}/requests`]);
    });
    afterEach(async () => {
        expect(fs.readFileSync(token, "utf8")).toBe("secret");
        // A command that was refused may still write its last file. Unlike `rmSync`, `rm` lists the folder again when it retries.
        await fs.promises.rm(root, { recursive: true, maxRetries: 5 });
    });
    /** The path of a file that belongs to the only command. */
    const fileOf = (kind: string) =>
        join(
            shared,
            fs.readdirSync(shared).find((name) => name.endsWith(".command"))!,
        ).replace(/command$/, kind);

    test.each([
        ["a link", "link", "is a link"],
        ["a link in place of a folder", "folder/token", "has a link"],
        ["a pipe", "requests", /not a regular file|ENXIO/],
    ])("%s is neither read nor written", async (_, name, message) => {
        fs.symlinkSync(token, `${shared}/link`);
        fs.symlinkSync(root, `${shared}/folder`);
        const path = `${shared}/${name}`;
        expect(() => files.readTextIfAny(path)).toThrow(message);
        expect(() => files.writeShared(path, "x")).toThrow(message);
        expect(() => files.writeAt(path, 0, Buffer.from("x"))).toThrow(message);
        expect(() => files.truncateShared(path, 0)).toThrow(message);
        const parts = [{ name: "one", at: 0, content: [{ path, start: 0, length: 6 }] }];
        await expect(writePiece(`${root}/piece`, { from: "", to: "", parts })).rejects.toThrow(
            message,
        );
    });

    test("a command's output is no link", async () => {
        const running = (await Runner.open(shared)).run(["true"]);
        fs.symlinkSync(token, fileOf("out"));
        fs.writeFileSync(fileOf("exit"), "0");
        await expect(running).rejects.toThrow("is a link");
    });

    test("a pid has only digits", async () => {
        const started = (await Runner.open(shared)).start(["true"]);
        fs.writeFileSync(fileOf("pid"), "1; id");
        await expect(started.stop("TERM")).rejects.toThrow("true has no valid pid");
    });

    test("a request is not written through a link", async () => {
        const runner = await Runner.open(shared);
        fs.rmSync(`${shared}/requests`);
        fs.symlinkSync(token, `${shared}/requests`);
        await expect(runner.run(["true"])).rejects.toThrow("is a link");
    });
});

test("only libraries with plain names are preloaded", () => {
    const line = `shared_preload_libraries = 'pg_cron, "$libdir/auto_explain",/data/x.so,$libdir/../x'`;
    expect(librariesIn(line)).toEqual(["pg_cron", "auto_explain"]);
});
