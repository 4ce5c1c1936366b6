// What a tag must agree with before it becomes a release.

/** The part of package.json that a release reads. */
export interface Manifest {
    readonly name: string;
    readonly version: string;
    readonly repository: { readonly url: string };
}

export interface Candidate {
    /** The tag of Git: `v1.2.3`. */
    readonly tag: string;
    /** The repository in which the workflow runs: `OWNER/NAME`. */
    readonly repository: string;
    readonly manifest: Manifest;
    readonly changelog: string;
    /** The files that differ from the commit of the last green whole run. Undefined if there is no such run. */
    readonly changedSinceRun: readonly string[] | undefined;
}

/** The page that `make test ARGS=all` writes. */
export const RESULTS = "docs/conformance.md";

/** The commit that the page reports without a failure. Undefined after a failure, or after a run with uncommitted changes. */
export const greenCommitOf = (page: string): string | undefined =>
    /^Commit ([0-9a-f]+): \*\*\d+ passed, 0 failed\b/m.exec(page)?.[1];

/** Each reason against the release, with its remedy. */
export function problemsOf({
    tag,
    repository,
    manifest,
    changelog,
    changedSinceRun,
}: Candidate): string[] {
    const { version, repository: named } = manifest;
    const untested = changedSinceRun?.find((file) => file !== RESULTS);
    const runAgain = `run make test ARGS=all, commit only ${RESULTS}, and tag that commit.`;
    return [
        tag !== `v${version}` &&
            `The tag is ${tag}, and package.json has the version ${version}: use the tag v${version}, or change the version.`,
        !notesOf(changelog, version) &&
            `CHANGELOG.md says nothing about ${version}: add a section with the heading "## ${version}".`,
        // npm refuses provenance from another repository, but only after the attestations are public.
        named.url !== `git+https://github.com/${repository}.git` &&
            `The workflow runs in ${repository}, and package.json names ${named.url}: correct the address in every file (CONTRIBUTING.md, Releases).`,
        !changedSinceRun &&
            `${RESULTS} reports no green run of a commit of this repository: ${runAgain}`,
        untested !== undefined &&
            `${untested} has changed since the run in ${RESULTS}: ${runAgain}`,
    ].flatMap((problem) => problem || []);
}

/** The changelog's section for a version, without its heading. Empty if there is none. */
export function notesOf(changelog: string, version: string): string {
    const section = changelog.split(/^## /m).find((each) => each.startsWith(`${version}\n`));
    return section?.slice(version.length).trim() ?? "";
}

/** A release candidate must not become the version that npm installs by default. */
export const distTagOf = (version: string): "next" | "latest" =>
    /^[\d.]+-/.test(version) ? "next" : "latest";
