// The audit: it finds missing and damaged objects without downloading the archive. A listing shows what is missing or has another size. An
// object is read only if the store's time for it is new: each piece once, and any object after it was overwritten.

import type { Archive } from "./archive";
import { dataOf } from "./catalogue";
import { Damaged, Digest } from "./checksums";
import { type DamageReport, LISTED_DAMAGE, type Status } from "./status";
import { type Damage, type Stored, type Survey, surveyOf } from "./survey";
import { MINUTE, SECOND, type Time } from "./time";

/** An object appears in listings when its upload ends, but has the time at which that began. So audits overlap. */
const OVERLAP = 10 * MINUTE;

/** A listing costs one request for 1000 objects. The pause grows with the archive, up to half of the time between two checks. */
export const pauseAfter = ({ evidence }: Survey): number =>
    Math.min(5 * MINUTE, 30 * SECOND * Math.max(1, evidence.objects.length / 1000));

const stampOf = ({ bytes, modified }: Stored): string => `${bytes} ${modified}`;

/** The report about this damage. Its time is that of the newest discovery. */
export function reportOn(damage: readonly Damage[], previous: DamageReport | undefined, at: Time) {
    if (damage.length === 0) return undefined;
    const all = damage.map(({ path, reason }) => ({ path, reason }));
    const [objects, unlisted] = [all.slice(0, LISTED_DAMAGE), all.slice(LISTED_DAMAGE)];
    const rest =
        unlisted.length > 0 ? new Digest(undefined, JSON.stringify(unlisted)).sha256() : undefined;
    // A hole that grows keeps its path, and only its reason changes.
    const isKnown =
        previous !== undefined &&
        (rest === undefined || rest === previous.rest) &&
        objects.every(({ path, reason }) =>
            previous.objects.some((each) => each.path === path && each.reason === reason),
        );
    return { since: isKnown ? previous.since : at, count: damage.length, objects, rest };
}

export class Auditor {
    /** The store's time of the newest object of the previous audit. */
    private until: Time;
    /** Path -> the version that was read, for recent and for damaged objects. */
    private read = new Map<string, string>();
    private damage: readonly Damage[];
    private report: DamageReport | undefined;
    private checkedAt: Time | undefined;
    private verifiedAt: Time | undefined;

    /** The status only says what need not be read again. Without it, all pieces are read. */
    public constructor(
        private readonly now: () => Time,
        private readonly archive: Archive,
        { receiver }: Status,
    ) {
        this.until = receiver?.checked?.until ?? 0;
        this.checkedAt = receiver?.checked?.at;
        this.report = receiver?.damage;
        this.damage = this.report?.objects ?? [];
    }

    /** The part of the status that the audits write. */
    public get summary() {
        // Damage that the report does not list must be found again after a restart.
        const until = (this.report?.count ?? 0) > LISTED_DAMAGE ? 0 : this.until;
        const checked = this.checkedAt === undefined ? undefined : { at: this.checkedAt, until };
        return { checked, damage: this.report, isEncrypted: this.archive.store.isEncrypted };
    }

    /** A verification reads objects whose listing has not changed. What it has found is read again here. */
    public async audit({ verification }: Status = {}): Promise<Survey> {
        const suspect = verification?.at === this.verifiedAt ? undefined : verification?.damaged;
        const listed = await this.archive.survey();
        const { objects, damage: ofListing } = listed.evidence;
        const known = new Map(this.damage.map((each) => [each.path, each]));
        const recorded = new Map(listed.bases.map(({ id, modified }) => [dataOf(id), modified]));
        const watched = objects.filter(
            ({ path, modified }) =>
                known.has(path) ||
                path === suspect ||
                (modified >= this.until - OVERLAP && modified !== recorded.get(path)),
        );
        const due = watched.filter(
            (object) => object.path === suspect || this.read.get(object.path) !== stampOf(object),
        );
        const paths = new Set(due.map(({ path }) => path));
        const found = await this.readAll(listed, paths);
        const unchanged = watched.flatMap(({ path }) =>
            paths.has(path) ? [] : (known.get(path) ?? []),
        );
        // The same damage must give the same report, whichever part of it was read this time.
        this.damage = [...unchanged, ...found].sort((a, b) => a.path.localeCompare(b.path));
        this.read = new Map(watched.map((object) => [object.path, stampOf(object)]));
        this.until = objects.reduce((last, { modified }) => Math.max(last, modified), 0);
        const survey = surveyOf({ ...listed.evidence, damage: [...ofListing, ...this.damage] });
        this.report = reportOn(survey.damage, this.report, this.now());
        [this.checkedAt, this.verifiedAt] = [this.now(), verification?.at];
        return survey;
    }

    private async readAll({ bases, pieces }: Survey, paths: ReadonlySet<string>) {
        const found: Damage[] = [];
        const note = (error: unknown) => {
            if (!(error instanceof Damaged)) throw error;
            found.push(error);
        };
        const due = pieces.filter(({ path }) => paths.has(path));
        for await (const { read } of this.archive.fetchPieces(due)) await read().catch(note);
        for (const base of bases.filter(({ id }) => paths.has(dataOf(id)))) {
            await this.archive.checkData(base).catch(note);
        }
        if (found.length === 0) return found;
        // An object that has expired since the listing was not damaged.
        const left = new Set((await this.archive.objects()).map(({ path }) => path));
        return found.filter(({ path }) => left.has(path));
    }
}
