// The origin job: it fills the disk of the member that forms a new cluster. The membership job and the other members go on from there.

import { execFileSync } from "node:child_process";
import { existsSync, renameSync, rmSync } from "node:fs";
import { findDonor } from "./base";
import { formatRange, rangesOf, type Way, wayTo } from "./catalogue";
import { Damaged } from "./checksums";
import { Cluster } from "./cluster";
import type { Database } from "./database";
import type { Opened } from "./opened";
import { readTextIfAny, writeShared } from "../shared-files";
import { NewerFormat } from "../formats";
import { Refused } from "../log";
import { archiveAt, type DatabaseContext, ownCluster, type TaskContext } from "./context";
import { restore, restoredIn, roomFor } from "./restore";
import { makeRoom } from "./room";
import { sourceOf } from "./migration/login";
import { otherSettings } from "./stored-settings";
import { describeDamage, type Survey, surveyOf, wayToEnd } from "./survey";
import {
    type DataKind,
    FOLDERS,
    readerRole,
    type OriginTask,
    type Reference,
    type Task,
    urlOf,
} from "./task";
import { formatDuration, formatTime, parseTime } from "./time";

/** This file says where the data on the disk came from. */
const MARK = `${FOLDERS.work}/quorum-origin`;

export async function fillDisk(context: DatabaseContext): Promise<void> {
    const { task, database, recordId, now } = context;
    const cluster = ownCluster(context);
    const [origin, start] = [task.origin!, now()];
    const target = `${FOLDERS.work}/${database.dataFolder}`;
    const mark = JSON.stringify([
        recordId,
        {
            ...origin,
            cutover: undefined,
            tls: undefined,
            trustOwners: undefined,
            owners: undefined,
            downtime: undefined,
            secret: undefined,
            memberIds: undefined,
        },
    ]);
    const hasThisOrigin = existsSync(target) && readTextIfAny(MARK) === mark;
    if (hasThisOrigin || (await cluster.record()).clusterId !== "") {
        context.pod.log("the cluster has its data already");
    } else if (existsSync(target) || (await cluster.record()).forming !== "") {
        throw new Refused(
            `the disk of the first member of ${task.cluster.namespace}/${task.cluster.name} has other data already, and it is never overwritten. Destroy this stack, and choose another ` +
                "quorum:name. The same name works again if the disk is gone; with the storage driver local, delete the member's directory on its node",
        );
    } else {
        const server = await openOrigin(context, origin);
        await server.renew(await cluster.passwords());
        await server.stop();
        writeShared(MARK, mark);
        // The data appears only when all of it is on the disk. After an interruption the job begins again.
        execFileSync("sync", ["--file-system", MARK]);
        renameSync(restoredIn(context), target);
        execFileSync("sync", ["--file-system", MARK]);
        const reached = server.reached === undefined ? "" : `: ${server.reached}`;
        // Only the job's last line stays in the update's output.
        const notes = (server.surprises ?? []).map((note) => `. NOTE: ${note}`).join("");
        context.pod.log(
            `the first member has its data, after ${formatDuration(now() - start)}${reached}${notes}`,
        );
    }
    rmSync(context.folder, { recursive: true });
    if (origin.from === "cluster") await giveUpAccess(context, origin.cluster);
}

/** `reached` says which writes the data has, and `surprises` are its notes. */
type OpenedOrigin = Opened & { readonly reached?: string; readonly surprises?: readonly string[] };

async function openOrigin(context: DatabaseContext, origin: OriginTask): Promise<OpenedOrigin> {
    switch (origin.from) {
        case "archive":
            return fromArchive(context, origin);
        case "cluster":
            return fromCluster(context, origin.cluster);
        case "server":
            return context.database.migration!.copy(
                await sourceOf(context),
                restoredIn(context),
                await ownCluster(context).passwords(),
            );
    }
}

/** Refuses data that this cluster's members could not serve, with all reasons. */
export function refuseOtherKind(
    {
        task,
        database,
    }: { task: Task; database: Pick<Database, "cannotOpen" | "upgrades" | "storedSettings"> },
    what: string,
    found: DataKind,
): void {
    const own = task.cluster;
    if (found.engine !== own.engine) {
        throw new Refused(`${what} has data of ${found.engine}: set quorum:engine to that`);
    }
    const version = database.upgrades?.(found.version)
        ? undefined
        : database.cannotOpen(found.version);
    const reasons = [
        ...(version === undefined ? [] : [`${version}: set quorum:version ${found.version}`]),
        ...(found.database === own.database
            ? []
            : [`its application's database is ${found.database}: set quorum:database to that`]),
        ...otherSettings(database.storedSettings, found, own).map(
            ([name, value]) => `it needs quorum:settings.${name} ${value || '""'}`,
        ),
    ];
    if (reasons.length > 0) throw new Refused(`${what} does not fit; ${reasons.join("; ")}`);
}

