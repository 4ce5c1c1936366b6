// The binding: everything that an application needs to connect to the database, in parts and as a URL. It is an output for Pulumi
// programs, and a Secret for other applications.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { PodFacts } from "../plan/facts";
import { objectNames, SOURCE_LABEL } from "../plan/names";
import type { Engine } from "../engines/engine";
import type { Cluster } from "./cluster";

/**
 * What a user needs to reach the primary, or any member if all members accept writes. The names are those of the Service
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
    /** The same as {@link connection}, under the name that the specification has for it. */
    uri: pulumi.Output<string>;
    /**
     * All parts in one URL whose client verifies the server; a secret. It needs the file `/bindings/<cluster>/ca.crt`, so mount the binding's
     * Secret at `/bindings/<cluster>`.
     */
    connection: pulumi.Output<string>;
    /** Certificate of the CA that signs the members' certificates, PEM. Left out for engines without one. */
    ca?: pulumi.Output<string>;
}

/** An account with which applications connect. */
export interface Login<Password = pulumi.Output<string>> {
    readonly username: string;
    readonly password: Password;
    readonly database: string;
    /** Parameters of its URLs, in addition to those of the engine's protocol. */
    readonly parameters?: Readonly<Record<string, string>> | undefined;
}

const portOf = ({ services }: Engine): number => services[0]!.ports[0]!.port;

/** The URL with which an account connects, and verifies the server. */
export function uriOf(
    engine: Engine,
    { spec, service, seeds, address, isRemote }: PodFacts,
    { username, password, database, parameters: own }: Login<string>,
): string {
    const given = engine.protocol.verifying(`/bindings/${spec.name}/ca.crt`, spec);
    const parameters = new URLSearchParams({ ...given, ...own }).toString().replaceAll("%2F", "/");
    // A Service has only the members of its own Kubernetes cluster. While they are down, MongoDB's drivers can ask another member.
    const others =
        engine.protocol.name === "mongodb" && seeds.some(isRemote) ? seeds.map(address) : [];
    const hosts = [service(""), ...others].map((host) => `${host}:${portOf(engine)}`).join(",");
    // Quorum's passwords need no escapes. A password that was taken over (`adopt`) may.
    return (
        `${engine.protocol.name}://${username}:${encodeURIComponent(password)}@${hosts}/${database}` +
        (parameters && `?${parameters}`)
    );
}

/** The application's login, from the content of the cluster's Secret. */
export const applicationLogin = (
    { spec: { database } }: Cluster,
    credentials: pulumi.Output<Record<string, string>>,
): Login => ({
    username: database,
    password: pulumi.secret(credentials.apply((values) => values["app-password"]!)),
    database,
});

export function bindingOf(
    { engine, facts }: Cluster,
    login: Login,
    authority?: pulumi.Output<string>,
): Binding {
    const { username, password, database } = login;
    const url = password.apply((text) => uriOf(engine, facts, { ...login, password: text }));
    return {
        type: engine.protocol.name,
        provider: engine.name,
        host: facts.service(""),
        port: portOf(engine),
        username,
        password,
        database,
        uri: url,
        connection: url,
        ...(authority && { ca: authority }),
    };
}

/**
 * Registers a binding as a Secret, by default in the cluster's namespace. It is created when the database answers, so a pod that mounts it
 * waits until then. It is deleted with the stack, even if the credentials are kept. A later stack recreates it.
 */
export function registerBinding(
    { spec, named, metadata, options }: Cluster,
    { type, port, ca, ...binding }: Binding,
    name = objectNames(spec).binding,
    namespace?: string,
): pulumi.Resource {
    const own = metadata(name, "client");
    const labels = { ...own.labels, [SOURCE_LABEL]: spec.namespace };
    return new k8s.core.v1.Secret(
        // Neither a Secret's name nor a namespace has a dot, so no two of them get the same name in Pulumi.
        named(namespace === undefined ? name : `${name}.${namespace}`),
        {
            metadata: namespace === undefined ? own : { name, namespace, labels },
            type: `servicebinding.io/${type}`,
            // The CA's certificate is not in `certificates`: the Service Binding specification has that key for a client's certificate.
            stringData: { type, port: `${port}`, ...binding, ...(ca && { "ca.crt": ca }) },
        },
        options,
    );
}

/** The parts of a binding as outputs that wait for its Secrets. */
export function bindingAfter(binding: Binding, secrets: readonly pulumi.Resource[]) {
    // Unlike their IDs, URNs are known in a preview that creates or replaces the Secrets.
    const bound = pulumi.all(secrets.map(({ urn }) => urn));
    return Object.fromEntries(
        Object.entries(binding).map(([part, value]) => [part, bound.apply((): unknown => value)]),
    ) as BindingOutputs;
}

/** {@link Binding} with an output for each part, so that only the password and the URLs are secrets. */
export type BindingOutputs = {
    readonly [K in keyof Binding]: pulumi.Output<pulumi.Unwrap<NonNullable<Binding[K]>>>;
};
