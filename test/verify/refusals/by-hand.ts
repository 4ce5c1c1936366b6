// Manual changes to a database cluster: which updates are refused because of them, and what an update repairs.
import { expect, test } from "vitest";
import { eventually } from "../../harness/pods/kubernetes.js";
import type { Subject } from "../../harness/pods/subject.js";
import { created } from "./shared.js";

export function changedByHand(subject: Subject): void {
    const trial = created(subject, { ...subject.config, image: subject.image });
    const { namespace, name } = trial;
    const last = trial.member("c");

    test("preview names a member that is down, and refuses to restart another one", async () => {
        await namespace.kubectl("scale", "statefulset", last, "--replicas=0");
        await eventually(`${last} to be down`, 60, async () => {
            return !(await namespace.members()).has(last);
        });
        const { exitCode, output } = await trial.preview({
            resources: { cpu: "110m", memory: "1Gi" },
        });
        expect(exitCode).not.toBe(0);
        expect(output).toContain(
            `StatefulSet ${last} was scaled to 0 by hand: pulumi up --refresh sets it back to 1.`,
        );
        expect(output).toContain(
            `${last} is down, and the restart of ${trial.member("b")} would leave 1 of 3 members.`,
        );
    });

    test("`pulumi up --refresh` restores a member that was scaled down by hand", async () => {
        await trial.up({}, "--refresh");
        await namespace.ready(3);
    });

    test("the next update recreates and fills a deleted cluster record", async () => {
        const record = `${name}-write`;
        const annotations = async () => {
            const { metadata } = await namespace.get<{
                metadata: { annotations: Record<string, string> };
            }>("endpointslice", record);
            return metadata.annotations;
        };
        const before = await annotations();
        await namespace.kubectl("delete", "endpointslice", record);
        expect((await trial.up()).output).toContain("the cluster record was deleted");
        const after = await annotations();
        const members = (of: Record<string, string>) => of["quorum.dev/members"]!.split(",").sort();
        expect(after["quorum.dev/cluster-id"]).toBe(before["quorum.dev/cluster-id"]);
        expect(members(after)).toEqual(members(before));
    });
}