/** Each object that turns out to be damaged leads to a new plan: an older base backup may reach the same time. */
export async function fromArchive(
    context: DatabaseContext,
    origin: OriginTask & { from: "archive" },
): Promise<OpenedOrigin> {
    const { archive, survey: first } = await findArchive(context, origin);
    // Positions of another engine cannot be compared.
    const foreign = first.bases.find(({ engine }) => engine !== context.task.cluster.engine);
    if (foreign) refuseOtherKind(context, archive.store.url, foreign);
    const [{ url }, { includes }] = [archive.store, context.database];
    const until = origin.time === undefined ? undefined : parseTime(origin.time);
    for (let survey = first; ;) {
        const way =
            until === undefined
                ? wayToEnd(survey, { position: await archive.endOfLog(survey), includes })
                : wayTo(survey, until);
        if (!way) throw new Refused(whyNoWay(url, survey, origin.time));
        refuseOtherKind(context, url, way.base);
        if (survey.damage.length > 0) {
            context.pod.log(
                `this restore does not need the archive's damaged objects: ${describeDamage(survey.damage)}`,
            );
        }
        await makeRoom(context, () => roomFor(way));
        context.pod.log(`restore ${url} to ${formatTime(way.time)}`);
        try {
            const how = { ...way, until, isTrusted: origin.trustOwners };
            const server = await restore(context, archive, how, "quorum:storage.size");
            return { ...(await withNotes(server)), reached: reachedBy(way) };
        } catch (error) {
            if (!(error instanceof Damaged)) throw error;
            survey = surveyOf({ ...survey.evidence, damage: [...survey.evidence.damage, error] });
        }
    }
}

const reachedBy = ({ base, time }: Way): string =>
    `every write that the log has until ${formatTime(time)}` +
    (base.time > time
        ? `, and the later ones in base backup ${base.id}, of ${formatTime(base.time)} at most`
        : "");

function whyNoWay(url: string, survey: Survey, time: string | undefined): string {
    const { damage, end, isEndKnown } = survey;
    const window = rangesOf(survey).map(formatRange).join(" or ");
    const cause = damage.length > 0 ? `: ${describeDamage(damage)}` : "";
    if (window === "") return `${url} has no usable base backup${cause}. Restore these objects`;
    if (time !== undefined) {
        return `${url} does not reach ${time}${cause}. Choose a quorum:origin.time in ${window}${damage.length > 0 ? "" : ", or leave the key out for the newest"}`;
    }
    const last = end && isEndKnown ? `, which is at ${formatTime(end.until)} or later` : "";
    return (
        `${url} cannot be restored to its end${last}${cause || ": no base backup leads there"}. ` +
        `To accept the loss of later writes, set quorum:origin.time to a time in ${window}`
    );
}

const withNotes = async (server: Opened): Promise<OpenedOrigin> => ({
    ...server,
    surprises: await server.notes(),
});

/** A name without a UID is enough if only one archive of that name has a backup. A damaged one counts, and one with another key too. */
export async function findArchive(
    context: TaskContext,
    { store, archive: wanted }: OriginTask & { from: "archive" },
) {
    const [name, uid] = wanted.split("/") as [string, string?];
    const ofName = context.storeAt(store, name);
    const found = [];
    for (const each of uid === undefined ? await ofName.folders() : [uid]) {
        const archive = archiveAt(context, store, `${name}/${each}`);
        const survey = await archive.survey().catch((error: unknown) => {
            if (error instanceof Refused) return error;
            throw error;
        });
        if (survey instanceof Refused || survey.bases.length + survey.damage.length > 0) {
            found.push({ id: `${name}/${each}`, archive, survey });
        }
    }
    if (found.length === 1) {
        const { survey, ...only } = found[0]!;
        if (survey instanceof Refused) throw survey;
        return { ...only, survey };
    }
    const described = found.map(({ id, survey }) => `${id} (${describeArchive(survey)})`);
    throw new Refused(
        found.length === 0
            ? `${urlOf(store, wanted)} has no backup: check quorum:origin.archive and the store's bucket and prefix`
            : `${ofName.url} has several archives. Set quorum:origin.archive to one of them: ${described.join("; ")}`,
    );
}

function describeArchive(survey: Survey | Refused): string {
    if (survey instanceof NewerFormat) return "written by a newer Quorum";
    if (survey instanceof Refused) return "with another key";
    const [ranges, base] = [rangesOf(survey), survey.bases.at(-1)];
    if (!base) return "damaged";
    const window = formatRange({ from: ranges[0]!.from, to: ranges.at(-1)!.to });
    return base.namespace === undefined ? window : `of namespace ${base.namespace}, ${window}`;
}

async function fromCluster(context: DatabaseContext, reference: Reference): Promise<Opened> {
    const { database } = context;
    const what = `cluster ${reference.namespace}/${reference.name}`;
    const source = new Cluster(context.pod, reference);
    const specification = await source.specification();
    refuseOtherKind(context, what, { ...specification, settings: specification.settings ?? {} });
    const { position } = await database.mark(source, source.writeHost);
    const { replica, primary, isAlone } = await findDonor(context, source, position);
    const donor = replica ?? (isAlone ? primary : undefined);
    if (donor === undefined) {
        throw new Refused(
            `no replica of ${what} has caught up, and its primary is spared: try again`,
        );
    }
    const member = donor.split(".")[0]!;
    await makeRoom(context, () => source.usedBytes(member));
    context.pod.log(
        `copy the data of ${member}, ${isAlone ? "the only member" : "a replica"} of ${what}`,
    );
    await database.copy(source, donor, restoredIn(context));
    return withNotes(
        await database.open(restoredIn(context), undefined, context.task.origin?.owners),
    );
}

/** The copy's namespace often has other users than the original's. So the job's access to the original's passwords ends with the copy. */
async function giveUpAccess({ pod }: TaskContext, { namespace }: Reference): Promise<void> {
    const own = pod.cluster;
    const name = readerRole({ namespace: own.namespace, name: `${own.name}-origin` });
    // An earlier run may have deleted it, and with it the right to ask.
    await pod.local
        .in(namespace)
        .delete("rolebindings", name)
        .catch(() => undefined);
}
