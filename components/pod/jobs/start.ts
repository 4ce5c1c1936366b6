// The start of a job's process: its plan, and a check of the DNS domain.

import { lookup } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { Refused } from "../log";
import type { ClusterNames, Update } from "../plans";
import type { Pod } from "../pod";
import { Job } from "./job";

/** The job that the plan describes. */
export async function startJob<Plan extends { readonly timeout: number }>(
    pod: Pod,
): Promise<Job<Plan>> {
    const update = updateOf(process.env["QUORUM_UPDATE"]);
    await checkDomain(pod.cluster, await readFile("/etc/resolv.conf", "utf8").catch(() => ""));
    return new Job(pod, pod.readPlan() as Plan, update);
}

function updateOf(text = ""): Update | undefined {
    const [, field, value] = /^(\w+)=(.*)$/.exec(text) ?? [];
    return field === undefined ? undefined : ({ field, value } as Update);
}

/**
 * Compares quorum:clusterDomain with the DNS domain that the kubelet writes into each pod's search list. With a wrong domain members would
 * not find one another, unless the name server knows both domains.
 */
export async function checkDomain(
    { namespace, clusterDomain }: ClusterNames,
    resolverSettings: string,
): Promise<void> {
    const searched = /^search\s(.*)$/m.exec(resolverSettings)?.[1]?.split(/\s+/) ?? [];
    const prefix = `${namespace}.svc.`;
    const domain = searched
        .find((each) => each.startsWith(prefix))
        ?.slice(prefix.length)
        .replace(/\.$/, "");
    if (domain === undefined || domain === clusterDomain) return;
    await lookup(`kubernetes.default.svc.${clusterDomain}`).catch(() => {
        throw new Refused(
            `the DNS domain of this Kubernetes is ${domain}, and quorum:clusterDomain is ${clusterDomain}: pulumi config set quorum:clusterDomain ${domain}`,
        );
    });
}
