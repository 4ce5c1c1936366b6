// The component DatabaseCluster: its arguments, options and outputs. request.ts looks at what runs, and register.ts has the resources.

import * as pulumi from "@pulumi/pulumi";
import { outputsIn, replaceOutputs, type SpecWithOutputs } from "./specification/late";
import type { Problem } from "./specification/problems";
import { Refusal } from "./specification/refusal";
import { type CompleteSpec, SPEC_KEYS } from "./specification/spec";
import { inArguments, type Wording } from "./specification/wording";
import { beforeDeletions } from "./running/update";
import { acceptSpec } from "./rules/accept";
import { checkClusters, checkComponentName } from "./rules/component";
import { Guard } from "./rules/guard";
import { checkOptions } from "./rules/options";
import type { Binding, BindingOutputs } from "./objects/binding";
import { Children } from "./objects/children";
import { declareDatabase } from "./objects/location";
import type { MemberResource } from "./objects/member";
import type { MemberOutput } from "./objects/outputs";
import type { Platform } from "./objects/platform";
import { ADDON_OUTPUTS, type AddonOutputs } from "./addons/outputs";
import { inheritedPlatform, isOfKubernetes, providersIn } from "./platforms/inherited";
import { installedFolder } from "./installed";
import { type Registered, registerDatabase } from "./register";
import { requestOf } from "./request";

/**
 * Arguments of a {@link DatabaseCluster}. Most are plain values: they decide which resources there are, and `pulumi preview` must know
 * that before anything runs. Names of a StorageClass, of buckets and of Secrets, addresses, labels and annotations may also be outputs of
 * other resources. No argument may be a secret, because Kubernetes stores them in clear.
 */
export type DatabaseClusterArgs = Omit<SpecWithOutputs, "name"> & {
    /** Name of the database cluster, and prefix of its objects' names. Default: the component's name. It cannot be changed later. */
    readonly name?: string;
    /**
     * The Kubernetes cluster, from {@link existingPlatform}, {@link existingPlatforms} or {@link openPlatform}. Default: that of the
     * provider in the options, or else of Pulumi's default provider. An update with another Kubernetes cluster is refused, because objects
     * with the same names there belong to another database cluster.
     */
    readonly kubernetes?: Platform;
    /**
     * How messages name the keys: `inConfiguration("shop")` if the arguments come from the stack configuration of the project `shop`.
     * Default: as arguments.
     */
    readonly wording?: Wording;
};

/**
 * A replicated database on Kubernetes: one StatefulSet, claim and Service per member, spread over zones.
 *
 * A change of the arguments changes the running cluster, member by member. `pulumi preview` says what a change does to the data, or refuses
 * the change. The component looks at the running cluster for that, after the resources of `dependsOn` are there. {@link ClusterSpecInput}
 * documents each argument, and the effect of changing it. docs/library.md says what each of Pulumi's options does.
 *
 * A resource that uses `binding`, `connection`, `users`, `credentials` or `endpoints` is created after the database answers, and deleted before it.
 *
 * @throws SpecError when the arguments are refused; the message lists every problem.
 * @example
 * new DatabaseCluster("orders", { engine: "mysql", zones: ["a", "b", "c"] }, { provider, protect: true });
 */
export class DatabaseCluster extends pulumi.ComponentResource {
    /** The complete specification, with the defaults that the cluster was created with. */
    public readonly spec: pulumi.Output<CompleteSpec>;
    /** The database's namespace. A resource that uses this output waits until the namespace exists, and not for the database. */
    public readonly namespace: pulumi.Output<string>;
    /** The members with their resources: `members.apply(([first]) => first.statefulSet.metadata.name)`. */
    public readonly members: pulumi.Output<MemberResource[]>;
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
    public readonly binding: BindingOutputs;
    /**
     * The binding as one URL; a secret. Where members have a CA, the client verifies them with the file `/bindings/<cluster>/ca.crt`.
     * Mount the Secret `<cluster>-binding` there.
     */
    public readonly connection: pulumi.Output<string>;
    /**
     * The binding of each entry of `users`, by the user's name: `cluster.users.billing.connection`. The Secret `<cluster>-user-<name>` has
     * the same content, in the cluster's namespace and in those that the entry names.
     */
    public readonly users: Readonly<Record<string, BindingOutputs>>;
    /** Calls of the command `quorum`: for a client, the status, a port-forward, and backups. */
    public readonly commands: pulumi.Output<Record<string, string>>;
    /** Outputs of the add-ons, by the add-on's name. */
    public readonly addons: AddonOutputs;

    /** A page about the database in Markdown, without a secret. Export it as `readme`, and Pulumi Cloud shows it as the stack's page. */
    public readonly readme: pulumi.Output<string>;
    /** @internal Fails if the update must not go on to its deletions. */
    public readonly completed: Promise<void>;
    // A program may export the component, and Pulumi then stores all fields that it can list.
    readonly #registered: Promise<Registered>;

