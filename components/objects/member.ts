// One member: its disk, its Service, its service account and its StatefulSet of one replica.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { POD_ANNOTATION } from "../plan/description";
import { oneMemberSelector, VERSION_ANNOTATION } from "../plan/names";
import type { Member } from "../plan/topology";
import { claimAccess, memberAccess } from "../engines/shared";
import { replacingStuckPod } from "../running/stuck-pod";
import { registerAccount } from "./account";
import type { Cluster } from "./cluster";
import type { Disk, Storage } from "./disk";
import { podTemplate } from "./member-pod";
import { waiting } from "./pod";

/** How much longer than the membership job Pulumi waits for a member. So a failed update ends with the message of the job. */
const MARGIN_SECONDS = 60;

export interface MemberArgs {
    readonly storage: Storage;
    /** The size of a new disk, if it is known only during the update. */
    readonly newDiskSize?: pulumi.Output<string> | undefined;
    /** The members that must be ready before this one is changed. */
    readonly previous: readonly MemberResource[];
    /** The StatefulSet is registered only if this succeeds. */
    readonly accepted: Promise<void>;
    /** They run before the member is created or updated, and may refuse that. */
    readonly hooks?: pulumi.ResourceHookBinding | undefined;
}

/** A member in Pulumi's tree: all objects that belong to it and are deleted with it. */
export class MemberResource extends pulumi.ComponentResource {
    /** Name, role and zone. */
    public readonly member: Member;
    /** The claim, and where the data is. */
    public readonly disk: Disk;
    /** Gives the member the address at which other members find it. */
    public readonly service: k8s.core.v1.Service;
    public readonly statefulSet: k8s.apps.v1.StatefulSet;

    public constructor(database: Cluster, member: Member, args: MemberArgs) {
        const { named } = database.ofMember(member);
        super("quorum:index:Member", named(member.name), {}, { parent: database.parent });
        const cluster = database.ofMember(member).below(this);
        const { engine, facts, files, spec, options } = cluster;
        const metadata = cluster.metadata(member.name);
        this.member = member;
        this.disk = args.storage.diskOf(member, this, args.newDiskSize);
        this.service = registerMemberService(cluster, member);
        // The role of earlier releases has the member's own name. So their pods keep their rights until the update has replaced them.
        const rights = [...memberAccess(engine, facts, member), claimAccess(facts, member)];
        const account = registerAccount(cluster, metadata, rights, `${member.name}-agent`);
        const dependsOn = [
            ...options.dependsOn,
            this.disk.claim,
            ...account.dependencies,
            this.service,
            ...args.previous,
        ];
        this.statefulSet = new k8s.apps.v1.StatefulSet(
            named(member.name),
            {
                metadata: {
                    ...metadata,
                    annotations: {
                        [POD_ANNOTATION]: files.pods[member.name]!,
                        [VERSION_ANNOTATION]: spec.version,
                    },
                },
                spec: {
                    replicas: 1,
                    // Fixed, and no key changes it: the provider replaces a StatefulSet whose history limit changes.
                    revisionHistoryLimit: 3,
                    // With `Parallel` an update also replaces a pod that never became ready (kubernetes#67250), so setting the right
                    // image repairs a wrong one.
                    podManagementPolicy: "Parallel",
                    serviceName: member.name,
                    selector: { matchLabels: oneMemberSelector(spec, member) },
                    template: podTemplate({
                        engine,
                        facts,
                        member,
                        files,
                        claim: this.disk.claim.metadata.name,
                        account: account.name,
                    }),
                },
            },
            {
                parent: this,
                dependsOn: args.accepted.then<pulumi.Input<pulumi.Resource>[]>(() => dependsOn),
                ...waiting(spec.membershipTimeout + MARGIN_SECONDS),
                hooks: replacingStuckPod(args.hooks, cluster.connection, metadata),
            },
        );
        this.registerOutputs();
    }
}

/** Registers the Service with a member's address. It resolves before the member is ready, because members must find one another first. */
function registerMemberService(
    { engine, spec, named, metadata, options }: Cluster,
    member: Member,
): k8s.core.v1.Service {
    return new k8s.core.v1.Service(
        named(`${member.name}-service`),
        {
            metadata: metadata(member.name),
            spec: {
                clusterIP: "None",
                publishNotReadyAddresses: true,
                selector: oneMemberSelector(spec, member),
                ports: engine
                    .ports(spec)
                    .map(({ name, port }) => ({ name, port, targetPort: port })),
            },
        },
        options,
    );
}
