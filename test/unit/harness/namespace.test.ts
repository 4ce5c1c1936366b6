// The cluster tests' questions to a Kubernetes that is not the sandbox's.
import { expect, test } from "vitest";
import { Namespace, type Kubectl } from "../../harness/pods/kubernetes.js";

const pod = (member: string, container: string, mountPath: string) => ({
    metadata: { labels: { "quorum.dev/member": member } },
    spec: {
        containers: [
            {
                name: container,
                volumeMounts: [
                    { name: "scripts", mountPath: "/quorum/scripts" },
                    { name: "data", mountPath },
                ],
            },
        ],
    },
});

test("a disk is measured at the path where its engine mounts it", async () => {
    const items = [
        pod("my-a-0", "mysql", "/var/lib/mysql"),
        pod("pg-a-0", "postgresql", "/quorum/data"),
    ];
    const asked: string[] = [];
    const kubectl: Kubectl = (args) => {
        if (args.includes("get")) return Promise.resolve(JSON.stringify({ items }));
        asked.push(args.join(" "));
        return Promise.resolve(" Size\n20480\n");
    };
    expect([...(await new Namespace("orders", kubectl).diskSizes())]).toEqual([
        ["my-a-0", 20],
        ["pg-a-0", 20],
    ]);
    const df = "df --block-size=1M --output=size";
    expect(asked).toEqual([
        `-n orders exec my-a-0-0 -c mysql -- ${df} /var/lib/mysql`,
        `-n orders exec pg-a-0-0 -c postgresql -- ${df} /quorum/data`,
    ]);
});
