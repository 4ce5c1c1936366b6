// Rules for access from outside of Kubernetes: accepted values, and the effects of a change on clients.

import type { Problem } from "../specification/problems";
import type { ClusterSpec, CompleteSpec } from "../specification/spec";
import { MOVE_DATA } from "../specification/wording";
import {
    type Exposure,
    type ExposureName,
    EXPOSURES,
    isOpen,
    mayBeOnTheInternet,
    ownAnnotations,
    policySeesNodes,
    surroundingsOf,
} from "../plan/outside";
import { MAIN_ROLE, type Plan } from "../plan/topology";
import { endpointName, type Engine } from "../engines/engine";
import { announced, changeOf, found, type Maybe, type Rule, type RulesOf, type Side } from "./rule";

const EVERYBODY = "0.0.0.0/0";
const WRITE_EVERYBODY = `or write ${EVERYBODY}, which lets everybody in`;

/** The problems of `access`, for the members of a plan. */
export function accessProblems(spec: CompleteSpec, engine: Engine, plan: Plan): Problem[] {
    // Other roles, such as YugabyteDB's masters, serve no clients.
    const members = plan.ofRole(MAIN_ROLE).map(({ name }) => name);
    const services = engine.services.map(endpointName);
    return [
        ...EXPOSURES.flatMap((name) => exposureProblems(name, spec)),
        ...namesProblems("members", spec, members, "a member; the members are"),
        ...namesProblems("clients", spec, services, "a Service of clients; there is"),
        ...sharedAddresses(spec),
    ];
}

function exposureProblems(name: ExposureName, spec: CompleteSpec): Problem[] {
    const exposure = spec.access[name];
    const refuse = (key: keyof Exposure, reason: string): Problem => ({
        path: `access.${name}.${key}`,
        value: exposure[key],
        reason,
    });
    if (exposure.type !== "LoadBalancer") {
        const idle = idleKeys(exposure).map((key) =>
            refuse(
                key,
                `means nothing with type ${exposure.type}: set quorum:access.${name}.type, or remove the key (pulumi config rm ` +
                    `--path quorum:access.${name} removes all of them)`,
            ),
        );
        if (idle.length > 0) {
            return idle;
        }
    }
    const why = whySources(name, spec);
    return [
        ...(why !== undefined && exposure.sourceRanges.length === 0
            ? [{ ...refuse("sourceRanges", why), value: undefined }]
            : []),
        ...collisions(name, spec),
    ];
}

/** Keys that have no effect with this type of Service. */
function idleKeys({
    type,
    addresses,
    internal,
    sourceRanges,
    annotations,
}: Exposure): (keyof Exposure)[] {
    const isShut = type === "ClusterIP";
    return [
        ...(Object.keys(addresses).length > 0 ? (["addresses"] as const) : []),
        ...(internal ? [] : (["internal"] as const)),
        ...(isShut && sourceRanges.length > 0 ? (["sourceRanges"] as const) : []),
        ...(isShut && Object.keys(annotations).length > 0 ? (["annotations"] as const) : []),
    ];
}

/** Why `sourceRanges` are required; `undefined` if they are not. */
function whySources(name: ExposureName, spec: CompleteSpec): string | undefined {
    const exposure = spec.access[name];
    if (exposure.type === "NodePort") {
        return (
            "a port of the nodes is open to everyone who can reach a node: name the networks whose clients are let in, " +
            WRITE_EVERYBODY
        );
    }
    if (!mayBeOnTheInternet(spec, exposure)) {
        return undefined;
    }
    return exposure.internal
        ? "no annotation asks this cloud for internal load balancers, so they may be on the Internet: add one " +
              `(quorum:access.${name}.annotations), or name the networks whose clients are let in, ${WRITE_EVERYBODY}`
        : `load balancers that are not internal are on the Internet: name the networks whose clients are let in, ${WRITE_EVERYBODY}`;
}

/** Annotations that Quorum sets itself, because of other keys. */
function collisions(name: ExposureName, spec: CompleteSpec): Problem[] {
    const exposure = spec.access[name];
    const own = ownAnnotations(spec, exposure, name === "members" ? spec.names.domain : undefined);
    return Object.keys(exposure.annotations)
        .filter((key) => Object.hasOwn(own, key))
        .map((key) => ({
            path: `access.${name}.annotations.${key}`,
            value: exposure.annotations[key],
            reason: `is set by quorum:access.${name}.internal or quorum:names.domain: remove one of the two`,
        }));
}

function namesProblems(
    exposure: ExposureName,
    { access }: CompleteSpec,
    known: readonly string[],
    what: string,
): Problem[] {
    return Object.entries(access[exposure].addresses)
        .filter(([name]) => !known.includes(name))
        .map(([name, value]) => ({
            path: `access.${exposure}.addresses.${name}`,
            value,
            reason: `${name} is not ${what} ${known.join(", ")}`,
        }));
}

