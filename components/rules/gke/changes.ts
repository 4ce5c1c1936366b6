// Change rules for the keys of platform `gke`.

import { CHANNELS } from "../../specification/keys/gke";
import { disksOf, familyOf } from "../../specification/keys/machine-families";
import { MOVE_DATA } from "../../specification/wording";
import { diskPlanOf, gkePlanOf, nodesOf, regionOf } from "../../plan/gke";
import { announced, found, identity, type Rule, type RulesOf, immutable, type Side } from "../rule";

/** The zones in the order in which their nodes are changed. */
const inOrder = ({ zones }: Side): string => [...zones].sort().join(", then ");

const AN_HOUR = "Google waits until a restarted member is ready, but an hour at most.";

/**
 * Refuses another region, which would need another Kubernetes cluster and other disks. In layout `cluster-per-zone`, it also
 * refuses to remove a zone whose Kubernetes cluster is protected.
 */
const placeRule: Rule = (old, wanted, circumstances) => {
    if (old.platform !== "gke" || wanted.platform !== "gke") {
        return [];
    }
    const [from, to] = [old, wanted].map(({ zones }) => regionOf([...zones].sort()[0]!));
    const leaving = old.zones.filter((zone) => !wanted.zones.includes(zone));
    const isProtected = old.layout === "cluster-per-zone" && old.gke!.deletionProtection;
    const change = {
        severity: "refused",
        path: "zones",
        old: old.zones,
        new: wanted.zones,
    } as const;
    return found(
        ...identity("gke.project")(old, wanted, circumstances),
        from !== to && {
            ...change,
            reason:
                `the Kubernetes cluster, its network and the disks are in ${from!}, and stay there: make a second cluster in ${to!}, ` +
                "in a stack of its own, and move the data.",
        },
        from === to &&
            isProtected &&
            leaving.length > 0 && {
                ...change,
                reason:
                    `the Kubernetes cluster of ${leaving.join(", ")} is deleted with its zone, but it is protected. In a separate ` +
                    "update before this one: pulumi config set --path quorum:gke.deletionProtection false. Protect the other " +
                    "clusters again afterwards.",
            },
    );
};

/** Announces addresses that are kept with the disks. They stay even if the access is closed or their member leaves. */
export const addressesRule: Rule = (old, wanted) => {
    if (old.platform !== "gke" || wanted.platform !== "gke" || old.storage.onDelete !== "keep") {
        return [];
    }
    const [before, after] = [old, wanted].map((side) => gkePlanOf(side, side.plan).addresses);
    const left = before!
        .filter(({ id, outlivesStack }) => outlivesStack && !after!.some((each) => each.id === id))
        .map(({ name }) => name);
    return found(
        left.length > 0 && {
            severity: "announced",
            path: "access.members",
            old: old.access.members,
            new: wanted.access.members,
            reason:
                `${left.join(", ")}: these addresses stay (quorum:storage.onDelete keep) and still cost money. Before members get ` +
                `such addresses again: gcloud compute addresses delete ${left.join(" ")} --region ${regionOf(old.zones[0]!)}`,
        },
    );
};

const channelRule: Rule = (old, wanted) => {
    const [before, after] = [old.gke?.channel, wanted.gke?.channel];
    if (before === undefined || after === undefined || before === after) {
        return [];
    }
    const change = { path: "gke.channel", old: before, new: after };
    return CHANNELS.indexOf(after) > CHANNELS.indexOf(before)
        ? [
              {
                  ...change,
                  severity: "refused",
                  reason: `Kubernetes may be newer already than ${after} offers, and does not go back. ${MOVE_DATA}`,
              },
          ]
        : [
              {
                  ...change,
                  severity: "announced",
                  reason: `Google upgrades control plane and nodes to a newer release, within ${wanted.gke!.window} (UTC).`,
              },
          ];
};

const endpointRule: Rule = (old, wanted, circumstances) =>
    wanted.gke?.endpoint === "private"
        ? immutable(
              "gke.endpoint",
              "after this change, Pulumi could reach the control plane only from within the network: make it private when you " +
                  "create the cluster.",
          )(old, wanted, circumstances)
        : announced(
              "gke.endpoint",
              "the control plane is reached in another way; nothing is restarted.",
          )(old, wanted, circumstances);

const protectionRule = announced("gke.deletionProtection", (_, { gke, name, storage }) =>
    gke === undefined
        ? undefined
        : gke.deletionProtection
          ? "from the end of this update on, neither Pulumi nor Google deletes the Kubernetes cluster."
          : `FROM THE END OF THIS UPDATE ON "pulumi destroy" DELETES the Kubernetes cluster of ${name}; its disks ` +
            `${storage.onDelete === "keep" ? "stay" : "GO TOO"}.`,
);

