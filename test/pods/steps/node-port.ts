// Writes from outside of Kubernetes, through a port of the primary's node.
import { eventually } from "../../harness/pods/kubernetes.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { openConnection, sessionOf } from "../../harness/pods/mysql-client.js";
import { postgresqlClient } from "../../harness/pods/postgresql-client.js";
import { switchover } from "./restarts.js";

async function writeThroughNode(journey: Journey, port: number): Promise<void> {
    const [pod, password] = [`pod/${await journey.leader()}-0`, await journey.password()];
    const host = await journey.namespace.kubectl("get", pod, "-o=jsonpath={.status.hostIP}");
    await eventually(`a write through ${host}:${port}`, 30, async () => {
        const session =
            journey.subject.engine === "mysql"
                ? sessionOf(await openConnection(host, password, { port, connectTimeout: 2000 }))
                : await postgresqlClient(password, "app", "app", 2000, port).connect(host);
        // The journey's writer has the positive numbers.
        await session.write(-Date.now()).finally(() => session.close());
        return true;
    });
}

/** kubectl gives the Service the form that `access.clients.type: NodePort` gives it, which saves two updates. */
export const switchoverWithNodePort: Step = {
    title: `${switchover.title}, and the NodePort for writes follows the primary`,
    run: async (journey, context) => {
        const patch = (spec: object) =>
            journey.namespace.kubectl(
                ...["patch", "service", journey.name, `--patch=${JSON.stringify({ spec })}`],
                "-o=jsonpath={.spec.ports[0].nodePort}",
            );
        const port = Number(await patch({ type: "NodePort", externalTrafficPolicy: "Local" }));
        await writeThroughNode(journey, port);
        await switchover.run(journey, context);
        await writeThroughNode(journey, port);
        await patch({ type: "ClusterIP" });
    },
};
