// MongoDB's client on this machine, where the sandbox's DNS resolves the members' names.
import { DNS_ADDRESS } from "../../../sandbox/index.js";
import { Namespace } from "./kubernetes.js";
import { authorityOf, clientOf, lookupAt } from "./mongodb-client.js";
import type { EngineClient } from "./workload.js";

/**
 * Connects as the application's user: to the replica set through a Service, or to one member by its own address.
 * `otherServices` are the addresses of the Services in other Kubernetes clusters.
 */
export function mongodbClient(
    cluster: string,
    namespace = new Namespace(cluster),
    dns = DNS_ADDRESS,
    otherServices: readonly string[] = [],
): (password: string) => EngineClient {
    let hosts: string[] | undefined;
    // The hosts of the binding's URL after the Service.
    const seeds = async () =>
        (hosts ??= /@([^/]+)/
            .exec(await namespace.secret(`${cluster}-binding`, "uri"))![1]!
            .split(",")
            .slice(1));
    const set = { replicaSet: cluster, lookup: lookupAt(dns), seeds };
    const services = [cluster, `${cluster}-read`];
    // Each answer is stored, because a refused client reconnects immediately and would ask again.
    const isService = new Map<string, Promise<boolean>>();
    const asksService = (host: string): Promise<boolean> => {
        const known =
            isService.get(host) ??
            Promise.all(services.map((name) => namespace.serviceIp(name))).then((addresses) =>
                [...addresses, ...otherServices].includes(host),
            );
        isService.set(host, known);
        return known;
    };
    return (password) => {
        // The CA certificate is read again for each new client, because a recreated cluster may have another CA.
        let known: Promise<string> | undefined;
        const authority = () =>
            (known ??= authorityOf(namespace, cluster).catch((error: unknown) => {
                known = undefined;
                throw error;
            }));
        return clientOf(password, authority, set, asksService);
    };
}
