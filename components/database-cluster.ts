// The component DatabaseCluster: it registers all resources of a database cluster, and has the outputs.

import * as pulumi from "@pulumi/pulumi";
import { type Given, type SpecWithOutputs, takeOutputs, withOutputs } from "./specification/late";
import type { ClusterSpecInput, CompleteSpec } from "./specification/spec";
import { inArguments, type Wording } from "./specification/wording";
import { factsOf } from "./plan/facts";
import { objectNames } from "./plan/names";
import { surroundingsOf } from "./plan/outside";
import type { Member } from "./plan/topology";
import { Connection } from "./running/connection";
import { memberIn } from "./running/progress";
import { tellRefusedPods } from "./running/refused-pods";
import { lookAt, type Running } from "./running/running";
import type { AcceptedSpec } from "./rules/accept";
import { guardChanges } from "./rules/guard";
import { acceptPlaced } from "./rules/places";
import { checkOriginJob, checkParallel, checkPasswords, checkRights } from "./rules/reality";
import { hasPolicy } from "./objects/admission-policy";
import { type Binding, bindingOf, connectionOf, registerBinding } from "./objects/binding";
import { ClientPod } from "./objects/client-pod";
import { type Cluster, clusterOf } from "./objects/cluster";
import { filesOf } from "./objects/files";
import { layFoundation } from "./objects/foundation";
import { MemberResource } from "./objects/member";
import { Membership } from "./objects/membership";
import { inNamespace } from "./objects/namespace";
import { commandsOf, endpointsOf, type MemberOutput, memberOutputs } from "./objects/outputs";
import type { Platform } from "./objects/platform";
import { registerReached } from "./objects/record";
import { type Place, placeOf } from "./objects/remote";
import { registerRotation } from "./objects/rotation";
import { openStorage } from "./storage";
import { ADDONS } from "./addons";
import { type BackupOutput, withBackupCommands } from "./addons/backup";
import { registerFollower, withFollowerCommand } from "./addons/follower";
import type { KineOutput } from "./addons/kine";
import { registerOrigin } from "./addons/origin";
import type { PoolerOutput } from "./addons/pooler";
import { checkDefaultProvider } from "./platforms/default-provider";
import type { OpenedConfiguration } from "./platforms/open";

/**
 * Arguments of a {@link DatabaseCluster}. Most are plain values: they decide which resources there are, and `pulumi preview` must know
 * that before anything runs. `storage.className`, and the addresses and annotations below `access`, may also be outputs of other
 * resources. Three other keys look similar and must be plain:
 *
 * - `image` names the version, and the version decides whether an upgrade is allowed.
 * - `resources` decides how members are configured, and whether an update restarts them.
 * - `licence.secret` is the name of a Secret that you create in the cluster's namespace. Another name runs the membership job again.
 */
export type DatabaseClusterArgs = Omit<SpecWithOutputs, "name"> & {
    /** Name of the database cluster, and prefix of its objects' names. Default: the component's name. It cannot be changed later. */
    readonly name?: string;
    /**
     * The Kubernetes cluster, from {@link openPlatform} or {@link existingPlatform}. Default: that of the options' `provider`. An update
     * with another Kubernetes cluster is refused, because objects with the same names there belong to another database cluster.
     *
     * A provider of your own needs `enableConfigMapMutable` and `enableSecretMutable`. Without them, Pulumi deletes and recreates a changed
     * ConfigMap or Secret while members use it. The provider also needs a `clusterIdentifier`. Without it, a changed kubeconfig recreates
     * every object. Quorum does not check which Kubernetes cluster such a provider uses. It cannot ask a Secret or cluster of another
     * namespace for its consent either, and so refuses to read one.
     */
    readonly kubernetes?: Platform;
    /**
     * The running state of the database cluster, from {@link lookAt}. With it, the cluster keeps the defaults with which it was created.
     * Without it, the cluster has no admission policy, and an update is refused if this release of Quorum has another default version.
     */
    readonly running?: Running | undefined;
    /**
     * How messages name the keys: `inConfiguration("shop")` if the arguments come from the stack configuration of the project `shop`.
     * Default: as arguments.
     */
    readonly wording?: Wording;
};

/** Outputs of the add-ons. */
export interface AddonOutputs {
    backup?: BackupOutput;
    kine?: KineOutput;
    pooler?: PoolerOutput;
}

