// Steps in which a person repairs a fault, as the status or the manual says. test/unit/cli/problems.test.ts has all faults of the status.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished } from "vitest";
import { parse, stringify } from "yaml";
import { kubeconfigPath, kubectl } from "../../../sandbox/index.js";
import { quorum, showsVerdict } from "../../harness/pods/command.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually, type Namespace } from "../../harness/pods/kubernetes.js";
import { Monitor } from "../../harness/pods/monitoring.js";
import type { LOCAL_STORAGE } from "../../harness/pods/stack.js";
import { podOf } from "./short-faults.js";

/** A login that has only Kubernetes' role `view` in one namespace, until the test ends. */
export async function viewerOf(namespace: Namespace): Promise<{ kubeconfig: string }> {
    const name = `viewer-${Date.now()}`;
    await namespace.kubectl("create", "serviceaccount", name);
    const account = `--serviceaccount=${namespace.name}:${name}`;
    await namespace.kubectl("create", "rolebinding", name, "--clusterrole=view", account);
    const token = (await namespace.kubectl("create", "token", name)).trim();
    const config = parse(readFileSync(kubeconfigPath(), "utf8")) as { users: { name: string }[] };
    const users = config.users.map((user) => ({ name: user.name, user: { token } }));
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-viewer-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(`${folder}/config`, stringify({ ...config, users }), { mode: 0o600 });
    return { kubeconfig: `${folder}/config` };
}

/** Waits until the status names a problem, which costs the cluster its spare member. Then runs the commands of the remedy. */
export async function followStatus(journey: Journey, problem: string, writes = "yes") {
    const viewer = await viewerOf(journey.namespace);
    const answers = new RegExp(
        `^Accepts writes +${writes}.*\nSurvives a loss +no.*\nNeeds a person +yes: ${problem}.*`,
    );
    let said = "";
    await eventually("the three answers", 120, async () => {
        const { stdout, exitCode } = await quorum(["status", journey.name], viewer);
        if (!answers.test(stdout) || exitCode !== (writes === "yes" ? 1 : 2)) {
            throw new Error(stdout);
        }
        said = stdout.split("\n")[2]!;
        return true;
    });
    const commands = said.match(/(?<=[:;] )(kubectl|pulumi) .*?(?=; |$)/g) ?? [];
    expect(commands, said).not.toEqual([]);
    for (const command of commands) {
        const [program, ...args] = command.replaceAll("'", "").split(" ");
        await (program === "kubectl" ? kubectl(args) : journey.up({}, ...args.slice(1)));
    }
    await showsVerdict(journey.namespace, "healthy", 180);
}

/** The alerts come from copies of the rules that wait for 40 s only. test/program/alerts.test.ts has every rule, with its real wait. */
export const scaledToZero: Step = {
    title: "a member that is scaled to 0 raises its alerts, and the remedy of the status ends them",
    isCalm: true,
    run: async (journey) => {
        const replica = (await journey.followers())[0]!;
        const monitor = new Monitor(journey.name);
        await monitor.start();
        await monitor.raises(
            [`QuorumMemberDown ${replica}`, `QuorumNextLossStopsWrites ${replica}`],
            {
                cause: () => journey.namespace.takeAway([replica]),
                remedy: () => followStatus(journey, `StatefulSet ${replica} is scaled to 0`),
            },
        );
    },
};

export const deletedClaim: Step = {
    title: "the status names a deleted claim, and its remedy brings the member back",
    isCalm: true,
    run: async (journey) => {
        const replica = (await journey.followers())[0]!;
        const selector = `--selector=quorum.dev/member=${replica}`;
        await journey.namespace.release(`pvc/${replica}`);
        await journey.namespace.kubectl("delete", "pvc,pod", selector);
        await followStatus(journey, `Claim ${replica} was deleted`);
    },
};

export const lostNode: Step = {
    title: "a member whose node is lost starts on another one, as docs/day-2.md says",
    isCalm: true,
    run: async (journey) => {
        const { name, namespace, config } = journey;
        const member = journey.member("c");
        const { driver, nodes } = config["storage"] as typeof LOCAL_STORAGE;
        const [lost, other] = nodes["c"]!;
        expect((await podOf(journey, member)).spec.nodeName).toBe(lost);
        await namespace.kubectl("delete", "pvc,pod", `--selector=quorum.dev/member=${member}`);
        await kubectl(["delete", "pv", `${name}-${member}`]);
        expect((await journey.stack.refresh()).exitCode).toBe(0);
        const storage = { driver, nodes: { ...nodes, c: [other, lost] } };
        await journey.up({ storage, allowChanges: [`diskLost:${member}`] });
        // The entry is for one update.
        journey.config = { ...config, storage };
        expect((await podOf(journey, member)).spec.nodeName).toBe(other);
    },
};
