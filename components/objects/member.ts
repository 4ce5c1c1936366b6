// One member: its disk, its Service, its service account and its StatefulSet of one replica.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { PodFacts } from "../plan/facts";
import { HOST_LABEL, memberLabels, memberSelector, oneMemberSelector } from "../plan/names";
import { ANY_ZONE, type Member } from "../plan/topology";
import type { ContainerPlan } from "../engines/engine";
import { POD_ANNOTATION, VERSION_ANNOTATION } from "../running/running";
import { PLATFORMS } from "../rules/platforms";
import { registerAccount } from "./account";
import type { Cluster } from "./cluster";
import type { Disk, Storage } from "./disk";
import {
    container,
    inZones,
    layTools,
    placement,
    podMetadata,
    podSecurity,
    type PodSource,
    reachingRecord,
    volumes,
    waiting,
} from "./pod";

/** How much longer than the membership job Pulumi waits for a member. So a failed update ends with the message of the job. */
const MARGIN_SECONDS = 60;

export interface MemberArgs {
    readonly storage: Storage;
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
        this.disk = args.storage.diskOf(member, this);
        this.service = registerMemberService(cluster, member);
        const account = registerAccount(cluster, metadata, engine.memberAccess(facts, member));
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
                        checksum: files.checksum,
                        claim: this.disk.claim.metadata.name,
                        account: account.name,
                    }),
                },
            },
            {
                parent: this,
                dependsOn: args.accepted.then<pulumi.Input<pulumi.Resource>[]>(() => dependsOn),
                ...waiting(spec.membershipTimeout + MARGIN_SECONDS),
                hooks: args.hooks,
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

interface MemberPod extends PodSource {
    readonly member: Member;
    /** Hash of the files that its containers read. */
    readonly checksum: string;
    /** Names of the claim and of the service account. Empty where the template is only hashed. */
    readonly claim?: pulumi.Input<string>;
    readonly account?: pulumi.Input<string>;
}

/** The pod of a member. A change of it restarts the member. */
export function podTemplate(pod: MemberPod): k8s.types.input.core.v1.PodTemplateSpec {
    const { engine, facts, member, checksum, claim = "", account = "" } = pod;
    const { spec } = facts;
    const plan = engine.member(facts, member);
    const reaching = (each: readonly ContainerPlan[]) =>
        facts.isRemote(member) ? reachingRecord(spec, each) : each;
    const [init, containers] = [reaching(plan.init), reaching(plan.containers)];
    const plans = [...init, ...containers];
    return {
        metadata: podMetadata(
            spec,
            { ...memberLabels(spec, member), ...plan.labels },
            { "quorum.dev/checksum": checksum },
        ),
        spec: {
            serviceAccountName: account,
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            terminationGracePeriodSeconds: plan.graceSeconds,
            securityContext: {
                ...podSecurity(engine.user, spec.privileged),
                ...(plan.sysctls && {
                    sysctls: Object.entries(plan.sysctls).map(([name, value]) => ({ name, value })),
                }),
            },
            affinity: affinityOf(facts, member),
            ...placement(spec, PLATFORMS[spec.platform].memberPlacement(spec)),
            ...(plan.ownNames && {
                hostAliases: [{ ip: "127.0.0.1", hostnames: [...plan.ownNames] }],
            }),
            initContainers: [...layTools(pod, plans), ...init.map((step) => container(pod, step))],
            containers: containers.map((each) => container(pod, each)),
            volumes: [
                { name: "data", persistentVolumeClaim: { claimName: claim } },
                ...volumes(pod, plans),
            ],
        },
    };
}

/** Keeps a member in its zone, and on a host without another member of the same role. So a lost host is only one lost member. */
function affinityOf({ spec }: PodFacts, member: Member): k8s.types.input.core.v1.Affinity {
    const others = {
        topologyKey: HOST_LABEL,
        labelSelector: {
            matchLabels: { ...memberSelector(spec), "quorum.dev/role": member.role },
        },
    };
    return {
        ...inZones(member.zone === ANY_ZONE ? [] : [member.zone]),
        podAntiAffinity:
            spec.spread === "required"
                ? { requiredDuringSchedulingIgnoredDuringExecution: [others] }
                : {
                      preferredDuringSchedulingIgnoredDuringExecution: [
                          { weight: 100, podAffinityTerm: others },
                      ],
                  },
    };
}