/**
 * A replicated database on Kubernetes: one StatefulSet, claim and Service per member, spread over zones.
 *
 * A change of the arguments changes the running cluster, member by member. `pulumi preview` says what a change does to the data, or refuses
 * the change. {@link ClusterSpecInput} documents each argument, and the effect of changing it.
 *
 * @throws SpecError when the arguments are refused; the message lists every problem.
 * @example
 * new DatabaseCluster("orders", { name: "orders", engine: "mysql", zones: ["a", "b", "c"] }, { provider });
 */
export class DatabaseCluster extends pulumi.ComponentResource {
    /** The complete specification. */
    public readonly spec: CompleteSpec;
    public readonly namespace: pulumi.Output<string>;
    /** The members with their resources: `members[0].statefulSet`. */
    public readonly members: readonly MemberResource[];
    /** The members as plain values (names, zones, addresses), known once all members are ready. */
    public readonly memberDetails: pulumi.Output<MemberOutput[]>;
    /**
     * Hosts and ports: `write` leads to the primary, `read` to any member that has caught up. `externalWrite` and `externalRead` are
     * their addresses outside of Kubernetes, if `access.clients` is open.
     */
    public readonly endpoints: pulumi.Output<Record<string, string>>;
    /** Name of the Secret with the passwords. */
    public readonly credentials: pulumi.Output<string>;
    /** What an application needs to connect, part by part. The Secret `<cluster>-binding` has the same content. */
    public readonly binding: Binding;
    /**
     * The binding as one URL; a secret. Where members have a CA, the client verifies them with the file `/bindings/<cluster>/ca.crt`.
     * Mount the Secret `<cluster>-binding` there.
     */
    public readonly connection: pulumi.Output<string>;
    /** Command lines for a client, for the state of the members, for a port-forward, and for backups. */
    public readonly commands: pulumi.Output<Record<string, string>>;
    /** Outputs of the add-ons, by the add-on's name. */
    public readonly addons: AddonOutputs;

    /** Takes plain arguments, or a configuration from {@link openConfiguration}. */
    public constructor(
        name: string,
        args: DatabaseClusterArgs | OpenedConfiguration,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        const request = requestOf(name, args);
        const { spec, parts, guard, kubernetes } = request;
        super("quorum:index:DatabaseCluster", name, request.inputs, {
            ...pulumi.mergeOptions(kubernetes?.options, opts),
            ...(guard.ofCluster && { hooks: guard.ofCluster }),
        });
        checkDefaultProvider(this, name);

        // `cluster` is the part in the only Kubernetes cluster, or in the first of several. It has the cluster record, the jobs and the
        // passwords.
        const keeper = kubernetes?.keeper;
        const connection = kubernetes?.client && new Connection(kubernetes.client);
        const cluster = inNamespace(
            clusterOf({ ...parts, instance: name, parent: this, keeper, connection }),
        );
        const { engine, facts } = cluster;
        if (connection) {
            const prefixes = [spec.name, cluster.named(spec.name)];
            tellRefusedPods({ connection, namespace: spec.namespace, prefixes });
        }
        const { founded, places, ...foundation } = layFoundation(cluster, request);
        const served = { record: foundation.record.metadata.uid, connection };
        const origin = registerOrigin(founded, request.found, served);
        const filled = founded.after(origin ? [origin.first] : []);
        const membership: Membership = new Membership(filled, {
            record: foundation.record,
            running: guard.running,
            guard: guard.ofMembers,
            connection,
            placeOf: (line) => members.get(memberIn(line, facts.members)!) ?? membership,
        });
        const members = registerMembers(filled, places, membership, request);

        // Everything that uses a password is registered after the job that changes passwords.
        const loaded = origin?.registerLoad([membership, ...members.values()]) ?? [];
        const formed = [membership, ...members.values(), ...loaded];
        const rotation = registerRotation(founded.after(formed));
        const database = [...formed, ...(rotation ? [rotation] : [])];
        const passwords = rotation?.values ?? foundation.passwords;
        kubernetes?.vault?.keep(passwords, cluster);
        this.binding = bindingOf(cluster, passwords, foundation.authority);
        this.connection = connectionOf(cluster, this.binding);
        for (const place of places) {
            registerBinding(place.cluster.after(database), this.binding);
        }
        const client = new ClientPod(founded.after(database));
        registerReached(founded.after([...database, client]), request.reached);
        registerFollower(founded, { ...served, database });
        this.addons = Object.fromEntries(
            spec.addons.map((addon) => [addon, ADDONS[addon](founded, { ...served, database })]),
        );

        this.spec = spec;
        this.namespace = pulumi.output(spec.namespace);
        this.members = facts.members.map((member) => members.get(member)!);
        // These outputs wait for the members and the jobs. So the database answers at every address that a stack prints.
        const running = [
            membership.job,
            ...loaded,
            ...this.members.map(({ statefulSet }) => statefulSet),
        ];
        const ready = pulumi.all(running.map(({ id }) => id));
        this.memberDetails = ready.apply(() => memberOutputs(this.members, places));
        this.endpoints = ready.apply(() => endpointsOf(cluster, foundation.access));
        this.credentials = pulumi.output(objectNames(spec).credentials);
        this.commands = client.template.id.apply(() =>
            withBackupCommands(cluster, withFollowerCommand(cluster, commandsOf(engine, facts))),
        );
        this.registerOutputs({
            namespace: this.namespace,
            memberDetails: this.memberDetails,
            endpoints: this.endpoints,
            credentials: this.credentials,
            binding: this.binding,
            connection: this.connection,
            commands: this.commands,
            addons: this.addons,
        });
    }
}

