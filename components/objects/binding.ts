// The binding: everything that an application needs to connect to the database, in parts and as a URL. It is an output for Pulumi
// programs, and a Secret for other applications.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { PodFacts } from "../plan/facts";
import { objectNames } from "../plan/names";
import type { Engine } from "../engines/engine";
import type { Cluster } from "./cluster";

/**
 * What the application's user needs to reach the primary, or any member if all members accept writes. The names are those of the Service
 * Binding specification for Kubernetes (servicebinding.io, "Well-known Secret Entries").
 */
export interface Binding {
    /** The protocol of the clients: `mongodb`, `mysql`, `postgresql`. */
    type: string;
    /** The engine. Some engines use the protocol of another one. */
    provider: string;
    /** Full name of the Service for writes, which resolves in every namespace. */
    host: string;
    port: number;
    username: string;
    /** A secret. */
    password: pulumi.Output<string>;
    database: string;
    /**
     * All parts in one URL that needs no file; a secret. Its client does not verify the server, so a server that took over the host's name
     * could get the password. With `connection` of the cluster, the client verifies the server.
     */
    uri: pulumi.Output<string>;
    /** Certificate of the CA that signs the members' certificates, PEM. Left out for engines without one. */
    ca?: pulumi.Output<string>;
}

const portOf = ({ services }: Engine): number => services[0]!.ports[0]!.port;

/** The URL with which the application's user connects. */
export function uriOf(
    engine: Engine,
    { spec, service, seeds, address, isRemote }: PodFacts,
    password: string,
    given = engine.protocol.parameters(spec),
): string {
    const { database } = spec;
    const parameters = new URLSearchParams(given).toString().replaceAll("%2F", "/");
    // A Service has only the members of its own Kubernetes cluster. While they are down, MongoDB's drivers can ask another member.
    const others =
        engine.protocol.name === "mongodb" && seeds.some(isRemote) ? seeds.map(address) : [];
    const hosts = [service(""), ...others].map((host) => `${host}:${portOf(engine)}`).join(",");
    // Quorum's passwords contain only letters and digits. A password that was taken over (`adopt`) may contain others.
    return (
        `${engine.protocol.name}://${database}:${encodeURIComponent(password)}@${hosts}/${database}` +
        (parameters && `?${parameters}`)
    );
}

/** The binding, from the content of the cluster's Secret. */
export function bindingOf(
    { engine, facts, spec: { database } }: Cluster,
    credentials: pulumi.Output<Record<string, string>>,
    authority?: pulumi.Output<string>,
): Binding {
    const password = pulumi.secret(credentials.apply((values) => values["app-password"]!));
    return {
        type: engine.protocol.name,
        provider: engine.name,
        host: facts.service(""),
        port: portOf(engine),
        username: database,
        password,
        database,
        uri: password.apply((text) => uriOf(engine, facts, text)),
        ...(authority && { ca: authority }),
    };
}

/**
 * The URL with which a client verifies the members, if they have a CA. The CA's certificate is in the Secret `<cluster>-binding`, which is
 * mounted below `/bindings` (docs/connect.md).
 */
export function connectionOf({ engine, facts, spec }: Cluster, { password }: Binding) {
    const parameters = engine.protocol.verifying(`/bindings/${spec.name}/ca.crt`, spec);
    return password.apply((text) => uriOf(engine, facts, text, parameters));
}

/**
 * Registers the binding as a Secret. It is created when the database answers, so a pod that mounts it waits until then. It is deleted with
 * the stack, even if the credentials are kept. A later stack recreates it from them.
 */
export function registerBinding(
    { spec, named, metadata, options }: Cluster,
    { type, port, ca, ...binding }: Binding,
): pulumi.Resource {
    const name = objectNames(spec).binding;
    return new k8s.core.v1.Secret(
        named(name),
        {
            metadata: metadata(name, "client"),
            type: `servicebinding.io/${type}`,
            // The CA's certificate is not in `certificates`: the Service Binding specification has that key for a client's certificate.
            stringData: { type, port: `${port}`, ...binding, ...(ca && { "ca.crt": ca }) },
        },
        options,
    );
}
