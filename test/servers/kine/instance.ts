// One process of Kine on a loopback port, with a client.

import { execa } from "execa";
import { freePort } from "../../../sandbox/cluster/bare-control-plane.js";
import { EtcdClient } from "../../harness/pods/etcd-client.js";

const START_SECONDS = 60;

export type KineInstance = EtcdClient & { readonly stop: () => Promise<void> };

export async function startKine(program: string, endpoint: string): Promise<KineInstance> {
    const address = `127.0.0.1:${await freePort()}`;
    const options = [
        `--listen-address=${address}`,
        "--metrics-bind-address=0",
        // By default, a compaction retains the last 1000 revisions.
        "--compact-min-retain=0",
    ];
    const kine = execa(program, options, {
        env: { KINE_ENDPOINT: endpoint },
        all: true,
    });
    const client = new EtcdClient(address);
    const stop = async () => {
        client.close();
        kine.kill("SIGKILL");
        await kine.catch(() => undefined);
    };
    try {
        await Promise.race([kine, client.connected(START_SECONDS)]);
    } catch (error) {
        await stop();
        throw error;
    }
    return Object.assign(client, { stop });
}
