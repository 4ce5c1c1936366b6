// Runs the commands that the runbooks tell people to run.
import { execa } from "execa";
import { readFileSync } from "node:fs";
import path from "node:path";
import { kubeconfigPath } from "../../../sandbox/index.js";
import { binary } from "../../../sandbox/tools.js";
import type { AlertName } from "../../../components/specification/keys/monitoring.js";
import { ROOT } from "../../lists.js";
import type { Namespace } from "./kubernetes.js";

/** The first block of code in an alert's runbook. */
export function codeOfRunbook(alert: AlertName): string {
    const page = readFileSync(path.join(ROOT, "docs/alerts.md"), "utf8");
    const section = page.split(/^## /m).find((each) => each.startsWith(`${alert}\n`))!;
    return /```\w+\n([^]*?)```/.exec(section)![1]!;
}

/** Runs the block of commands in an alert's runbook, for the cluster that has the name of its namespace. */
export async function followRunbook(alert: AlertName, { name }: Namespace): Promise<void> {
    const commands = codeOfRunbook(alert).replaceAll("orders", name);
    const quorum = `quorum() { "${process.execPath}" "${ROOT}/cli/quorum.cjs" "$@"; }`;
    const PATH = [path.dirname(binary("kubernetes")), process.env["PATH"]].join(path.delimiter);
    await execa("bash", ["-ec", `${quorum}\n${commands}`], {
        env: { PATH, KUBECONFIG: kubeconfigPath() },
    });
}
