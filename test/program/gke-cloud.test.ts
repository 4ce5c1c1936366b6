// Platform gke on a cloud that refuses requests: the whole program, with the sandbox's stand-in for Google. The stand-in has the rules
// that a project meets on its first day and with changes. The tests do not prove that Google has no other rules.
import { afterEach, expect, test } from "vitest";
import { EVERY_ADDRESS, EVERY_CLUSTER } from "../../sandbox/cloud/paths.js";
import type { ProjectRules } from "../../sandbox/pulumi/resource-gcp/project.js";
import { textAt } from "../../sandbox/pulumi/resource-gcp/values.js";
import { APIS } from "../verify-gke/google.js";
import {
    runProgram,
    valueAt,
    withoutSecrets,
    type RunOptions,
    type RunResult,
    type Value,
} from "../../sandbox/pulumi-engine/index.js";
import { GoogleCloud } from "../../sandbox/pulumi-engine/gcp/cloud.js";
import { GKE, ON_GKE } from "./google.js";
import { configOf } from "./stack-file.js";

type Config = Record<string, string>;
const CONFIG: Config = { name: "orders", engine: "mongodb", version: "8.0.9", ...GKE };
const PER_ZONE: Config = {
    layout: "cluster-per-zone",
    names: '{"domain":"db.example.com"}',
    access: '{"members":{"type":"LoadBalancer"}}',
};
const gke = (more: object) => ({ gke: JSON.stringify({ project: "acme-prod", ...more }) });

/** A project that is prepared as in docs/gke.md, in an organisation that allows only its own regions. */
const PREPARED: ProjectRules = { services: APIS, ssd: 330, regionsOnly: true };

let google: GoogleCloud;
afterEach(() => google.close());

async function run(config: Config, options: Partial<RunOptions> = {}): Promise<RunResult> {
    const result = await runProgram({ config, ...ON_GKE, google, ...options });
    const errors = result.messages.filter(({ severity }) => severity === "error");
    expect(errors.map(({ text }) => text)).toEqual([]);
    return result;
}

const ofType = ({ resources }: RunResult, type: string) =>
    resources.filter((each) => each.type === type);

/** The addresses where Pulumi looks for the control planes. For a closed endpoint, the stand-in returns another address. */
const serversOf = (result: RunResult): unknown[] =>
    ofType(result, "pulumi:providers:kubernetes").map(({ inputs }) => {
        const kubeconfig = withoutSecrets(inputs["kubeconfig"]!) as string;
        return valueAt(JSON.parse(kubeconfig) as Value, "clusters[0].cluster.server");
    });
const open = (...hosts: number[]) => hosts.map((host) => `https://203.0.113.${host}:6443`);

test("staging can be created in a new project of Google Cloud", async () => {
    const { "gcp:project": project, ...config } = configOf("staging");
    google = await GoogleCloud.open(project!, { ...PREPARED, ssd: 250 });
    await run({ "gcp:project": project!, ...config });
});

test("a control plane within the network is reached there, and later at its public address", async () => {
    google = await GoogleCloud.open("acme-prod", PREPARED);
    await google.network("shared");
    const place = { network: "shared", subnetwork: "shared" };
    const first = await run({ ...CONFIG, ...gke({ ...place, endpoint: "private" }) });
    expect(serversOf(first)).toEqual(open(1));
    const office = { endpoint: "public", authorizedNetworks: ["192.0.2.0/24"] };
    const next = await run({ ...CONFIG, ...gke({ ...place, ...office }) }, { previous: first });
    expect(serversOf(next)).toEqual(open(1));
});

test("with a cluster in each zone, one zone can replace another, and all control planes can change their endpoint", async () => {
    google = await GoogleCloud.open("acme-prod", { ...PREPARED, ssd: 500 });
    const config = { ...CONFIG, ...PER_ZONE };
    const first = await run({ ...config, ...gke({ deletionProtection: false }) });
    expect(serversOf(first).sort()).toEqual(open(1, 2, 3));
    const office = { endpoint: "public", authorizedNetworks: ["192.0.2.0/24"] };
    const public_ = { ...config, ...gke({ ...office, deletionProtection: false }) };
    const next = await run(public_, { previous: first });
    expect(serversOf(next).sort()).toEqual(open(1, 2, 3));
    const zones = '["europe-west1-b","europe-west1-c","europe-west1-f"]';
    const moved = await run({ ...public_, zones }, { previous: next });
    expect([...google.found(EVERY_CLUSTER).keys()]).toEqual(["orders-b", "orders-c", "orders-f"]);
    // Until it has left, the member of the old zone is admitted, too.
    const policies = ofType(moved, "kubernetes:networking.k8s.io/v1:NetworkPolicy");
    const policy = policies.find(({ name }) => name.startsWith("database-ingress"))!;
    expect(valueAt(policy.inputs, "spec.ingress[2].from")).toContainEqual({
        ipBlock: { cidr: "10.71.0.0/16" },
    });
});

test("load balancers that move to the Internet and back have addresses of the right kind", async () => {
    google = await GoogleCloud.open("acme-prod", PREPARED);
    let previous: RunResult | undefined;
    for (const door of [{}, { internal: false, sourceRanges: ["192.0.2.0/24"] }, {}]) {
        const access = JSON.stringify({ members: { type: "LoadBalancer", ...door } });
        previous = await run({ ...CONFIG, access }, { ...(previous && { previous }) });
        const addresses = [...google.found(EVERY_ADDRESS).values()];
        const balancers = ofType(previous, "kubernetes:core/v1:Service").filter(
            ({ inputs }) => valueAt(inputs, "spec.type") === "LoadBalancer",
        );
        expect(balancers).toHaveLength(3);
        for (const { inputs } of balancers) {
            const wanted = valueAt(inputs, "spec.loadBalancerIP");
            const found = addresses.find((each) => textAt(each, "address") === wanted);
            expect(textAt(found, "addressType")).toBe("internal" in door ? "EXTERNAL" : "INTERNAL");
        }
    }
});
