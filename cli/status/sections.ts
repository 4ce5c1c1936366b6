// The parts of the status below the table: backups, certificates and a migration, each with its own problems. Pure.

import * as dumps from "../../components/pod/backup/dumps/status";
import {
    describe,
    needsPerson,
    type Progress,
} from "../../components/pod/backup/migration/progress";
import * as log from "../../components/pod/backup/status";
import { CERTIFICATE_DAYS } from "../../components/pod/report";
import { isUpdating, type Situation } from "./members";
import { duration, quorum, REFRESH } from "./remedies";
import { secondsSince } from "./snapshot";
import type { Problem, Status } from "./status";

type Section<Key extends keyof Status> = Pick<Status, Key | "problems"> & {
    /** What is under way, as a sentence without its full stop. */
    readonly work?: string | undefined;
    /** Set while the cluster lacks something that comes by itself. */
    readonly isPending?: boolean;
};

const NONE = { problems: [] };

/** Pods write these ConfigMaps. A malformed one must not hide the three answers. */
function guarded<Key extends keyof Status>(
    name: string,
    read: () => Section<Key>,
): Section<Key> | Section<never> {
    try {
        return read();
    } catch {
        const what = `ConfigMap ${name} has a status that this release of quorum cannot read`;
        return { problems: [{ what, remedy: "Use the release that has deployed the cluster" }] };
    }
}

export function backupOf(situation: Situation): Section<"backup"> {
    const { description, backup, reached, now } = situation;
    if (!description?.backup) return NONE;
    if (!backup) {
        const problem = {
            what: "The add-on backup is not set up",
            remedy: `Set it up: ${REFRESH}`,
        };
        return { backup: [], problems: reached && !isUpdating(situation) ? [problem] : [] };
    }
    const { hasDumps, periods } = description.backup;
    const { alarmsOf, rowsOf } = hasDumps ? dumps : log;
    const circumstances = { cluster: situation, periods, now: now * 1000 };
    return guarded<"backup">(backup.metadata.name, () => {
        const data = backup.data ?? {};
        const status = log.readStatus(data, log.readStatus(data).receiver?.archive);
        const isPending = log.awaitsFirstBase(status, circumstances.now);
        const progress = log.progressOf(status, circumstances.now);
        return {
            isPending,
            work:
                progress?.replace(/^a/, "A") ??
                (isPending ? "The first backup is awaited" : undefined),
            backup: rowsOf(status, circumstances.now),
            // The first update waits for the archive itself.
            problems: reached ? alarmsOf(status, circumstances).map((what) => ({ what })) : [],
        };
    });
}

export function certificatesOf(situation: Situation): Section<"certificates"> {
    const all = situation.members.flatMap(({ report }) => report?.certificates ?? []);
    if (all.length === 0) return NONE;
    const earliest = (kind: "member" | "authority") => all.map((each) => each[kind]).sort()[0]!;
    const certificates = { member: earliest("member"), authority: earliest("authority") };
    const remedy = `Renew it as docs/tls.md says for this engine. Then: ${quorum(situation, "restart")}`;
    const ending = (subject: string, end: string): Problem[] => {
        const left = -secondsSince(situation, end);
        if (left > CERTIFICATE_DAYS * 24 * 3600) return [];
        return [
            { what: `${subject} ${left > 0 ? `ends in ${duration(left)}` : "has ended"}`, remedy },
        ];
    };
    return {
        certificates,
        problems: [
            ...ending("The members' certificate", certificates.member),
            ...ending("The certificate of the CA", certificates.authority),
        ],
    };
}

/** Whether the cluster follows another server, and has not taken its writes over. */
export function isMigrating({ description, follower }: Situation): boolean {
    if (!description?.migration) return false;
    try {
        return !(JSON.parse(follower?.data?.["follower"] ?? "{}") as Progress).done;
    } catch {
        return true;
    }
}

export function migrationOf(situation: Situation): Section<"migration"> {
    const { description, follower } = situation;
    if (!description?.migration) return NONE;
    const { host, ...names } = description.migration;
    const json = follower?.data?.["follower"];
    if (json === undefined) return { ...NONE, migration: `does not follow ${host} yet` };
    return guarded<"migration">(follower!.metadata.name, () => {
        const [progress, now] = [JSON.parse(json) as Progress, situation.now * 1000];
        const task = { cluster: { ...situation, ...names }, origin: { host } };
        const migration = describe(task, progress, now);
        const problem = {
            what: `Migration: ${migration}`,
            remedy: `Correct that; the follower continues by itself. Its log is in: ${quorum(situation, "logs")}`,
        };
        return { migration, problems: needsPerson(progress, now) ? [problem] : [] };
    });
}
