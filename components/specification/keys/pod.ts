// Keys of `pod`: requirements of a Kubernetes cluster for every pod.

import { z } from "zod";
import { bytes, dnsName, isCpu, exactText, QUALIFIED_NAME, quantity } from "../schema";

/**
 * Smallest and largest CPU limit. The smallest is enough for all of Quorum's containers except the members' databases
 * (`resources.cpu`).
 */
const CPU_LIMIT = ["100m", "2048"] as const;

/**
 * Limits of `minCpu` and `minMemory`. Quorum's small containers request the lower values by default (engines/requests.ts), and
 * need less than the upper ones.
 */
const LEAST_CPU = ["10m", "1"] as const;
const LEAST_MEMORY = ["64Mi", "1Gi"] as const;

/** Matches all labels except those that Quorum sets itself. */
const NOT_OWN_LABELS = /^(?!(topology\.kubernetes\.io\/zone|kubernetes\.io\/hostname)$)/;

/** A toleration as Kubernetes accepts it (k8s.io/api/core/v1, Toleration; the rules are in pkg/apis/core/validation). */
const toleration = z
    .strictObject({
        /**
         * Key of the taint. If it is left out, `operator` must be `Exists`.
         *
         * @default every taint
         * @example dedicated
         */
        key: z.string().regex(QUALIFIED_NAME, "must be the key of a taint").optional(),
        /** `Equal` compares the taint's value, `Exists` accepts any value. */
        operator: z.enum(["Equal", "Exists"]).default("Equal"),
        /**
         * Value of the taint, for the operator `Equal`.
         *
         * @default the empty text
         * @example databases
         */
        value: exactText(
            z
                .string()
                .regex(
                    /^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$/,
                    "must be the value of a taint",
                ),
        ).optional(),
        /**
         * Effect of the taint.
         *
         * @default all effects
         */
        effect: z.enum(["NoSchedule", "PreferNoSchedule", "NoExecute"]).optional(),
    })
    .refine(({ key, operator }) => key !== undefined || operator === "Exists", {
        error: 'needs a key, or operator "Exists" to tolerate every taint',
    })
    .refine(({ operator, value }) => operator !== "Exists" || value === undefined, {
        error: 'has a value, which operator "Exists" does not compare: leave one of them out',
    });

const labelValue = z
    .string()
    .regex(/^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$/, "must be the value of a label");

/** Matches all labels and annotations except those that Quorum, an engine or Kubernetes sets on pods, or that Pulumi obeys. */
const NOT_OWN_METADATA =
    /^(?!(app\.kubernetes\.io\/(name|instance|component|part-of|managed-by)|(quorum\.dev|pulumi\.com|(batch|statefulset|apps)\.kubernetes\.io)\/.*|role|cluster-name|status|job-name|controller-uid|controller-revision-hash|pod-template-hash|(sidecar\.istio|linkerd)\.io\/inject|consul\.hashicorp\.com\/connect-inject)$)/;

const metadataOf = (what: string, value: z.ZodString) =>
    z
        .record(
            z
                .string()
                .regex(QUALIFIED_NAME, `must be the key of ${what}`)
                .regex(NOT_OWN_METADATA, "is reserved by Quorum or Kubernetes: choose another key"),
            exactText(value),
        )
        .default({});

/** Labels in addition to Quorum's own. */
export const labelsSchema = metadataOf("a label", labelValue);

export const podSchema = z.strictObject({
    /**
     * Labels of every pod, in addition to Quorum's own.
     *
     * @example { team: "payments" }
     */
    labels: labelsSchema,
    /**
     * Annotations of every pod, in addition to Quorum's own.
     *
     * @example { "karpenter.sh/do-not-disrupt": "true" }
     */
    annotations: metadataOf("an annotation", z.string()),
    /**
     * Annotations of every service account, for example for a cloud's workload identity. Let the cloud trust only the accounts that need it,
     * by their names. A running pod keeps the identity with which it started.
     *
     * @example { "eks.amazonaws.com/role-arn": "arn:aws:iam::111122223333:role/backups" }
     */
    serviceAccountAnnotations: metadataOf("an annotation", z.string()),
    /**
     * Names of Secrets for pulling images from a private registry. Create them in the cluster's namespace; with driver `local`
     * also in the namespace `<namespace>-storage`. Pods wait until the Secrets exist.
     *
     * @example ["registry-login"]
     */
    imagePullSecrets: z.array(dnsName("the name of a Secret")).default([]),
    /**
     * Taints of nodes that the pods tolerate.
     *
     * @example [{ key: "dedicated", value: "databases" }]
     */
    tolerations: z.array(toleration).default([]),
    /**
     * Labels that a node must have to run the pods. A member can only run where its disk can be attached. If no node there has
     * the labels, the member waits, and so does the update.
     *
     * @example { pool: "databases" }
     */
    nodeSelector: z
        .record(
            z
                .string()
                .regex(QUALIFIED_NAME, "must be the key of a label")
                .regex(NOT_OWN_LABELS, "is set by Quorum itself, from zones and disks: remove it"),
            exactText(labelValue),
        )
        .default({}),
    /**
     * Name of an existing PriorityClass. It decides which pods stay if a node has too few resources for all of them.
     *
     * @default the default class of the Kubernetes cluster
     * @example high-priority
     */
    priorityClass: dnsName("the name of a PriorityClass").optional(),
    /**
     * CPU limit of every container, in cores, for namespaces whose quota requires one. Without such a quota leave it out: a
     * database that is throttled in the middle of a commit makes all others wait.
     *
     * @default none
     * @example 2
     */
    cpuLimit: quantity("cores, or thousandths of one", "2 or 500m", CPU_LIMIT, isCpu).optional(),
    /**
     * Smallest CPU request of a container, in cores, for namespaces whose LimitRange refuses less.
     *
     * @default `10m`, the request of the small containers beside a database
     * @example 100m
     */
    minCpu: quantity("cores, or thousandths of one", "100m", LEAST_CPU, isCpu).optional(),
    /**
     * Smallest memory request of a container, for namespaces whose LimitRange refuses less.
     *
     * @default `64Mi`
     * @example 128Mi
     */
    minMemory: bytes("memory", "128Mi", LEAST_MEMORY).optional(),
});
