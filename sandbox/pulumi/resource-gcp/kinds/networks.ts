// Networks, subnetworks, routers and NATs.

import { EVERY_CLUSTER } from "../../../cloud/paths.js";
import type { TreeObject } from "../../property-tree.js";
import { fill } from "../identity.js";
import { type Deletion, type Google, type Kind, type Problem, type Update } from "../kind.js";
import { COMPUTE_NAME, nameProblems } from "../names.js";
import { addressText, overlap, parseRange, type Range } from "../ranges.js";
import { idFrom, isSameReference, selfLinkOf } from "../references.js";
import { inUse, invalid, notFound } from "../refusal.js";
import { objectAt, objectsAt, textAt } from "../values.js";

const MINUTES = 20;

/** Generated names of networks, subnetworks, routers and NATs (pulumi-gcp ed6078a, provider/resources.go). */
const NETWORK_NAMING = { property: "name", longest: 63, lowerCase: true };

const NETWORK = "projects/{project}/global/networks/{name}";
const SUBNETWORK = "projects/{project}/regions/{region}/subnetworks/{name}";
const ROUTER = "projects/{project}/regions/{region}/routers/{name}";

const computeName = (inputs: TreeObject) => nameProblems(inputs, "name", COMPUTE_NAME);
const selfLink = (_properties: TreeObject, id: string) => ({ selfLink: selfLinkOf(id) });

/** The id of the network that an input names. The network must exist. */
export function networkId(inputs: TreeObject, google: Google): string {
    const project = textAt(inputs, "project");
    const id = idFrom(textAt(inputs, "network"), `projects/${project}/global/networks/`);
    if (google.cloud.read(id) === undefined) throw notFound(id);
    return id;
}

/** The inputs with the network as a self link, as in Compute Engine. Inputs without a network do not change. */
function withNetwork(inputs: TreeObject, google: Google): TreeObject {
    if (textAt(inputs, "network") === "") return { ...inputs };
    return { ...inputs, network: selfLinkOf(networkId(inputs, google)) };
}

/** Resources that prevent the deletion of their network, including forwarding rules that load balancers left. */
const USERS_OF_NETWORKS = [
    "projects/*/regions/*/subnetworks/*",
    "projects/*/regions/*/routers/*",
    "projects/*/regions/*/forwardingRules/*",
    EVERY_CLUSTER,
];

function refuseUsed(
    what: "network" | "subnetwork",
    { google, now }: Deletion,
    patterns: readonly string[],
): void {
    const user = patterns
        .flatMap((pattern) => google.cloud.find(pattern))
        .find(({ resource }) => isSameReference(textAt(resource.properties, what), now.id));
    if (user !== undefined) throw inUse(what, now.id, user.resource.id);
}

const network: Kind = {
    type: "gcp:compute/network:Network",
    title: "Network",
    id: NETWORK,
    naming: NETWORK_NAMING,
    minutes: MINUTES,
    problems: computeName,
    create: (inputs) => ({ routingMode: "REGIONAL", mtu: 1460, ...inputs }),
    outputs: selfLink,
    refuseDelete: (deletion) => refuseUsed("network", deletion, USERS_OF_NETWORKS),
};

/** The ranges of a subnetwork, each with its CIDR notation. */
function rangesOf(properties: TreeObject): (readonly [string, Range])[] {
    const secondary = objectsAt(properties, "secondaryIpRanges").map((each) =>
        textAt(each, "ipCidrRange"),
    );
    return [textAt(properties, "ipCidrRange"), ...secondary].flatMap((cidr) => {
        const range = parseRange(cidr);
        return range === undefined ? [] : [[cidr, range] as const];
    });
}

/** Refuses a subnetwork if one of its ranges overlaps with another range in the network. */
function refuseOverlap(properties: TreeObject, google: Google): void {
    const own = rangesOf(properties);
    own.forEach(([cidr, range], index) => {
        const twice = own.slice(0, index).find(([, other]) => overlap(range, other));
        if (twice !== undefined) {
            throw invalid(
                `Invalid IPCidrRange: ${cidr} conflicts with ${twice[0]} of the same subnetwork.`,
            );
        }
    });
    for (const { resource } of google.cloud.find("projects/*/regions/*/subnetworks/*")) {
        const isOther = resource.id !== fill(SUBNETWORK, properties);
        const isNear = isSameReference(
            textAt(resource.properties, "network"),
            textAt(properties, "network"),
        );
        if (!isOther || !isNear) continue;
        for (const [cidr, range] of own) {
            const clash = rangesOf(resource.properties).find(([, other]) => overlap(range, other));
            if (clash === undefined) continue;
            throw invalid(
                `Invalid IPCidrRange: ${cidr} conflicts with existing subnetwork '${textAt(resource.properties, "name")}' ` +
                    `in region '${textAt(resource.properties, "region")}' (${clash[0]}).`,
            );
        }
    }
}