/** The fixed addresses, by key without `access.`: `members.addresses.orders-a-0`. */
function addressesOf({ access }: Pick<ClusterSpec, "access">): Readonly<Record<string, string>> {
    return Object.fromEntries(
        EXPOSURES.flatMap((exposure) =>
            Object.entries(access[exposure].addresses).map(([name, address]) => [
                `${exposure}.addresses.${name}`,
                address,
            ]),
        ),
    );
}

/** Refuses an address that two Services would share. */
function sharedAddresses(spec: CompleteSpec): Problem[] {
    const addresses = Object.entries(addressesOf(spec));
    return addresses.flatMap(([key, value], position) => {
        const other = addresses.slice(0, position).find(([, earlier]) => earlier === value);
        return other
            ? [
                  {
                      path: `access.${key}`,
                      value,
                      reason: `is the address of ${lastOf(other[0])} too: give each Service its own`,
                  },
              ]
            : [];
    });
}

const lastOf = (key: string): string => key.split(".").at(-1)!;

/** The clients that are let in, as the end of a sentence. */
function allowedClients({ sourceRanges }: Exposure): string {
    if (sourceRanges.includes(EVERYBODY)) {
        return `by EVERYBODY (${EVERYBODY})`;
    }
    return sourceRanges.length > 0
        ? `from ${sourceRanges.join(", ")}`
        : "by everybody in the internal load balancers' network (there are no sourceRanges)";
}

const WHOM: Readonly<Record<ExposureName, string>> = {
    members: "the members",
    clients: "the clients' Services",
};

type Opened = Pick<ClusterSpec, "access" | "platform" | "gke">;

/** One sentence for each access from outside. */
export const openings = (spec: Opened): string[] =>
    EXPOSURES.filter((name) => isOpen(spec.access[name])).map((name) => opening(name, spec));

/** Describes who can connect, and where. */
function opening(name: ExposureName, spec: Opened): string {
    const exposure = spec.access[name];
    return (
        `${WHOM[name]} can be reached from outside of Kubernetes ${placeOf(spec, exposure)}, ` +
        `${allowedClients(exposure)}.${policyRemark(spec, exposure)}`
    );
}

function placeOf(spec: Opened, exposure: Exposure): string {
    if (exposure.type === "NodePort") {
        return "at ports of the nodes";
    }
    if (!mayBeOnTheInternet(spec, exposure)) {
        return "at internal load balancers";
    }
    return exposure.internal
        ? "at load balancers, which may be on the Internet"
        : "at load balancers ON THE INTERNET";
}

/** A remark for cases in which the network policy cannot restrict the access. */
function policyRemark(spec: Opened, { type, sourceRanges }: Exposure): string {
    const { nodeRanges, peerRanges } = surroundingsOf(spec);
    if (!policySeesNodes(spec.platform)) {
        return type === "LoadBalancer" && sourceRanges.length > 0
            ? " Only the load balancers keep others out: the network policy lets every address reach these ports."
            : "";
    }
    return type === "LoadBalancer" && nodeRanges.length + peerRanges.length === 0
        ? " The network policy lets every address reach the clients' ports: set quorum:access.nodeRanges to restrict it."
        : "";
}

/** Announces access that is opened, closed, or replaced by another type. */
const typeRule =
    (name: ExposureName): Rule =>
    (old, wanted) => {
        const [before, after] = [old.access[name], wanted.access[name]];
        const sentences = [
            ...(isOpen(before) ? [`clients outside that use the ${before.type} are cut off.`] : []),
            ...(isOpen(after) ? [opening(name, wanted)] : []),
        ];
        return found(
            changeOf(`access.${name}.type`, [old, wanted], {
                severity: "announced",
                reason: sentences.join(" "),
            }),
        );
    };

/** Announces a change while the access stays open. When the access opens or closes, {@link typeRule} announces everything. */
const whileOpen =
    (
        name: ExposureName,
        key: "internal" | "sourceRanges" | "annotations",
        reason: (exposure: Exposure) => string,
    ): Rule =>
    (old, wanted) =>
        found(
            isOpen(old.access[name]) &&
                isOpen(wanted.access[name]) &&
                old.access[name].type === wanted.access[name].type &&
                changeOf(`access.${name}.${key}`, [old, wanted], {
                    severity: "announced",
                    reason: reason(wanted.access[name]),
                }),
        );

const internalRule = (name: ExposureName): Rule =>
    whileOpen(name, "internal", (exposure) =>
        exposure.internal
            ? `${WHOM[name]} leave the Internet: clients there are cut off, and addresses that are not fixed change.`
            : `${WHOM[name]} can be reached ON THE INTERNET from now on, ${allowedClients(exposure)}. The load balancers are ` +
              "recreated: connections end, and addresses that are not fixed change.",
    );

const sourcesRule = (name: ExposureName): Rule =>
    whileOpen(
        name,
        "sourceRanges",
        (exposure) =>
            `${WHOM[name]} can be reached ${allowedClients(exposure)} from now on; all others are cut off.`,
    );

