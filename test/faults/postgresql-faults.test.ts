// PostgreSQL: faults that last for seconds, three times each; and local disks whose claim or node is lost.
import { execaCommand } from "execa";
import { expect, test } from "vitest";
import { kubeconfigPath, kubectl } from "../../sandbox/index.js";
import { faults } from "../cluster/faults.js";
import { eventually } from "../cluster/kubernetes.js";
import { LOCAL_STORAGE } from "../cluster/stack.js";
import { postgresql } from "../cluster/subjects.js";

const ROUNDS = Number(process.env["QUORUM_FAULT_ROUNDS"] ?? 3);

faults(postgresql, ROUNDS, (story) => {
    /** Runs a command that a message contains. */
    const run = (command: string) =>
        execaCommand(command, { shell: true, env: { KUBECONFIG: kubeconfigPath() } });
    const placeOf = async (member: string) =>
        (await story.namespace.members()).get(member)!.spec.nodeName;

    test("the command that preview prints binds a local disk again whose claim was deleted", async () => {
        const { name } = story.namespace;
        const member = `${name}-c-0`;
        await kubectl(["-n", name, "delete", "pvc,pod", "-l", `quorum.dev/member=${member}`]);
        const command = /kubectl patch pv .*?\}'/.exec(await story.preview())![0];
        await run(command);
        await story.refreshed();
        await story.up();
        await eventually("every member to have joined", 120, () =>
            postgresql.allIn(story.namespace, 3),
        );
    });

    test("a member whose node is lost starts on another one, as docs/day-2.md says", async () => {
        const { name } = story.namespace;
        const member = `${name}-c-0`;
        const { driver, nodes } = LOCAL_STORAGE;
        const [lost, other] = nodes["c"]!;
        const change = {
            storage: { driver, nodes: { ...nodes, c: [other, lost] } },
            allowChanges: [`diskLost:${member}`],
        };
        expect(await placeOf(member)).toBe(lost);
        await kubectl(["-n", name, "delete", "pvc,pod", "-l", `quorum.dev/member=${member}`]);
        await kubectl(["delete", "pv", `${name}-${member}`]);
        await story.refreshed();
        await story.up(change);
        expect(await placeOf(member)).toBe(other);
        await eventually("every member to have joined", 120, () =>
            postgresql.allIn(story.namespace, 3),
        );
    });
});
