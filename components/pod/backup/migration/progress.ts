// What the follower has done so far, and the texts that tell people about it. Pure.

import type { Trouble } from "../status";
import type { ServerOrigin, Task } from "../task";
import { formatDuration, MINUTE, SECOND, secondBefore, type Time } from "../time";
import type { Proof, Stage } from "./cutover";

/** The follower's status, in the ConfigMap `<cluster>-follower`. */
export interface Progress {
    /** The process that may write this. */
    readonly owner: string;
    readonly at: Time;
    /** Whether this follower has seen the replication run. */
    readonly isFollowed?: boolean;
    readonly lag?: string | undefined;
    readonly failure?: Trouble | undefined;
    /** The table that is being compared, and the share of all bytes that is done. */
    readonly comparing?: { readonly table: string; readonly share: number } | undefined;
    /** The last comparison. */
    readonly compared?: Compared | undefined;
    /** The cutover that is in progress. */
    readonly stage?: Stage | undefined;
    /** The statement that opens the old database. */
    readonly reopening?: string;
    /** The last cutover that did not take place. */
    readonly refusal?: { readonly request: string; readonly reason: string };
    readonly done?: Done;
}

interface Compared {
    readonly at: Time;
    readonly seconds: number;
    readonly tables: number;
    readonly rows: number;
    /** The differences with their remedies; left out if there are none. */
    readonly differences?: string | undefined;
    /** The tables whose writers could not be paused. */
    readonly unsettled?: string | undefined;
    readonly notes: readonly string[];
}

interface Done {
    /** When the new cluster took writes. */
    readonly at: Time;
    /** Left out if the status was lost. */
    readonly proof?: Proof | undefined;
    /** Whether the follower had to continue after an interruption. */
    readonly isResumed: boolean;
    /** Whether the old server is rid of what Quorum has created there. */
    readonly isWithdrawn: boolean;
}

/** A `pulumi up` that waits for a cutover. It gets one attempt, and it renews `at` while it waits. */
export interface Request {
    readonly id: string;
    readonly at: Time;
}

/** The age at which a status counts no more. */
const STALE = MINUTE;

const sentence = (clause: string): string => clause.replace(/^./, (first) => first.toUpperCase());
const notesOf = (notes: readonly string[]): string =>
    notes.map((note) => `. Note: ${note}`).join("");

/** The two sides of a migration. */
interface Sides {
    readonly cluster: Pick<Task["cluster"], "name" | "namespace" | "clusterDomain" | "database">;
    readonly origin: Pick<ServerOrigin, "host">;
}

/** Whether the follower is silent, fails for longer than a moment, or has found differences. */
export const needsPerson = ({ at, done, failure, compared }: Progress, now: Time): boolean =>
    (failure !== undefined && now - failure.since > STALE) ||
    (!done && (now - at > STALE || compared?.differences !== undefined));

/** The progress as `quorum status` and `pulumi up` show it. */
export function describe(sides: Sides, progress: Progress | undefined, now: Time): string {
    const { host } = sides.origin;
    const opening = `To open the old database by hand: ${progress?.reopening ?? ""}`;
    if (progress?.done) return `${resultOf(sides, progress.done)}${leftoverOf(progress)}`;
    const mayBeClosed = progress?.stage !== undefined && progress.stage.name !== "comparing";
    if (!progress || now - progress.at > STALE) {
        return `the follower of ${host} does not report: look at its pod${mayBeClosed ? `. It was in a cutover. ${opening}` : ""}`;
    }
    const { lag, failure, comparing, compared, stage } = progress;
    if (failure) {
        const text = `${host} has not been followed for ${formatDuration(now - failure.since)}: ${failure.reason}`;
        return mayBeClosed ? `${text}. A cutover was interrupted. ${opening}` : text;
    }
    if (!progress.isFollowed) return `the follower connects to ${host}`;
    if (mayBeClosed) return `the database on ${host} is closed, and both sides are compared again`;
    const running =
        comparing &&
        `compares table ${comparing.table}; ${Math.floor(comparing.share * 100)} % of the data is done`;
    if (stage)
        return `the cutover ${running ?? "compares both sides"}. Clients still write to ${host}`;
    return [
        `follows ${host}, with a lag of ${lag ?? "zero"}`,
        ...(running ? [`It ${running}`] : []),
        compared ? sentence(verdictOf(compared, now)) : "No comparison has ended yet",
    ].join(". ");
}

function verdictOf({ at, tables, rows, differences, unsettled, notes }: Compared, now: Time) {
    const last = `the last comparison, ${formatDuration(now - at)} ago,`;
    const left =
        unsettled === undefined
            ? ""
            : `. It could not compare ${unsettled}, because of long transactions`;
    const verdict =
        differences === undefined
            ? `found no difference in the definitions and in ${rows} rows of ${tables} tables`
            : `found DIFFERENCES, which refuse a cutover if its own comparison finds them too: ${differences}`;
    return `${last} ${verdict}${left}${notesOf(notes)}`;
}

const leftoverOf = ({ done, failure }: Progress): string =>
    done!.isWithdrawn || !failure
        ? ""
        : `. The old server is not cleaned up yet: ${failure.reason}. Correct that, or clean it up by hand (docs/migrate.md, "Give up")`;

/** The last sentence says what was compared, and when. */
function resultOf({ cluster, origin: { host } }: Sides, { at, proof, isResumed }: Done): string {
    if (!proof) {
        return `the cluster does not follow ${host}, and the record of its cutover is lost: nothing says that both sides were equal. Compare them yourself before you delete the old server`;
    }
    const { began, ended, tables, rows, closedAt, again, notes } = proof;
    const interrupted = isResumed
        ? ` The cutover was interrupted: if somebody has opened the old database since ${secondBefore(closedAt)}, its later writes are not here.`
        : "";
    return (
        `the replication from ${host} has ended, and the old database stays closed. Writes were not possible for ` +
        `${((at - closedAt) / SECOND).toFixed(1)} s.${interrupted} In applications, replace that host by ` +
        `${cluster.name}.${cluster.namespace}.svc.${cluster.clusterDomain}, and use TLS. The user ${cluster.database} has a new ` +
        `password, in Secret ${cluster.name}-binding${notesOf(notes)}. Quorum found no difference: it compared all ${rows} rows of ` +
        `${tables} tables from ${secondBefore(began)} to ${secondBefore(ended)}, and then, with the old database closed at ` +
        `${secondBefore(closedAt)}, the schema, owners, rights, settings, sequences and ${again} of the ${tables} tables again` +
        (again < tables
            ? ". The last writes to the other tables were replicated, and not compared"
            : "")
    );
}
