// The job `images` of the public workflow, on an imitation of kind. test/soak/workflow.test.ts has the other jobs.
import { afterAll, expect, test } from "vitest";
import { VENDOR_IMAGES, vendorFacts } from "../../../../sandbox/images/vendor.js";
import { stopSandbox } from "../../../../sandbox/index.js";
import { NO_MICROMAMBA } from "../../../harness/lacks.js";
import { IMAGES, terminalOnKind } from "../../../harness/pods/kind.js";
import { unless } from "../../../harness/pods/skipped.js";
import { compareImage } from "../../../workflow/images.js";

afterAll(() => stopSandbox());

test("the comparison finds each kind of difference", async () => {
    const facts = {
        ...vendorFacts("mysql"),
        environment: { PATH: "/bin" },
        versions: { bash: "4.4" },
        programs: ["emacs"],
        lacks: ["mysqld"],
    };
    expect((await compareImage("mysql", await terminalOnKind("mysql"), facts)).join("\n")).toMatch(
        /PATH is \/usr.*bash is 5.*emacs is missing.*mysqld is there/s,
    );
});

test(
    "the sandbox's images have the facts of the vendors' images",
    unless(NO_MICROMAMBA),
    async () => {
        const terminal = await terminalOnKind(...Object.values(IMAGES));
        const differences = await Promise.all(
            VENDOR_IMAGES.map((name) => compareImage(name, terminal)),
        );
        // Its PATH chooses the release.
        expect(differences.flat()).toEqual([
            expect.stringMatching(/^localhost\/mongo:8.0: PATH is /),
        ]);
    },
);
