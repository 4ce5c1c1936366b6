// Three members of etcd on loopback ports, for comparison, with TLS for clients and between them. They have etcd's defaults, so each write waits for two disks.
import { execa } from "execa";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { freePort } from "../sandbox/cluster/bare-control-plane.js";
import { stateDirectory } from "../sandbox/index.js";
import { Authority } from "../sandbox/test/authority.js";
import { binary } from "../sandbox/tools.js";
import { EtcdClient } from "../test/harness/pods/etcd-client.js";
import { MEMBERS } from "./cluster.js";

const START_SECONDS = 60;

/** Resolves to a client of each member, and to a function that removes them all. */
export async function startEtcd(): Promise<{ clients: EtcdClient[]; stop: () => Promise<void> }> {
    // On the same file system as the disks of the database.
    const folder = mkdtempSync(stateDirectory("etcd-"));
    const members: { name: string; address: string; peer: string }[] = [];
    while (members.length < MEMBERS) {
        const [address, peer] = [
            `127.0.0.1:${await freePort()}`,
            `https://127.0.0.1:${await freePort()}`,
        ];
        members.push({ name: `member${members.length}`, address, peer });
    }
    const authority = new Authority(`${folder}/authority`);
    const [ca, pair] = [
        authority.file("ca.crt"),
        authority.issue("etcd", "IP:127.0.0.1", "DNS:etcd"),
    ];
    const tls = ["--", "--peer-"].flatMap((prefix) => [
        ...[`${prefix}cert-file=${pair}`, `${prefix}key-file=${pair}`],
        ...[`${prefix}trusted-ca-file=${ca}`, `${prefix}client-cert-auth`],
    ]);
    const processes = members.map(({ name, address, peer }) =>
        execa(
            binary("etcd"),
            [
                ...[`--name=${name}`, `--data-dir=${folder}/${name}`],
                ...[
                    `--listen-client-urls=https://${address}`,
                    `--advertise-client-urls=https://${address}`,
                ],
                ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
                ...tls,
                `--initial-cluster=${members.map((each) => `${each.name}=${each.peer}`).join()}`,
            ],
            { stdio: "ignore", reject: false },
        ),
    );
    const [cafile, certfile] = [readFileSync(ca, "utf8"), readFileSync(pair, "utf8")];
    const datastore = { servers: "", cafile, certfile, keyfile: certfile };
    const clients = members.map(
        ({ address }) => new EtcdClient(address, { datastore, name: "etcd" }),
    );
    const stop = async () => {
        clients.forEach((client) => client.close());
        processes.forEach((each) => each.kill("SIGKILL"));
        await Promise.all(processes);
        rmSync(folder, { recursive: true, force: true });
    };
    try {
        await Promise.all(clients.map((client) => client.connected(START_SECONDS)));
    } catch (error) {
        await stop();
        throw error;
    }
    return { clients, stop };
}
