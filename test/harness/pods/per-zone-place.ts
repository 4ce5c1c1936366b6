// The layout cluster-per-zone as a place for the conformance tests. A zone without power keeps its control plane here, because some
// promises need an update meanwhile. The tests that use per-zone.ts switch a whole Kubernetes cluster off.
import { execa } from "execa";
import { powerOffNode } from "../../../sandbox/cluster/node.js";
import { nodeOf } from "../../../sandbox/cluster/plan.js";
import {
    kubeconfigPath,
    ONE_ZONE_EACH,
    readyNodes,
    SANDBOXES,
    stopSandbox,
    zoneUp,
    type Sandbox,
} from "../../../sandbox/index.js";
import { binary } from "../../../sandbox/tools.js";
import { eventually, type Kubectl, Namespace, type Pod } from "./kubernetes.js";
import { EXISTING } from "./per-zone.js";
import { destroyAndKeep, type Place, SANDBOX, zoneOf } from "./place.js";
import { Stack } from "./stack.js";

const numberOf = (member: string): number => EXISTING.zones.indexOf(zoneOf(member));

const kubectlIn =
    (sandbox: Sandbox): Kubectl =>
    async (args, input = "") => {
        const env = { KUBECONFIG: kubeconfigPath(sandbox) };
        return (await execa(binary("kubernetes", "kubectl"), args, { env, input })).stdout;
    };

/** The namespaces of one name in all Kubernetes clusters. What is not about members is read from the first. */
class NamespaceInEachZone extends Namespace {
    private readonly parts = SANDBOXES.map(
        (sandbox) => new Namespace(this.name, kubectlIn(sandbox), sandbox),
    );

    public override async names(kind: string, selector?: string): Promise<string[]> {
        return (await this.inEach((part) => part.names(kind, selector))).flat().sort();
    }

    public override async members(): Promise<Map<string, Pod>> {
        return new Map((await this.inEach((part) => part.members())).flatMap((each) => [...each]));
    }

    /** Clients are in the second zone: its member is the one that runs alone after it has lost its disk. */
    public override serviceIp(name: string): Promise<string> {
        return this.parts[1]!.serviceIp(name);
    }

    public override async restartAll(): Promise<void> {
        await this.inEach((part) => part.restartAll());
    }

    public override deletePod(member: string): Promise<void> {
        return this.parts[numberOf(member)]!.deletePod(member);
    }

    public override loseDisk(member: string): Promise<void> {
        return this.parts[numberOf(member)]!.loseDisk(member);
    }

    private inEach<T>(work: (part: Namespace) => Promise<T>): Promise<T[]> {
        return Promise.all(this.parts.map(work));
    }
}

/** Its subjects must have the cluster name of {@link EXISTING}. */
export const PER_ZONE: Place = {
    ...SANDBOX,
    // Each Kubernetes cluster has one node.
    config: { spread: "preferred" },
    configFor: EXISTING.config,
    power: {
        off: (_, member) => {
            const number = numberOf(member);
            return powerOffNode(nodeOf(SANDBOXES[number]!, ONE_ZONE_EACH[number]!.nodes[0]!));
        },
        isNoticed: (_, member) =>
            eventually(
                `the node of ${member} to be known as lost`,
                60,
                async () => (await readyNodes(SANDBOXES[numberOf(member)])).length === 0,
            ),
        on: (_, member) => zoneUp(zoneOf(member)),
    },
    open: async ({ cluster, images }) => {
        await EXISTING.prepare(images);
        const stack = await Stack.open(`test-${cluster}`, kubeconfigPath());
        await stack.reset();
        return stack;
    },
    namespaceOf: (cluster) => new NamespaceInEachZone(cluster),
    destroyKeepingData: (stack, { cluster }) =>
        destroyAndKeep(stack, new NamespaceInEachZone(cluster)),
    leave: async (stack) => {
        await stopSandbox();
        await stack.remove();
    },
};
