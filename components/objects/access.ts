// Access to the members in one Kubernetes cluster: the Services for clients and for members, the members' addresses outside of
// Kubernetes, the network policies and the disruption budgets.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { isRehearsalCopy, memberSelector, objectNames, oneMemberSelector } from "../plan/names";
import { exposedService, externalName, isOpen, outsideOf } from "../plan/outside";
import { MAIN_ROLE, type Member, type Role } from "../plan/topology";
import { type ClientService, endpointName, type Port } from "../engines/engine";
import type { Cluster } from "./cluster";
import { registerNetworkPolicy, registerWayOut } from "./network-policy";

/** Access in Pulumi's tree. */
export class Access extends pulumi.ComponentResource {
    /** The objects that members need before they start. */
    public readonly base: readonly pulumi.Resource[];
    /** Addresses of the clients' Services outside of Kubernetes, by the endpoint's name; empty unless `access.clients` is open. */
    public readonly endpoints: Readonly<Record<string, pulumi.Output<string>>>;
    /** Addresses of the members outside of Kubernetes; empty unless `access.members` is open. */
    public readonly external: ReadonlyMap<Member, pulumi.Output<string>>;

    public constructor(database: Cluster) {
        const { engine, facts, spec, has } = database;
        const name = database.named(spec.name);
        super("quorum:index:Access", name, {}, { parent: database.parent });
        const cluster = database.below(this);
        const { clients, members } = spec.access;
        const peers = registerPeersService(cluster);
        const services = engine.services.map((plan) => registerClientService(cluster, plan));
        for (const role of engine.roles) {
            registerRoleBudget(cluster, role);
        }
        registerNetworkPolicy(cluster);
        this.endpoints = isOpen(clients)
            ? Object.fromEntries(
                  engine.services.map((plan, index) => [
                      endpointName(plan),
                      outsideOf(services[index]!),
                  ]),
              )
            : {};
        this.external = new Map(
            // Only members of this role serve clients.
            (isOpen(members) ? facts.ofRole(MAIN_ROLE) : [])
                .filter(has)
                .map((member) => [
                    member,
                    outsideOf(registerExternalService(cluster.ofMember(member), member)),
                ]),
        );
        // The namespace of a rehearsal has policies that close it.
        const wayOut = isRehearsalCopy(cluster.spec) ? [] : [registerWayOut(cluster)];
        this.base = [...wayOut, peers, ...services];
        this.registerOutputs();
    }
}

/** The Service by which members find one another. */
function registerPeersService({
    engine,
    spec,
    named,
    metadata,
    options,
}: Cluster): pulumi.Resource {
    const { peers } = objectNames(spec);
    return new k8s.core.v1.Service(
        named(peers),
        {
            metadata: metadata(peers, "peers"),
            spec: {
                clusterIP: "None",
                // Members must find one another before any of them is ready.
                publishNotReadyAddresses: true,
                selector: memberSelector(spec),
                ports: servicePorts(engine.ports(spec)),
            },
        },
        options,
    );
}

/** Registers the disruption budget of a role. Each role has its own quorum, and so its own budget. For a pinned role it is one member. */
function registerRoleBudget({ engine, spec, named, metadata, options }: Cluster, role: Role): void {
    const name = [spec.name, ...(role.name === MAIN_ROLE ? [] : [role.name])].join("-");
    const several = engine.roles.length > 1;
    new k8s.policy.v1.PodDisruptionBudget(
        named(`${name}-budget`),
        {
            metadata: metadata(name),
            spec: {
                maxUnavailable: role.pinned ? 1 : spec.maxUnavailable,
                selector: {
                    matchLabels: {
                        ...memberSelector(spec),
                        ...(several && { "quorum.dev/role": role.name }),
                    },
                },
            },
        },
        options,
    );
}

const servicePorts = (ports: readonly Port[]) =>
    ports.map(({ name, port }) => ({ name, port, targetPort: port, protocol: "TCP" }));

/** Registers a Service for clients. If it has no selector, the members write the address to which it leads (record.ts). */
function registerClientService(
    { spec, named, metadata, options }: Cluster,
    plan: ClientService,
): k8s.core.v1.Service {
    const { target } = plan;
    const { clients } = spec.access;
    const name = `${spec.name}${plan.suffix}`;
    const address = clients.addresses[endpointName(plan)];
    const exposed = exposedService(spec, clients, { peerRanges: [] }, { address });
    return new k8s.core.v1.Service(
        named(`${name}-clients`),
        {
            metadata: { ...metadata(name, "client"), annotations: exposed.annotations },
            spec: {
                ...exposed.spec,
                ports: servicePorts(plan.ports),
                ...(target.kind !== "leader" && {
                    selector: {
                        ...memberSelector(spec),
                        "quorum.dev/role": MAIN_ROLE,
                        ...(target.kind === "labels" && target.labels),
                    },
                }),
            },
        },
        options,
    );
}

/**
 * Registers a member's Service for clients outside of Kubernetes. It leads to the member only while the member is ready, so clients reach
 * no member that has not caught up. With members in several Kubernetes clusters, members find one another by these Services. Then a Service
 * leads to its member before the member is ready, and has all of its ports.
 */
function registerExternalService(
    { engine, spec, surroundings, named, metadata, options }: Cluster,
    member: Member,
): k8s.core.v1.Service {
    const name = `${member.name}-external`;
    const address = surroundings.addressOf(member);
    const hostname = externalName(spec, member);
    const fixed = {
        ...(address !== undefined && { address }),
        ...(hostname !== undefined && { hostname }),
    };
    const exposed = exposedService(spec, spec.access.members, surroundings, fixed);
    const ports = engine.ports(spec);
    const carriesPeers = spec.layout === "cluster-per-zone";
    return new k8s.core.v1.Service(
        named(name),
        {
            metadata: { ...metadata(name), annotations: exposed.annotations },
            spec: {
                ...exposed.spec,
                ...(carriesPeers && { publishNotReadyAddresses: true }),
                selector: oneMemberSelector(spec, member),
                ports: servicePorts(
                    carriesPeers ? ports : ports.filter(({ scope }) => scope === "client"),
                ),
            },
        },
        options,
    );
}
