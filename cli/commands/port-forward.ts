// `quorum port-forward`: a port of this machine that leads to the member that accepts writes. Unlike kubectl's, it follows a failover.

import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { objectNames, podOf } from "../../components/plan/names";
import { messageOf } from "../../components/pod/log";
import { openChannels } from "../channels";
import type { Cluster } from "../clusters";
import { Failure } from "../failure";
import { type Kubernetes, pathOf } from "../kubernetes";
import { bestOf, type Described, reachable, readSituation, writerOf } from "../target";
import type { Terminal } from "../terminal";
import { printable } from "../untrusted";

export interface Forwarding {
    /** The port on this machine; 0 for any free one. Default: the port of the members. */
    readonly port?: number | undefined;
    /** Whether it leads to the web console. */
    readonly console?: boolean | undefined;
}

/** Resolves when the port is open. */
export async function forwardPort(
    kubernetes: Kubernetes,
    cluster: Cluster,
    options: Forwarding,
    { print }: Terminal,
): Promise<Server> {
    const { description } = await readSituation(kubernetes, cluster);
    const port = options.console ? description.consolePort : description.port;
    if (port === undefined)
        throw new Failure(
            `${printable(description.title)} has no web console. Leave --console out.`,
        );
    let previous = "";
    let reading: Promise<Described> | undefined;
    const connect = async (client: Socket) => {
        // A pool opens many connections at once. They share one look at the members.
        reading ??= readSituation(kubernetes, cluster).finally(() => (reading = undefined));
        const situation = await reading;
        const { name } = options.console
            ? reachable(cluster, bestOf(situation), "runs")
            : reachable(cluster, writerOf(situation), "accepts writes");
        if (name !== previous) print(`New connections go to ${name}.`);
        previous = name;
        await forward(kubernetes, client, { ...cluster, pod: podOf(name), port });
    };
    const server = createServer((client) => {
        client.on("error", () => client.destroy());
        connect(client).catch((error: unknown) => {
            print(`A connection has failed. ${printable(messageOf(error))}`);
            client.destroy();
        });
    });
    await once(server.listen(options.port ?? port, "127.0.0.1"), "listening").catch(
        (error: unknown) => {
            throw new Failure(
                `Cannot open the port: ${messageOf(error)}. Choose another one with --port.`,
            );
        },
    );
    const password = options.console
        ? ""
        : ` Secret ${objectNames(cluster).binding} has the password.`;
    print(
        `127.0.0.1:${(server.address() as AddressInfo).port} leads to ${cluster.name}.${password} Ctrl-C ends this.`,
    );
    return server;
}

const CHANNELS = { data: 0, error: 1 };
/** Each channel begins with the number of the port. */
const HEADER_BYTES = 2;

async function forward(
    kubernetes: Kubernetes,
    client: Socket,
    { namespace, pod, port }: { namespace: string; pod: string; port: number },
): Promise<void> {
    const path = pathOf("pods", { namespace, name: `${pod}/portforward` }, { ports: port });
    const begun = new Set<number>();
    let error = "";
    const channels = await openChannels(kubernetes, path, (channel, message) => {
        const data = message.subarray(begun.has(channel) ? 0 : HEADER_BYTES);
        begun.add(channel);
        if (channel === CHANNELS.error) error += data.toString();
        else client.write(data);
        return client;
    });
    const input = channels.input(CHANNELS.data).on("finish", channels.close);
    client.on("error", channels.close).pipe(input);
    if (client.destroyed && !client.readableEnded) channels.close();
    await channels.closed;
    if (error) throw new Failure(error);
    client.end();
}
