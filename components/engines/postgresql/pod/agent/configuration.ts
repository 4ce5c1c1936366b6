// The settings of this member's server, and how it logs in at other members.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Member } from "../../../../pod/agent/member";
import { readTextIfAny, storeShared } from "../../../../pod/shared-files";
import { parametersHash } from "../leadership/record";
import { type AgentPart, DEFAULTS, FILES, type ServerSettings } from "../plans";

/** The settings that are part of the pod. */
export const ownSettings = ({ pod }: Member): ServerSettings =>
    JSON.parse(
        readFileSync(`${pod.paths.configuration}/${FILES.settings}`, "utf8"),
    ) as ServerSettings;

export const settingsOf = (member: Member): ServerSettings => ({
    ...DEFAULTS,
    ...(member.record.parameters as ServerSettings),
    ...ownSettings(member),
    "quorum.parameters": parametersHash(member.record),
    // So a new certificate changes the configuration, and the reload brings it into force.
    "quorum.certificate": createHash("sha256")
        .update(member.pod.certificate("node.crt"))
        .digest("hex")
        .slice(0, 16),
});

const passwordFile = ({ plan }: Member<AgentPart>): string => `${plan.own.home}/pgpass`;

/** libpq reads the file for each new connection. Open streams need no new password. */
export function keepPasswords(member: Member<AgentPart>): void {
    const text = ["replication", "rewind"]
        .map(
            (user) =>
                `*:*:*:${user}:${member.pod.password(`${user}-password`).replaceAll(/[:\\]/g, "\\$&")}\n`,
        )
        .join("");
    if (readTextIfAny(passwordFile(member)) !== text) storeShared(passwordFile(member), text);
}

export function conninfoOf(member: Member<AgentPart>, other: string, user: string): string {
    const { pod, record } = member;
    const address = record.addresses[other];
    return [
        `host=${pod.hostOf(other)}${address ? ` hostaddr=${address}` : ""} user=${user} passfile=${passwordFile(member)}`,
        `sslmode=verify-full sslrootcert=${pod.paths.certificates}/ca.crt channel_binding=require connect_timeout=5`,
    ].join(" ");
}