/** Another machine type of the same family replaces the machine of each node; another family needs another node pool. */
const typeRule: Rule = (old, wanted) => {
    const [before, after] = [old.machines?.type, wanted.machines?.type];
    if (before === undefined || after === undefined || before === after) {
        return [];
    }
    const change = { path: "machines.type", old: before, new: after };
    const { type } = diskPlanOf(old, old.plan.first);
    if (old.storage.driver === "gce-disk" && !disksOf(after).includes(type)) {
        const reason =
            `the members' disks are ${type}, and machines of family ${familyOf(after)} attach ${disksOf(after).join(", ")} only: ` +
            `data cannot move from one type of disk to another. ${MOVE_DATA}`;
        return [{ ...change, severity: "refused", reason }];
    }
    const how =
        familyOf(before) === familyOf(after)
            ? `nodes are recreated one by one, a new one first: ${inOrder(wanted)}.`
            : `new pools are created first: ${inOrder(wanted)}; then the old ones are drained, one member at a time, and deleted.`;
    return [
        {
            ...change,
            severity: "announced",
            reason: `${how} Every member is restarted. ${AN_HOUR}`,
        },
    ];
};

/**
 * Refuses to remove nodes from a zone while a member leaves it. Google chooses the nodes, and could choose one of a member that
 * stays.
 */
const countRule: Rule = (old, wanted) => {
    const zones = wanted.machines === undefined ? [] : old.zones;
    const shrinking = zones
        .filter((zone) => wanted.zones.includes(zone))
        .map((zone) => ({
            zone,
            before: nodesOf(old, old.plan, zone),
            after: nodesOf(wanted, wanted.plan, zone),
        }))
        .filter(({ before, after }) => after < before);
    return shrinking.map(({ zone, before, after }) => {
        const leaving = old.plan.members.filter(
            (member) =>
                member.zone === zone &&
                !wanted.plan.members.some(({ name }) => name === member.name),
        );
        const change = {
            path: "machines.count",
            old: old.machines?.count,
            new: wanted.machines?.count,
        };
        return leaving.length > 0
            ? {
                  ...change,
                  severity: "refused",
                  reason:
                      `${leaving.map(({ name }) => name).join(", ")} leaves zone ${zone}, but before that Google would remove ` +
                      `${before - after} of its ${before} nodes, and could choose that of a member that stays. Keep the nodes in ` +
                      `this update: pulumi config set --path quorum:machines.count ${before}. Take the key out in the next one, ` +
                      "which then removes them.",
              }
            : {
                  ...change,
                  severity: "announced",
                  reason:
                      `zone ${zone} loses ${before - after} of ${before} nodes, and Google chooses which: they are drained, and ` +
                      "members on them move to other nodes of the zone.",
              };
    });
};

const recreating = (key: "machines.bootDisk" | "machines.system", whose: string) =>
    announced(key, (_, wanted) =>
        wanted.machines === undefined
            ? undefined
            : `${whose} nodes are recreated one by one: ${inOrder(wanted)}.`,
    );

/** The change rules of the platform's keys. */
export const GKE_RULES: RulesOf<
    | "gke.project"
    | "gke.channel"
    | "gke.network"
    | "gke.subnetwork"
    | "gke.ranges"
    | "gke.endpoint"
    | "gke.authorizedNetworks"
    | "gke.window"
    | "gke.exclusions"
    | "gke.deletionProtection"
    | "machines.type"
    | "machines.count"
    | "machines.bootDisk"
    | "machines.system"
> = {
    "gke.project": ["refused", placeRule],
    "gke.channel": ["only to a channel with newer releases; announced", channelRule],
    "gke.network": ["refused", identity("gke.network")],
    "gke.subnetwork": ["refused", identity("gke.subnetwork")],
    "gke.ranges": ["refused", identity("gke.ranges")],
    "gke.endpoint": ["in place; a change to `private` is refused", endpointRule],
    "gke.authorizedNetworks": [
        "in place; announced",
        announced("gke.authorizedNetworks", (_, { gke }) =>
            gke === undefined
                ? undefined
                : `the control plane's address is open to ${gke.authorizedNetworks.join(", ") || "nobody"} from now on.`,
        ),
    ],
    "gke.window": ["in place"],
    "gke.exclusions": ["in place"],
    "gke.deletionProtection": ["in place; `false` is announced", protectionRule],
    "machines.type": ["nodes are replaced one by one, and members restarted", typeRule],
    "machines.count": ["adds nodes, or drains and removes them", countRule],
    "machines.bootDisk": [
        "nodes are replaced one by one, and members restarted",
        recreating("machines.bootDisk", "the members' and the system's"),
    ],
    "machines.system": [
        "the system nodes are replaced one by one",
        recreating("machines.system", "the system's"),
    ],
};