const annotationsRule = (name: ExposureName): Rule =>
    whileOpen(
        name,
        "annotations",
        () =>
            "they tell the cloud which kind of load balancer to create: without an annotation for an internal one, it may be on " +
            "the Internet.",
    );

/**
 * A remark on the members' certificate. No change of `access` restarts a member, and some engines read the certificate only
 * when they start.
 */
const certified = ({ definition: { certificates } }: Side): string =>
    " The members' certificate is renewed for it, and each member uses the new one " +
    `${certificates.reloaded ? "within minutes" : "from its next start on"}.`;

/**
 * Announces a change of fixed addresses. Refuses to move an address in one update, because two Services cannot have it at the
 * same time.
 */
const addressesRule: Rule = (old, wanted) => {
    const [before, after] = [addressesOf(old), addressesOf(wanted)];
    const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])];
    const balanced = EXPOSURES.filter((name) => wanted.access[name].type === "LoadBalancer");
    const stays = (key: string) => balanced.some((name) => key.startsWith(name));
    return found(
        ...keys.map((key): Maybe => {
            const [was, is] = [before[key], after[key]];
            const change = { path: `access.${key}`, old: was, new: is };
            const taken = Object.entries(before).find(
                ([holder, address]) => holder !== key && address === is,
            );
            if (was === is) {
                return undefined;
            }
            if (is !== undefined && taken) {
                const reason =
                    `${is} is still the address of ${lastOf(taken[0])}, and two Services cannot share it. Remove it in one update, ` +
                    "and add it in the next.";
                return { ...change, severity: "refused", reason };
            }
            const gone = was === undefined ? "" : `clients outside that use ${was} are cut off.`;
            const come =
                is !== undefined
                    ? `${lastOf(key)} gets the address ${is}.${certified(wanted)}`
                    : stays(key)
                      ? `The cloud chooses another address for ${lastOf(key)}.`
                      : "";
            return {
                ...change,
                severity: "announced",
                reason: [gone, come].filter(Boolean).join(" "),
            };
        }),
    );
};

const domainRule: Rule = (old, wanted) => {
    if (wanted.layout === "cluster-per-zone") {
        const reason = `members know one another by these names, which are in their data. ${MOVE_DATA}`;
        return found(changeOf("names.domain", [old, wanted], { severity: "refused", reason }));
    }
    const example = (domain: string) => `${wanted.plan.primary.name}.${domain}`;
    const [before, after] = [old.names.domain, wanted.names.domain];
    const reason =
        (before === undefined
            ? ""
            : `names such as ${example(before)} are given up: clients that use them are cut off when the DNS records are gone. `) +
        (after === undefined
            ? ""
            : `members have names such as ${example(after)}: external-dns makes the records, or you do.${certified(wanted)}`);
    return found(
        changeOf("names.domain", [old, wanted], { severity: "announced", reason: reason.trim() }),
    );
};

const nodesRule = announced("access.nodeRanges", (_, wanted) => {
    const { nodeRanges } = surroundingsOf(wanted);
    if (!EXPOSURES.some((name) => isOpen(wanted.access[name]))) {
        return undefined;
    }
    return nodeRanges.length === 0
        ? "the network policy lets every address reach the clients' ports from now on: only load balancers enforce sourceRanges."
        : `the network policy lets in nodes of ${nodeRanges.join(", ")}, pods, and sourceRanges: clients that come through other ` +
              "nodes are cut off.";
});

const peersRule = announced("access.peerRanges", (_, wanted) =>
    wanted.access.peerRanges.length === 0
        ? undefined
        : `members accept connections of other members from ${wanted.access.peerRanges.join(", ")} from now on: a Kubernetes ` +
          "cluster whose nodes and pods are outside of these is cut off.",
);

/** The change rules of `access` and `names`. No pod depends on these keys, so no change restarts a member. */
export const ACCESS_RULES: RulesOf<
    | `access.${ExposureName}.${keyof Exposure}`
    | "access.nodeRanges"
    | "access.peerRanges"
    | "names.domain"
> = {
    "access.members.type": ["announced; nothing is restarted", typeRule("members")],
    "access.members.internal": ["replaces the load balancers; announced", internalRule("members")],
    "access.members.sourceRanges": ["in place; announced", sourcesRule("members")],
    "access.members.annotations": ["in place; announced", annotationsRule("members")],
    "access.members.addresses": ["in place; moving an address takes two updates", addressesRule],
    "access.clients.type": ["announced; nothing is restarted", typeRule("clients")],
    "access.clients.internal": ["replaces the load balancers; announced", internalRule("clients")],
    "access.clients.sourceRanges": ["in place; announced", sourcesRule("clients")],
    "access.clients.annotations": ["in place; announced", annotationsRule("clients")],
    "access.clients.addresses": ["in place; moving an address takes two updates", addressesRule],
    "access.nodeRanges": ["in place; announced", nodesRule],
    "access.peerRanges": ["in place; announced", peersRule],
    "names.domain": ["in place; announced", domainRule],
};
