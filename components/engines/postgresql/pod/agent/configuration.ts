// The folder with Patroni's configuration. Patroni merges its files in the order of their names, at its start and at each reload.
//
// A reload brings a new certificate, new passwords and other tags into force, and also reloads PostgreSQL. Open replication streams need no
// new password.

import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { isIPv6 } from "node:net";
import { podOf } from "../../../../plan/names";
import type { ClusterRecord } from "../../../../pod/record";
import { readTextIfAny, writeShared } from "../../../../pod/shared-files";
import { ADMIN } from "../accounts";
import { REST_PORT, SQL_PORT } from "../plans";
import { passesFailsafe } from "../dcs";
import type { Context } from "./context";

/** What a reload can change, by the name that the log has for it. */
interface Reloadable {
    readonly certificate: string;
    readonly passwords: object;
    readonly tags: object;
}

const folderOf = ({ member }: Context): string => `${member.plan.own.home}/patroni`;

/** The file with the hash of what Patroni has read last. It outlasts a restart of the agent. */
const loadedFile = ({ member }: Context, part: string): string =>
    `${member.plan.own.home}/loaded-${part}`;

const hashOf = (value: unknown): string =>
    createHash("sha256").update(JSON.stringify(value)).digest("hex");

/** Writes the whole configuration, and returns its folder. Patroni runs initdb only with the section `bootstrap`, which `forms` adds. */
export async function writeConfiguration(context: Context, programs: string, forms: boolean) {
    const { member } = context;
    const folder = folderOf(context);
    const reloadable = await reloadableOf(context, member.record);
    const copy = (file: string, name: string) =>
        writeShared(`${folder}/${name}`, readFileSync(`${member.pod.paths.configuration}/${file}`));
    // Addresses, not names: members must find one another also when the API server is away, and DNS with it.
    const host = isIPv6(member.ip) ? `[${member.ip}]` : member.ip;
    const own = {
        name: podOf(member.name),
        restapi: { connect_address: `${host}:${REST_PORT}` },
        postgresql: { connect_address: `${host}:${SQL_PORT}`, bin_dir: programs },
    };
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
    copy("patroni.yml", "1-cluster.yml");
    writeShared(`${folder}/2-member.yml`, JSON.stringify(own));
    if (forms) copy("form.yml", "3-form.yml");
    writeReloadable(context, reloadable);
    noteLoaded(context, reloadable);
    return folder;
}

/** Lets Patroni reload if something has changed since it has read its configuration. */
export async function reloadIfChanged(context: Context, record: ClusterRecord): Promise<void> {
    const { member, members, data } = context;
    const reloadable = await reloadableOf(context, record);
    const changed = Object.entries(reloadable)
        .filter(([part, value]) => readTextIfAny(loadedFile(context, part)) !== hashOf(value))
        .map(([part]) => part);
    // A Patroni that is still starting would miss the signal.
    if (changed.length === 0 || !(await members.answers(member.name))) return;
    // If the next steps are interrupted, it is unknown what Patroni has read, and the next round reloads whatever is wanted then.
    for (const part of changed) writeShared(loadedFile(context, part), "");
    writeReloadable(context, reloadable);
    // Patroni is the first process of its container. Its REST API would need the password that it has not read yet.
    await data.run(["bash", "-c", "kill -HUP 1"]);
    noteLoaded(context, reloadable);
    member.log(`${member.name} reloads its ${changed.join(" and ")}`);
}

function writeReloadable(context: Context, { passwords, tags }: Reloadable): void {
    writeShared(`${folderOf(context)}/4-passwords.yml`, JSON.stringify(passwords));
    writeShared(`${folderOf(context)}/5-tags.yml`, JSON.stringify({ tags }));
}

function noteLoaded(context: Context, reloadable: Reloadable): void {
    for (const [part, value] of Object.entries(reloadable)) {
        writeShared(loadedFile(context, part), hashOf(value));
    }
}

async function reloadableOf(context: Context, record: ClusterRecord): Promise<Reloadable> {
    const { pod, name } = context.member;
    // The preferred leader gets the lock before members that have the same data.
    const isPreferred = record.preferred === name && (await mayBePromoted(context));
    const account = (username: string, key: string) => ({
        username,
        password: pod.password(`${key}-password`),
    });
    const authentication = {
        superuser: account("postgres", "superuser"),
        replication: account("replication", "replication"),
        rewind: account("rewind", "rewind"),
    };
    return {
        certificate: pod.certificate("node.crt"),
        passwords: {
            restapi: { authentication: account(ADMIN, "patroni") },
            postgresql: { authentication },
        },
        tags: { failover_priority: isPreferred ? 2 : 1, nosync: record.draining.includes(name) },
    };
}

/**
 * Patroni promotes no member that is missing in the leader's failsafe list, as one is for some seconds after a restart. The others would
 * still defer to its priority, and then nobody would lead [measured: Patroni 4.1.0].
 */
async function mayBePromoted({ dcs, member }: Context): Promise<boolean> {
    return passesFailsafe(await dcs.read("leader").catch(() => ({})), member.name);
}
