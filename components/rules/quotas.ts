// Quotas: whether a namespace has room for the pods that an update creates. Controllers create these pods. Without room, they
// would fail silently, and the update would wait. For claims and Services no check is needed, because the API server refuses
// the first one that is too many.

import { allowance } from "../specification/allowances";
import { binaryQuantity, MIB } from "../specification/quantity";
import { factsOf } from "../plan/facts";
import type { Member } from "../plan/topology";
import { jobContainers, memberContainers } from "../engines/containers";
import { requestsOf } from "../engines/requests";
import type { Counted, Quota, Running } from "../running/running";
import type { Finding, Side } from "./rule";

/** What the quotas lack for these new members and for the jobs of an update. */
export function quotaShortages(
    startingMembers: readonly Member[],
    { quotas = [], limitsCpu = false }: Running,
    wanted: Side,
): Finding[] {
    const needed = neededBy(startingMembers, wanted);
    return quotas.flatMap((quota) => [
        ...(limitsCpu ? [] : unlimited(quota, wanted)),
        ...exceeded(quota, needed, startingMembers.length, wanted),
    ]);
}

/**
 * What the new pods need. The membership job waits for members, and members wait for the upgrade check, so all of them have
 * pods at the same time.
 */
function neededBy(startingMembers: readonly Member[], wanted: Side): Record<Counted, number> {
    const { definition, plan } = wanted;
    const facts = factsOf(wanted, plan);
    const pods = [
        ...startingMembers.map((member) => memberContainers(definition, facts, member)),
        jobContainers(definition, facts, "membership", definition.membership(facts)),
        jobContainers(definition, facts, "upgrade-check", definition.upgradeCheck(facts)),
    ];
    const [requests, limits] = (["requests", "limits"] as const).map((part) =>
        requestsOf(wanted, pods.flat(), part),
    );
    return {
        pods: pods.length,
        "requests.cpu": requests!.cpu,
        "requests.memory": requests!.memory,
        "limits.cpu": limits!.cpu,
        "limits.memory": limits!.memory,
    };
}

/** A quota for CPU limits accepts no pod without a limit. */
const unlimited = ({ name, left }: Quota, { namespace, pod }: Side): Finding[] =>
    left["limits.cpu"] === undefined || pod.cpuLimit !== undefined
        ? []
        : [
              {
                  severity: "refused",
                  path: "pod.cpuLimit",
                  old: undefined,
                  new: undefined,
                  reason:
                      `ResourceQuota ${name} of namespace ${namespace} refuses containers without a CPU limit: pulumi config set ` +
                      "--path quorum:pod.cpuLimit 1.",
                  override: allowance("room", `quota-${name}`),
              },
          ];

function exceeded(
    { name, left }: Quota,
    needed: Readonly<Record<Counted, number>>,
    members: number,
    { namespace }: Side,
): Finding[] {
    const short = (Object.keys(left) as Counted[]).filter((each) => needed[each] > left[each]!);
    if (short.length === 0) {
        return [];
    }
    const listed = (amounts: Readonly<Partial<Record<Counted, number>>>) =>
        short.map((each) => show(each, amounts[each]!)).join(", ");
    const finding = { path: "", old: undefined, new: undefined };
    const leaves = `ResourceQuota ${name} of namespace ${namespace} leaves ${listed(left)}`;
    // Without new members, there may be no job either.
    return members === 0
        ? [
              {
                  ...finding,
                  severity: "announced",
                  reason:
                      `${leaves}, and the jobs of an update need ${listed(needed)}: an update that runs one waits until you raise ` +
                      "the quota.",
              },
          ]
        : [
              {
                  ...finding,
                  severity: "refused",
                  reason:
                      `${leaves}, and ${members} new member${members === 1 ? "" : "s"} with the jobs of this update need ` +
                      `${listed(needed)}. Raise the quota, or ask for less (quorum:resources, quorum:replicas).`,
                  override: allowance("room", `quota-${name}`),
              },
          ];
}

function show(counted: Counted, amount: number): string {
    const number = Math.max(0, amount);
    switch (counted) {
        case "pods":
            return `${number} pods`;
        case "requests.cpu":
        case "limits.cpu":
            return `${counted} ${Math.round(number * 1000)}m`;
        default:
            return `${counted} ${binaryQuantity(Math.floor(number / MIB) * MIB)}`;
    }
}