    public constructor(
        name: string,
        args: DatabaseClusterArgs,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        const { keys, wording, spec } = checkArguments(name, args, opts);
        declareDatabase({ spec, wording });
        const kubernetes = args.kubernetes ?? inheritedPlatform(name, opts);
        // The resources behind outputs are dependencies too, so that they are deleted after the database.
        const behindOutputs = pulumi
            .all(outputsIn(keys).map(({ output }) => output))
            .apply(() => []);
        const given = pulumi.mergeOptions(opts, { dependsOn: behindOutputs });
        const request = requestOf({
            name,
            component: () => this,
            keys,
            wording,
            kubernetes,
            opts: given,
        });
        const [guard, children] = [new Guard(name, request), new Children()];
        const inputs = [...SPEC_KEYS, "pods", "kubernetes"].map((key) => [
            key,
            // A refusal is reported once, by `dependsOn`.
            request.then(
                ({ inputs }) => inputs[key],
                () => undefined,
            ),
        ]);
        const own = {
            dependsOn: request.then(() => []),
            hooks: guard.ofCluster,
            transformations: [children.transformation],
        };
        super(
            "quorum:index:DatabaseCluster",
            name,
            Object.fromEntries(inputs) as pulumi.Inputs,
            pulumi.mergeOptions(pulumi.mergeOptions(args.kubernetes?.options, own), given),
        );

        const registered = request.then((found) =>
            registerDatabase(found, { parent: this, children, guard }),
        );
        this.#registered = registered;
        this.completed = beforeDeletions(
            name,
            registered.then(({ completed }) => completed),
        );
        const output = <T>(valueIn: (all: Registered) => T) =>
            pulumi.output<T>(registered.then(valueIn));
        /** An output for each part of an object. One output for all parts would be a secret if one of them is. */
        const parts = (
            names: readonly string[],
            objectIn: (all: Registered) => object | undefined,
        ): unknown =>
            Object.fromEntries(
                names.map((part) => [
                    part,
                    output((all): unknown => Reflect.get(objectIn(all)!, part)),
                ]),
            );

        this.spec = output((all) => all.spec);
        this.namespace = output((all) => all.namespace);
        this.members = output((all) => all.members);
        this.memberDetails = output((all) => all.memberDetails);
        this.endpoints = output((all) => all.endpoints);
        this.credentials = output((all) => all.credentials);
        this.binding = parts(BINDING, ({ binding }) => binding) as BindingOutputs;
        this.users = Object.fromEntries(
            Object.keys(spec.users ?? {}).map((user) => [
                user,
                parts(BINDING, ({ users }) => users[user]) as BindingOutputs,
            ]),
        );
        this.connection = output((all) => all.connection);
        this.commands = output((all) => all.commands);
        this.addons = Object.fromEntries(
            spec.addons.map((addon) => [
                addon,
                parts(ADDON_OUTPUTS[addon], ({ addons }) => addons[addon]),
            ]),
        );
        this.readme = output((all) => all.readme);
    }

    /** A resource that depends on the component waits for this, and then for all children. */
    protected override async initialize(): Promise<void> {
        // The base class calls this method before the constructor has set any field.
        await Promise.resolve();
        await this.#registered;
        this.registerOutputs(outputsOf(this));
    }
}

const BINDING = [
    "type",
    "provider",
    "host",
    "port",
    "username",
    "password",
    "database",
    "uri",
    "connection",
    "ca",
] satisfies (keyof Binding)[];

const OUTPUTS = [
    "namespace",
    "memberDetails",
    "endpoints",
    "credentials",
    "binding",
    "connection",
    "users",
    "commands",
    "addons",
    "readme",
] as const;

/** The outputs that Pulumi stores, and that programs in other languages get. */
export const outputsOf = (cluster: DatabaseCluster): pulumi.Inputs =>
    Object.fromEntries(OUTPUTS.map((name) => [name, cluster[name]]));

/** Checks everything that can be checked at once, with placeholders for outputs. */
function checkArguments(
    component: string,
    args: DatabaseClusterArgs,
    opts: pulumi.ComponentResourceOptions,
) {
    installedFolder();
    checkOptions(component, opts);
    const { name = component, kubernetes, wording: given, ...others } = args;
    const wording =
        given ?? inArguments(component, args.name === undefined ? "component" : undefined);
    const keys = { ...others, name };
    const problems: Problem[] =
        args.platform === "gke" && !kubernetes?.isCreated
            ? [
                  {
                      path: "platform",
                      value: "gke",
                      reason: "needs the argument kubernetes, from openPlatform (docs/library.md)",
                  },
              ]
            : [];
    const accepted = acceptSpec(
        replaceOutputs(keys, ({ placeholder }) => placeholder),
        problems,
        wording,
    );
    const { spec, engine } = accepted;
    checkComponentName(component, accepted);
    checkClusters(kubernetes?.clusters && Object.keys(kubernetes.clusters), accepted);
    const named = providersIn(opts).findLast(isOfKubernetes);
    if (kubernetes && named && named !== kubernetes.options.provider) {
        throw new Refusal(
            `${component} has both the argument kubernetes and a provider for Kubernetes in its options: remove one.`,
        );
    }
    return { keys, wording, spec, engine };
}
