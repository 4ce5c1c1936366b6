// The outputs of a cluster: its members, its endpoints, and command lines.

import * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import { quorumCommand } from "../plan/commands";
import { externalName } from "../plan/outside";
import { endpointName, type Engine } from "../engines/engine";
import type { Access } from "./access";
import type { Cluster } from "./cluster";
import type { MemberResource } from "./member";
import { type Place, placeOf } from "./remote";

/** A member as the outputs show it. */
export interface MemberOutput {
    name: string;
    /** The kind of process in engines with several kinds; `member` holds the data. */
    role: string;
    zone: string;
    claim: string;
    address: string;
    /** Host and port for clients outside of Kubernetes; only if `access.members` is open. */
    external?: string;
    /** The member's DNS name outside of Kubernetes; only if `names.domain` is set and `access.members` is open. */
    externalName?: string;
    disk: string;
}

export const memberOutputs = (members: readonly MemberResource[], places: readonly Place[]) =>
    pulumi.all(members.map((each) => memberOutput(each, placeOf(each.member, places))));

function memberOutput(
    { member, disk }: MemberResource,
    { cluster: { facts, spec }, access }: Place,
): pulumi.Output<MemberOutput> {
    const name = externalName(spec, member);
    return pulumi.all([access.external.get(member), disk.place]).apply(([external, place]) => ({
        name: member.name,
        role: member.role,
        zone: member.zone,
        claim: member.name,
        address: facts.address(member),
        ...(external !== undefined && {
            external,
            ...(name !== undefined && { externalName: name }),
        }),
        disk: place,
    }));
}

/** `write` and `read` within Kubernetes; `externalWrite` and `externalRead` outside of it, if `access.clients` is open. */
export function endpointsOf(
    { engine, facts }: Cluster,
    { endpoints }: Pick<Access, "endpoints">,
): pulumi.Output<Record<string, string>> {
    const inside = engine.services.map((service) => [
        endpointName(service),
        `${facts.service(service.suffix)}:${service.ports[0]!.port}`,
    ]);
    const outside = Object.entries(endpoints).map(([name, place]) => [
        `external${name[0]!.toUpperCase()}${name.slice(1)}`,
        place,
    ]);
    return pulumi.output(Object.fromEntries([...inside, ...outside]) as Record<string, string>);
}

/** Calls of the command `quorum` for this cluster. */
export function commandsOf(engine: Engine, spec: CompleteSpec): Record<string, string> {
    const quorum = (command: string) => quorumCommand(command, spec);
    const hasConsole = engine.ports(spec).some(({ scope }) => scope === "console");
    return {
        client: quorum("sql"),
        status: quorum("status"),
        portForward: quorum("port-forward"),
        ...(hasConsole && { console: quorum("port-forward --console") }),
        ...(spec.backup && { backupNow: quorum("backup"), verifyNow: quorum("backup verify") }),
    };
}