const secondaryOf = (properties: TreeObject) =>
    objectsAt(properties, "secondaryIpRanges").map((each) => ({
        name: textAt(each, "rangeName"),
        range: textAt(each, "ipCidrRange"),
    }));

/**
 * Refuses to remove a secondary range that a cluster uses, and to add and remove ranges in one request
 * (terraform-google-project-factory#75).
 */
function refuseLostRanges({ google, now, properties }: Update): void {
    const [before, after] = [secondaryOf(now.properties), secondaryOf(properties)];
    const missingIn = (list: typeof before, others: typeof before) =>
        list.filter(({ range }) => !others.some((other) => other.range === range));
    const [removed, added] = [missingIn(before, after), missingIn(after, before)];
    for (const { resource } of google.cloud.find(EVERY_CLUSTER)) {
        const isHere = isSameReference(textAt(resource.properties, "subnetwork"), now.id);
        const names = Object.values(objectAt(resource.properties, "ipAllocationPolicy"));
        const lost = removed.find(({ name }) => isHere && names.includes(name));
        if (lost !== undefined) throw inUse("secondary range", lost.name, resource.id);
    }
    if (removed.length > 0 && added.length > 0) {
        const listed = (list: typeof before) => `[${list.map(({ range }) => range).join(" ")}]`;
        throw invalid(
            `Invalid value for field 'resource.secondaryIpRanges': ''. ` +
                `Cannot add and remove secondary IP ranges in the same request. ` +
                `Added ranges: ${listed(added)}. Removed ranges: ${listed(removed)}.`,
        );
    }
}

function rangeProblems(inputs: TreeObject): Problem[] {
    const secondary = objectsAt(inputs, "secondaryIpRanges").map((each) => each["ipCidrRange"]);
    return [inputs["ipCidrRange"], ...secondary]
        .filter((cidr) => typeof cidr === "string" && /^[\d./]+$/.test(cidr))
        .filter((cidr) => parseRange(cidr as string) === undefined)
        .map((cidr) => ({
            property: "ipCidrRange",
            reason: `"${cidr as string}" is not a range of IPv4 addresses, such as 10.64.0.0/20.`,
        }));
}

const subnetwork: Kind = {
    type: "gcp:compute/subnetwork:Subnetwork",
    title: "Subnetwork",
    madeAt: "creationTimestamp",
    id: SUBNETWORK,
    place: "region",
    naming: NETWORK_NAMING,
    minutes: MINUTES,
    problems: (inputs) => [...computeName(inputs), ...rangeProblems(inputs)],
    create: (inputs, google) => {
        const placed = withNetwork(inputs, google);
        if (textAt(placed, "ipCidrRange") === "") {
            throw invalid("Invalid value for field 'resource.ipCidrRange': ''. It is required.");
        }
        refuseOverlap(placed, google);
        return {
            privateIpGoogleAccess: false,
            purpose: "PRIVATE",
            stackType: "IPV4_ONLY",
            ...placed,
        };
    },
    update: (change) => {
        const { google, now, properties } = change;
        refuseLostRanges(change);
        refuseOverlap(properties, google);
        return { ...now, properties };
    },
    outputs: (properties, id) => ({
        selfLink: selfLinkOf(id),
        // The gateway has the first address of the subnetwork.
        gatewayAddress: addressText(parseRange(textAt(properties, "ipCidrRange"))!.first + 1),
    }),
    refuseDelete: (deletion) =>
        refuseUsed("subnetwork", deletion, [EVERY_CLUSTER, "projects/*/regions/*/addresses/*"]),
};

const router: Kind = {
    type: "gcp:compute/router:Router",
    title: "Router",
    madeAt: "creationTimestamp",
    id: ROUTER,
    place: "region",
    naming: NETWORK_NAMING,
    minutes: MINUTES,
    problems: computeName,
    create: withNetwork,
    outputs: selfLink,
};

const routerNat: Kind = {
    type: "gcp:compute/routerNat:RouterNat",
    title: "RouterNat",
    id: "{project}/{region}/{router}/{name}",
    // A NAT is a part of its router, and is deleted with it.
    path: "projects/{project}/regions/{region}/routers/{router}/nats/{name}",
    place: "region",
    naming: NETWORK_NAMING,
    minutes: MINUTES,
    problems: computeName,
    create: (inputs, google) => {
        const owner = fill(ROUTER, { ...inputs, name: inputs["router"] ?? "" });
        if (google.cloud.read(owner) === undefined) throw notFound(owner);
        return { ...inputs };
    },
};

export const NETWORKS: readonly Kind[] = [network, subnetwork, router, routerNat];
