// The ways in which Pulumi would delete kept data, each without a preview. The kubelets are an imitation (kubelets.ts).
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { release } from "../../components/plan/kept-data.js";
import { IS_SOAK } from "../harness/depth.js";
import { commandsWithoutState } from "../harness/documented-commands.js";
import { ScriptedCluster } from "./kubelets.js";
import { refused, type Result, type Scenario, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
beforeAll(async () => {
    cluster = await ScriptedCluster.start();
});
afterAll(() => cluster.stop());

const DELETE = { storage: { onDelete: "delete" } };
const NAMESPACE = "This namespace has the data of the database";

const stackOf = (name: string, { args, ...scenario }: Partial<Scenario> = {}) =>
    Stack.create(cluster, name, {
        entry: "existingPlatform",
        args: { replicas: 1, ...args },
        ...scenario,
    });

/** The UIDs of a database's claim and passwords. */
async function dataOf(name: string): Promise<string[]> {
    const all = [
        ...(await cluster.list("persistentvolumeclaims", name)),
        ...(await cluster.list("secrets", name)),
    ];
    const uids = all
        .filter(
            ({ metadata }) =>
                /-(a-0|credentials)$/.test(metadata.name) && !metadata.deletionTimestamp,
        )
        .map(({ metadata }) => metadata.uid);
    expect(uids).toHaveLength(2);
    return uids;
}

/** Resolves to the output of a command that must fail, and keep the data. */
async function stopped(name: string, command: () => Promise<Result>): Promise<string> {
    const before = await dataOf(name);
    const text = refused(await command());
    expect(await dataOf(name)).toEqual(before);
    return text;
}

/** A new stack takes the data over, after the commands of docs/day-2.md have removed what a failed `destroy` leaves. */
async function adopted(name: string, args: object = {}): Promise<Stack> {
    const before = await dataOf(name);
    const stack = await stackOf(name, { args: { adopt: true, ...args } });
    // Some of the objects are gone already, and this Kubernetes has no monitoring.
    await stack.shell(`set +e\n${commandsWithoutState().replaceAll("orders", name)}true`);
    succeeded(await stack.up());
    expect(await dataOf(name)).toEqual(before);
    return stack;
}

describe("in Quorum's own namespace", () => {
    let stack: Stack;
    let next: Stack;

    test("the data survives the destroy of a second resource for the namespace", async () => {
        stack = await stackOf("own");
        succeeded(await stack.up({ args: DELETE }));
        succeeded(await stack.pulumi({}, "stack", "export", "--file=stale.json"));
        succeeded(await stack.up({ namespaceResource: {} }));
        expect(await stopped("own", () => stack.destroy())).toContain(NAMESPACE);
    });

    test("another stack adopts it, and it survives the destroy of a stale state with onDelete delete", async () => {
        next = await adopted("own");
        succeeded(await stack.pulumi({}, "stack", "import", "--file=stale.json"));
        const text = await stopped("own", () => stack.destroy("--continue-on-error"));
        expect(text).toContain("This Secret has the passwords");
    });

    test("that stack recreates the member, and with onDelete delete its destroy leaves nothing", async () => {
        succeeded(await next.up({ args: { adopt: false, ...DELETE } }, "--refresh"));
        expect(await cluster.names("statefulsets", "own")).toEqual(["own-a-0"]);
        succeeded(await next.destroy());
        expect(await cluster.names("namespaces")).not.toContain("own");
        expect(await next.shell("kubectl get validatingadmissionpolicies -o name")).toBe("");
    });
});

// The API server gets the same requests as above.
describe.runIf(IS_SOAK)("in the namespace of the program, the data survives", () => {
    const args = { createNamespace: false };
    const namespaceResource = { deleteBeforeReplace: true };
    let stack: Stack;

    test("the replacement of the namespace", async () => {
        stack = await stackOf("team", { args, namespaceResource });
        succeeded(await stack.up({ args: DELETE }));
        succeeded(await stack.pulumi({}, "stack", "export", "--file=stale.json"));
        succeeded(await stack.up());
        const replace = () => stack.up({}, "--replace", "**:Namespace::namespace");
        expect(await stopped("team", replace)).toContain(NAMESPACE);
    });

    test("its removal from the program, also together with the database", async () => {
        const remove = () => stack.up({ namespaceResource: undefined });
        expect(await stopped("team", remove)).toContain(NAMESPACE);
        expect(await stopped("team", () => stack.destroy("--run-program"))).toContain(NAMESPACE);
    });

    test("a stale state that deletes the claims", async () => {
        succeeded(await stack.pulumi({}, "stack", "import", "--file=stale.json"));
        const text = await stopped("team", () => stack.destroy("--continue-on-error"));
        expect(text).toContain("This claim has data");
        await adopted("team", args);
    });

    test("deletedWith and --ignore-protect", async () => {
        const options = { deletedWith: true, protect: true };
        const other = await stackOf("with", { args, namespaceResource, options });
        succeeded(await other.up());
        expect(await stopped("with", () => other.destroy("--ignore-protect"))).toContain(NAMESPACE);
        await adopted("with", args);
    });
});

test.runIf(IS_SOAK)(
    "a refresh makes no empty database of one whose claims were released and deleted",
    async () => {
        const stack = await stackOf("gone");
        succeeded(await stack.up());
        await stack.shell(
            `${release("gone", ["pvc/gone-a-0"])}; kubectl --namespace gone delete pvc,statefulset --all`,
        );
        expect(refused(await stack.up({}, "--refresh"))).toContain("all its claims were deleted");
        succeeded(await stack.destroy());
        await stack.shell(/To delete it: (.*)\.$/m.exec(refused(await stack.up()))![1]!);
        expect(await cluster.names("namespaces")).not.toContain("gone");
    },
);
