// K3s on a database in kind, as docs/kine.md describes it. The sample application scales after the loss of each member, and no write is lost.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import path from "node:path";
import { eventually } from "../harness/pods/kubernetes.js";
import { ROOT } from "../lists.js";
import { configure, type Terminal, type Type, typingIn } from "./terminal.js";

/** YugabyteDB's default requests do not fit a runner's 4 cores and 16 GB. The workflow builds its Kine. */
export const DATASTORES = {
    postgresql: {},
    yugabytedb: {
        "resources.cpu": "300m",
        "resources.memory": "2Gi",
        "kine.image": "localhost/kine-yugabytedb:workflow",
    },
};

/** A Kubernetes whose datastore is the stack's database. */
export interface SecondKubernetes {
    readonly start: (type: Type) => Promise<unknown>;
    /** Afterwards the API server knows only what the database has. */
    readonly restart: (type: Type) => Promise<unknown>;
    /** The beginning of a command line. */
    readonly kubectl: string;
    /** The folder with the sample application, and the address of its page. */
    readonly shop: { readonly folder: string; readonly url: string };
}

const FIRST = "kubectl --namespace orders";

/** The commands of docs/kine.md that configure K3s. */
export const k3sCommands = (): string =>
    /^## K3s$[^]*?^```sh\n([^]*?)^```/m.exec(
        readFileSync(path.join(ROOT, "docs/kine.md"), "utf8"),
    )![1]!;

/** K3s as a service of this machine. */
export const K3S: SecondKubernetes = {
    start: async (type) => {
        await type(`set -e; PATH=$PWD/node_modules/.bin:$PATH\n${k3sCommands()}`);
        // The runner reaches a Service of kind through a node.
        const address = await type(
            `${FIRST} get service orders-kine --output 'jsonpath={.spec.clusterIP}'`,
        );
        const node = await type(
            "kubectl get nodes --output 'jsonpath={.items[0].status.addresses[0].address}'",
        );
        await type(`sudo ip route add ${address} via ${node}`);
        await type(
            `echo ${address} orders-kine.orders.svc.cluster.local | sudo tee --append /etc/hosts`,
        );
        await type(
            "curl -sfL https://get.k3s.io | INSTALL_K3S_CHANNEL=v1.34 sh -s - server --disable=traefik,metrics-server",
        );
        // Without a datastore, K3s would use SQLite, and pass all further steps.
        await type("sudo test ! -e /var/lib/rancher/k3s/server/db/state.db");
    },
    restart: (type) => type("sudo systemctl restart k3s"),
    kubectl: "sudo k3s kubectl",
    shop: { folder: "examples/kine", url: "http://127.0.0.1:30080" },
};

/** Time limit of a step on the second Kubernetes, in seconds. K3s restarts when its database is away for long. */
const PATIENCE = 600;

/** @throws Error at the first step that fails. What it has created stays, for its logs. */
export async function runShop(
    engine: keyof typeof DATASTORES,
    terminal: Terminal,
    { start, restart, kubectl, shop }: SecondKubernetes,
): Promise<void> {
    const type = typingIn(terminal);
    const { images = {} } = terminal;
    await type("npx pulumi stack init dev");
    await configure(type, {
        ...{ engine, image: images[engine], agentImage: images["node"] },
        ...{ "addons[0]": "kine", "kine.image": images["kine"], ...DATASTORES[engine] },
    });
    await type("npx pulumi up --yes");
    await start(type);

    const hasStorefronts = (count: number) =>
        eventually(`${count} storefronts, and their page`, PATIENCE, async () => {
            await type(
                `${kubectl} --namespace shop scale deployment storefront --replicas=${count}`,
            );
            await type(
                `${kubectl} --namespace shop wait deployment storefront '--for=jsonpath={.status.readyReplicas}=${count}'`,
            );
            return (await type(`curl --silent --fail ${shop.url}`)).includes("teapot: 4 in stock");
        });
    const succeeds = (command: string) =>
        eventually(command, PATIENCE, () => type(`${kubectl} ${command}`).then(() => true));
    await succeeds(`apply --kustomize ${shop.folder}`);
    await hasStorefronts(1);
    const members = await type(
        `${FIRST} get pods --selector app.kubernetes.io/component=member --output name`,
    );
    assert.notEqual(members, "", "there are no members");
    const pods = members.split("\n");
    for (const [at, pod] of pods.entries()) {
        await succeeds(`label namespace shop --overwrite before-loss-${at}=yes`);
        await type(`${FIRST} delete ${pod}`);
        await hasStorefronts(at + 2);
        await type(`${FIRST} wait ${pod} --for=condition=Ready --timeout=10m`);
    }
    await restart(type);
    await succeeds("get namespace shop");
    const labels = await type(`${kubectl} get namespace shop --show-labels`);
    assert.equal(labels.match(/before-loss/g)?.length, pods.length, `writes are lost: ${labels}`);
}
