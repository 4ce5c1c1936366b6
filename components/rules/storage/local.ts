// Rules for the storage driver `local`.

import { allowance } from "../../specification/allowances";
import { at, zonesIn } from "../../specification/input";
import { localKeys } from "../../specification/keys/local";
import type { Problem } from "../../specification/problems";
import type { CompleteSpec } from "../../specification/spec";
import type { Plan } from "../../plan/topology";
import { isRehearsalCopy } from "../../plan/names";
import { found, type Rule, type RulesOf, immutable } from "../rule";
import { EMPTY_DISKS, type StorageDriver, unboundClaims } from "./driver";

function inputProblems(input: unknown): Problem[] {
    const [namespace, nodes] = [["namespace"], ["storage", "nodes"]].map((path) => at(input, path));
    const refuse = (reason: string): Problem => ({ path: "storage.nodes", value: nodes, reason });
    const problems: Problem[] = [];
    if (typeof namespace === "string" && namespace.length + "-storage".length > 63) {
        const reason =
            "must have at most 55 characters: driver local adds a second namespace with the suffix -storage";
        problems.push({ path: "namespace", value: namespace, reason });
    }
    // A rehearsal creates the namespace of its copy before the update, so its login may create the second one.
    const isCopy = typeof namespace === "string" && isRehearsalCopy({ namespace });
    if (at(input, ["createNamespace"]) === false && !isCopy) {
        const reason =
            "driver local creates a second namespace, for the jobs that see the nodes' disks: take the key out";
        problems.push({ path: "createNamespace", value: false, reason });
    }
    if (nodes === undefined) {
        const reason =
            "driver local needs, for each zone, the nodes whose disks it uses, such as {a: [node-1]}";
        return [...problems, refuse(reason)];
    }
    if (typeof nodes !== "object" || nodes === null) {
        return problems;
    }
    const missing = zonesIn(input).filter((zone) => !Object.hasOwn(nodes, zone));
    const named = Object.values(nodes).flat();
    const twice = named.filter((node, index) => named.indexOf(node) !== index);
    if (twice.length > 0) {
        const names = [...new Set(twice)].join(", ");
        problems.push(refuse(`names ${names} twice: two members would share a machine`));
    }
    if (missing.length > 0) {
        problems.push(refuse(`driver local needs the nodes of zone ${missing.join(", ")} too`));
    }
    return problems;
}

/** Members of the same role never share a node, so each zone needs as many nodes as it has members of one role. */
function planProblems({ zones, storage }: CompleteSpec, { members }: Plan): Problem[] {
    return zones.flatMap((zone) => {
        const named = storage.nodes ?? {};
        const nodes = Object.hasOwn(named, zone) ? named[zone]! : [];
        const most = members
            .filter((member) => member.zone === zone)
            .reduce((highest, { index }) => Math.max(highest, index + 1), 0);
        const reason = `${most} members are planned for this zone, each on a node of its own, but it names ${nodes.length}`;
        return most > nodes.length ? [{ path: `storage.nodes.${zone}`, value: nodes, reason }] : [];
    });
}

const LOST_NODE_DOCS = "docs/day-2.md says how its member starts on another one";

const nodesRule: Rule = (old, wanted, { isReached }) => {
    const before = old.plan.members;
    return Object.entries(old.storage.nodes ?? {}).flatMap(([zone, nodes]) => {
        const now = wanted.storage.nodes?.[zone];
        const moved = wanted.plan.members.filter(
            (member) =>
                member.zone === zone &&
                member.index < nodes.length &&
                nodes[member.index] !== now?.[member.index] &&
                before.some(({ name }) => name === member.name),
        );
        const names = moved.map(({ name }) => name).join(",");
        return found(
            moved.length > 0 && {
                severity: "refused",
                path: `storage.nodes.${zone}`,
                old: nodes,
                new: now,
                reason: unboundClaims(
                    `${names} would lose the disk on ${moved.map(({ index }) => nodes[index]).join(",")}. Only add nodes at the ` +
                        `end. When a node is lost for good: ${LOST_NODE_DOCS}.`,
                )(old, isReached),
                override: isReached
                    ? allowance("diskLost", names)
                    : allowance("unfinished", `storage.nodes.${zone}`),
            },
        );
    });
};

/** The change rules of the driver's keys. */
export const LOCAL_RULES: RulesOf<"storage.nodes" | "storage.path"> = {
    "storage.nodes": ["new nodes only at the end of a list", nodesRule],
    "storage.path": ["refused", immutable("storage.path", unboundClaims(EMPTY_DISKS))],
};

/** The driver `local`. */
export const localStorage: StorageDriver = {
    keys: localKeys,
    problems: inputProblems,
    planProblems,
    cannotGrow:
        "Kubernetes cannot grow a local volume: its size is that of the node's file system.",
    leftBehind: "The directories on the nodes stay, with what is in them.",
    // A disk without a stamp does not know that its member has left.
    afterLeaving: ({ namespace, storage }, member) =>
        `its directory stays on its node: remove ${storage.path}/${namespace}/${member} there, before a later stack takes the ` +
        "data over (quorum:adopt)",
    bindsAtOnce: true,
    leavesClaims: () => false,
};
