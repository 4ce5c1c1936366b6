// The rules of a release, its SBOM and its notices. No test runs the workflow, or publishes.
import { execa } from "execa";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import ours from "../../../package.json" with { type: "json" };
import { noticesOf, packagesIn } from "../../../scripts/notices.js";
import { distTagOf, notesOf, problemsOf } from "../../../scripts/release/rules.js";
import { type Sbom, sbomOf } from "../../../scripts/release/sbom.js";
import { ROOT } from "../../lists.js";

const read = (file: string) => readFileSync(join(ROOT, file), "utf8");

describe("a tag", () => {
    const repository = { url: "git+https://github.com/acme/db.git" };
    const manifest = { name: "@acme/db", version: "1.2.0", repository };
    const changelog = "# Changes\n\n## 1.2.0\n\nNew.\n\n### More\n\n## 1.2.0-rc.1\n\nOld.\n";

    test("is accepted if it agrees with the version, the changelog and the repository", () => {
        expect(
            problemsOf({
                tag: "v1.2.0",
                repository: "acme/db",
                manifest,
                changelog,
                changedSinceRun: ["docs/conformance.md"],
            }),
        ).toEqual([]);
        expect(notesOf(changelog, "1.2.0")).toBe("New.\n\n### More");
    });

    test("is refused with all of its problems", () => {
        const older = "## 1.2.0-rc.1\n\nOld.\n";
        expect(
            problemsOf({
                tag: "v1.2",
                repository: "fork/db",
                manifest,
                changelog: older,
                changedSinceRun: ["docs/conformance.md", "a.ts"],
            }),
        ).toEqual([
            "The tag is v1.2, and package.json has the version 1.2.0: use the tag v1.2.0, or change the version.",
            'CHANGELOG.md says nothing about 1.2.0: add a section with the heading "## 1.2.0".',
            "The workflow runs in fork/db, and package.json names git+https://github.com/acme/db.git: correct the address in every file (CONTRIBUTING.md, Releases).",
            "a.ts has changed since the run in docs/conformance.md: run make test ARGS=all, commit only docs/conformance.md, and tag that commit.",
        ]);
    });

    test("is refused without a green whole run", () => {
        const candidate = { tag: "v1.2.0", repository: "acme/db", manifest, changelog };
        expect(problemsOf({ ...candidate, changedSinceRun: undefined })).toEqual([
            expect.stringMatching(/^docs\/conformance.md reports no green run/),
        ]);
    });

    test("goes to next if it is a candidate", () => {
        expect(["1.2.0-rc.1", "1.2.0"].map(distTagOf)).toEqual(["next", "latest"]);
    });

    test("of this checkout's version agrees with its changelog and its repository", () => {
        const repository = /github\.com\/(.+)\/issues$/.exec(ours.bugs)![1]!;
        const candidate = {
            tag: `v${ours.version}`,
            repository,
            manifest: ours,
            changedSinceRun: ["docs/conformance.md"],
        };
        expect(problemsOf({ ...candidate, changelog: read("CHANGELOG.md") })).toEqual([]);
    });
});

test("a notice has the licence from a package's file, or from its README", () => {
    const files = ["pg/lib/index.js", "pg/lib/client.js", "pg-types/index.js"];
    const notices = noticesOf([
        "cli/main.ts",
        ...files.map((file) => join(ROOT, "node_modules", file)),
    ]);
    expect(packagesIn(notices)).toEqual([
        expect.stringMatching(/^pg-types@\d/),
        `pg@${ours.devDependencies.pg}`,
    ]);
    expect(notices.match(/Permission is hereby granted/g)).toHaveLength(2);
});

describe("the SBOM", async () => {
    const args = ["sbom", "--sbom-format=cyclonedx", "--package-lock-only"];
    const whole = JSON.parse((await execa("npm", args, { cwd: ROOT })).stdout) as Sbom;
    const pinned = (name: keyof typeof ours.devDependencies) =>
        `${name}@${ours.devDependencies[name]}`;

    test("has what is bundled and what npm installs, and no tool", () => {
        const { metadata, components, dependencies } = sbomOf(whole, [pinned("pg")], ours);
        const refs = components.map((component) => component["bom-ref"]);
        expect(refs).toContainEqual(expect.stringMatching(/^@pulumi\/kubernetes@/));
        // Also a dependency of @pulumi/pulumi.
        expect(refs).toContain(pinned("@grpc/grpc-js"));
        expect(refs).not.toContain(pinned("vitest"));
        const bundled = components.filter(({ properties }) =>
            properties?.some(({ name }) => name.endsWith(":bundled")),
        );
        expect(bundled).toMatchObject([{ name: "pg", scope: "required" }]);
        expect(metadata.component).toMatchObject({ name: ours.name, version: ours.version });
        const reached = new Set(dependencies.flatMap(({ dependsOn }) => dependsOn));
        expect(reached).toEqual(new Set(refs));
    });

    test("is refused if the lockfile lacks a bundled package", () => {
        expect(() => sbomOf(whole, ["pg@0.0.1"], ours)).toThrow(
            "The lockfile lacks the bundled pg@0.0.1: run npm ci.",
        );
    });
});

test("no job of the workflow that may write has the repository's code", () => {
    const { permissions, jobs } = parse(read(".github/workflows/release.yaml")) as {
        permissions: object;
        jobs: Record<string, { permissions: object; steps: { uses?: string }[] }>;
    };
    const withCode = Object.values(jobs).filter(({ steps }) =>
        steps.some(({ uses }) => uses?.startsWith("actions/checkout")),
    );
    expect([permissions, ...withCode.map((job) => job.permissions)]).toEqual([
        {},
        { contents: "read" },
        { contents: "read" },
    ]);
});
