// The pod of a member.

import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import type { PodFacts } from "../plan/facts";
import { HOST_LABEL, memberLabels, memberSelector } from "../plan/names";
import { ANY_ZONE, type Member } from "../plan/topology";
import { memberContainers } from "../engines/containers";
import { PLATFORMS } from "../rules/platforms";
import {
    containersOf,
    inZones,
    placement,
    planAnnotation,
    podMetadata,
    podSecurity,
    type PodSource,
    reachingRecord,
    volumes,
} from "./pod";

interface MemberPod extends PodSource {
    readonly member: Member;
    /** Names of the claim and of the service account. Empty where the template is only hashed. */
    readonly claim?: pulumi.Input<string>;
    readonly account?: pulumi.Input<string>;
}

/** The pod of a member. A change of it restarts the member. */
export function podTemplate(pod: MemberPod): k8s.types.input.core.v1.PodTemplateSpec {
    const { engine, facts, member, claim = "", account = "" } = pod;
    const { spec } = facts;
    const plan = engine.member(facts, member);
    const containers = memberContainers(engine, facts, member);
    const plans = facts.isRemote(member) ? reachingRecord(spec, containers) : containers;
    return {
        metadata: podMetadata(
            spec,
            { ...memberLabels(spec, member), ...plan.labels },
            {
                // Without this annotation, kubectl prints each time which container it has chosen.
                "kubectl.kubernetes.io/default-container": engine.container,
                ...planAnnotation(plans),
            },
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
            ...containersOf(pod, plans),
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
