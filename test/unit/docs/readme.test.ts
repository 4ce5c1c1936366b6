// The README is short, and shows outputs as they are printed.
import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { acceptSpec, inConfiguration } from "../../../components/index.js";
import { PICTURE, picture } from "../../../scripts/picture.mjs";

const read = (file: string) =>
    readFileSync(path.resolve(import.meta.dirname, "../../..", file), "utf8");

test("the README is smaller than 10 KB", () => {
    expect(Buffer.byteLength(read("README.md"))).toBeLessThan(10_000);
});

test("the README's picture has the outputs that the tutorial has recorded", () => {
    expect(read("README.md")).toContain(`](${PICTURE})`);
    expect(read(PICTURE), "run npm run changes:table").toBe(picture());
});

test("the refusal in the README is what the program says", () => {
    const [, shown] = /```text\n(The configuration has [^]*?)\n```/.exec(read("README.md"))!;
    const wrong = {
        name: "orders",
        engine: "mysql",
        replicas: 4,
        storageClass: "fast",
        storage: { size: "10" },
    };
    expect(() => acceptSpec(wrong, [], inConfiguration("quorum"))).toThrow(
        expect.objectContaining({ message: shown }),
    );
});
