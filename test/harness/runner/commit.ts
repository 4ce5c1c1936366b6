// The version of the code that a result belongs to.
import { execa } from "execa";
import { ROOT } from "../../lists.js";

/** The checked-out commit, followed by `+` if there are uncommitted changes. The pages that runs write do not count as such. */
export async function commit(checkout = ROOT): Promise<string> {
    const git = execa({ cwd: checkout, reject: false });
    const head = await git`git rev-parse --short HEAD`;
    const changes = await git`git status --porcelain -- . :!docs/conformance.md :!docs/benchmarks*`;
    return changes.stdout === "" ? head.stdout : `${head.stdout}+`;
}