/** Accepts the arguments, and prepares everything that must be known before a resource is registered. */
function requestOf(name: string, args: DatabaseClusterArgs | OpenedConfiguration) {
    const { accepted, given, kubernetes, running } = acceptedOf(name, args);
    const { spec, input, engine, plan, wording } = accepted;
    checkRights(running, spec, wording);
    checkPasswords(running, spec, wording);
    checkOriginJob(running, spec);
    checkParallel(running, accepted);
    const facts = factsOf(spec, plan);
    const files = filesOf(engine, facts);
    const specification = withOutputs(spec, given) as CompleteSpec;
    const compared = { ...specification, pods: files.pods };
    const stack = `${pulumi.getProject()}/${pulumi.getStack()}`;
    const look = () => lookAt(kubernetes ?? {}, spec);
    const guard = guardChanges({
        name,
        input,
        wording,
        stack,
        wanted: compared,
        running: "running" in args ? Promise.resolve(running) : look(),
        look,
    });
    const surroundings = { ...(kubernetes?.surroundings ?? surroundingsOf(spec, given)), given };
    return {
        spec,
        input,
        kubernetes,
        guard,
        running: guard.running,
        found: running,
        hasPasswords: running?.hasPasswords,
        isPoliced: hasPolicy(running),
        parts: { engine, facts, files, surroundings },
        /** The component's inputs. Pulumi stores them, and the change rules compare the next update's inputs with them. */
        inputs: { ...compared, kubernetes: kubernetes?.identity?.() },
        reached: { stack, asked: withOutputs(input, given), specification },
    };
}

type Request = ReturnType<typeof requestOf>;

function acceptedOf(
    component: string,
    args: DatabaseClusterArgs | OpenedConfiguration,
): Partial<OpenedConfiguration> & { readonly accepted: AcceptedSpec; readonly given: Given } {
    if ("accepted" in args) {
        return { ...args, given: (text) => text };
    }
    const { name = component, kubernetes, running, wording, ...keys } = args;
    const nameOf = args.name === undefined ? "component" : undefined;
    const { plain, given } = takeOutputs(keys);
    const input = { ...(plain as ClusterSpecInput), name };
    const accepted = acceptPlaced(input, running, wording ?? inArguments(component, nameOf));
    return { accepted, given, kubernetes, running };
}

/** Registers the members in the order in which an update changes them. */
function registerMembers(
    founded: Cluster,
    places: readonly Place[],
    { check }: Membership,
    { guard, kubernetes }: Request,
): ReadonlyMap<Member, MemberResource> {
    const { facts } = founded;
    const members = new Map<Member, MemberResource>();
    const storages = new Map(places.map((place) => [place, openStorage(place.cluster)]));
    // If Kubernetes does not say what runs, assume that every member runs.
    const wasThere = guard.running.then(
        (found) => (member: Member) =>
            found?.members.some(({ name }) => name === member.name) ?? true,
    );
    for (const member of facts.chain) {
        const place = placeOf(member, places);
        const needed = [
            ...founded.options.dependsOn,
            ...check,
            ...place.foundation,
            ...(kubernetes?.machinesOf(member.zone) ?? []),
        ];
        const resource = new MemberResource(place.cluster.after(needed), member, {
            storage: storages.get(place)!,
            previous: wasThere.then((isThere) =>
                facts.before(member, isThere).map((earlier) => members.get(earlier)!),
            ),
            guard: guard.ofMembers,
        });
        members.set(member, resource);
    }
    return members;
}
