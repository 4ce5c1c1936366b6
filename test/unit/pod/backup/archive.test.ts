// The pure parts of backups: which times an archive reaches, what expires, the alarms, and the format of pieces.
import * as fc from "fast-check";
import {
    createReadStream,
    mkdtempSync,
    readFileSync,
    realpathSync,
    rmSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { Readable } from "node:stream";
import { afterAll, describe, expect, test } from "vitest";
import { reportOn } from "../../../../components/pod/backup/audit.js";
import {
    type Base,
    type Catalogue,
    dataOf,
    INDEX,
    manifestOf,
    isAnchored,
    piecePath,
    piecesIn,
    rangesOf,
    timeAt,
    wayTo,
} from "../../../../components/pod/backup/catalogue.js";
import { sealed, unsealed } from "../../../../components/pod/backup/checksums.js";
import {
    chooseDump,
    type Load,
    mustChoose,
} from "../../../../components/pod/backup/dumps/origin.js";
import { alarmsOf as alarmsOfDumps } from "../../../../components/pod/backup/dumps/status.js";
import { expiredPaths, keptBases } from "../../../../components/pod/backup/expiry.js";
import { readPiece, writePiece } from "../../../../components/pod/backup/pieces.js";
import {
    alarmsOf,
    type DamageReport,
    LISTED_DAMAGE,
    readStatus,
    type Status,
} from "../../../../components/pod/backup/status.js";
import { decryptedBytes, partBytes } from "../../../../components/pod/backup/rclone.js";
import {
    describeDamage,
    type Evidence,
    surveyOf,
    type Survey,
    wayToEnd as wayWithPositions,
} from "../../../../components/pod/backup/survey.js";
import {
    DAY,
    formatTime,
    HOUR,
    MINUTE,
    parseTime,
} from "../../../../components/pod/backup/time.js";

/** Pieces of a chain, numbered from 0, that reach these times. `undefined` is a missing one. */
const chainOf = (chain: number, ...times: readonly (number | undefined)[]) =>
    piecesIn(
        times.flatMap((until, number) =>
            until === undefined
                ? []
                : { path: piecePath({ chain, number, until, bytes: 1, sha256: "ab" }) },
        ),
    );

const idOf = (time: number) => formatTime(time < 1000 ? time * 1e6 : time).replaceAll(":", "");

const baseOf = (time: number, chain?: number, first = 1): Base => ({
    ...{
        id: idOf(time),
        time,
        since: time,
        modified: time,
        bytes: 1,
        size: 1,
        sha256: "",
        namespace: "shop",
    },
    ...{ engine: "mysql", version: "9.7.4", database: "app", settings: {} },
    ...(chain !== undefined && { log: { chain, first } }),
});

/** What the store has of an undamaged archive. */
const evidenceOf = ({ bases, pieces }: Catalogue): Evidence => ({
    objects: [
        ...bases.flatMap(({ id }) => [dataOf(id), manifestOf(id)]),
        ...pieces.map((piece) => piece.path),
    ].map((each) => ({ path: each, bytes: 1, modified: 0 })),
    manifests: bases,
    baseIndex: { bases },
    logIndex: {
        ends: pieces.filter(({ chain }, at) => pieces[at + 1]?.chain !== chain),
        position: "",
    },
    damage: [],
});

/** The survey of an archive that has lost the objects whose paths match. */
function surveyWithout(catalogue: Catalogue, lost = /^$/) {
    const whole = evidenceOf(catalogue);
    return surveyOf({
        objects: whole.objects.filter((object) => !lost.test(object.path)),
        manifests: whole.manifests.filter(({ id }) => !lost.test(manifestOf(id))),
        baseIndex: lost.test(INDEX.bases) ? undefined : whole.baseIndex,
        logIndex: lost.test(INDEX.log) ? undefined : whole.logIndex,
        damage: Object.values(INDEX).flatMap((each) =>
            lost.test(each) ? { path: each, reason: "is missing" } : [],
        ),
    });
}

/** Positions are numbers here. */
const wayToEnd = (survey: Survey, position?: string) =>
    wayWithPositions(survey, { position, includes: (all, part) => Number(all) >= Number(part) });

/** What expiry deletes. */
function expired(catalogue: Catalogue, keepDays: number, at: number): Catalogue {
    const kept = keptBases(catalogue.bases, keepDays, at);
    const paths = new Set(kept ? expiredPaths(evidenceOf(catalogue).objects, kept) : []);
    return {
        bases: catalogue.bases.filter(({ id }) => paths.has(dataOf(id))),
        pieces: catalogue.pieces.filter((piece) => paths.has(piece.path)),
    };
}

describe("an archive that has lost objects", () => {
    const catalogue = {
        bases: [baseOf(15, 1), baseOf(55, 2), baseOf(65, 2, 2)],
        pieces: [...chainOf(1, 10, 20, 30), ...chainOf(2, 50, 60, 70, 80, 90)],
    };

    test.each<[RegExp, string, number | undefined]>([
        [/^$/, "", 65],
        [/2\/0+1-/, "log/2/000000001 is missing", 65],
        [/2\/0+3-/, "log/2/000000003 is missing", undefined],
        [/2\/0+4-/, "log/2/000000004 is missing", undefined],
        [/log\/2/, "log/2/000000001 is missing, and so are the pieces up to number 4", undefined],
        [/1\/0+2-/, "log/1/000000002 is missing", 65],
        [/105Z\/data/, "base/1970-01-01T000105Z/data.tar.gz is missing", 55],
        [/105Z/, "base/1970-01-01T000105Z/manifest.json is missing", 55],
        [
            /log\/2|[05]5Z/,
            "base/1970-01-01T000055Z/manifest.json is missing; base/1970-01-01T000105Z/manifest.json is missing",
            undefined,
        ],
        [/index\/log/, "index/log.json is missing", undefined],
        [/index\/bases/, "index/bases.json is missing", undefined],
    ])("names them, and is restored to its end or not at all: %s", (lost, damage, base) => {
        const survey = surveyWithout(catalogue, lost);
        const way = wayToEnd(survey);
        expect([describeDamage(survey.damage), way?.base.time, way?.time]).toEqual([
            damage,
            base,
            base && 90,
        ]);
    });

    test("is not restored from its log if a later base backup is lost", () => {
        const later = { bases: [baseOf(15, 1), baseOf(90)], pieces: chainOf(1, 10, 20) };
        expect(wayToEnd(surveyWithout(later))).toMatchObject({ time: 90, pieces: [] });
        expect(wayToEnd(surveyWithout(later, /130Z/))).toBeUndefined();
    });

    test("is restored from a base backup that the log has not reached, whatever their times", () => {
        const overtaking = { ...baseOf(35), since: 20, position: "7" };
        const survey = surveyWithout({
            bases: [baseOf(15, 1), overtaking],
            pieces: chainOf(1, 10, 20, 30),
        });
        expect(wayToEnd(survey, "6")).toMatchObject({ base: { time: 35 }, time: 30, pieces: [] });
        expect(wayToEnd(survey, "8")).toMatchObject({ base: { time: 15 }, time: 30 });
        // Neither is known to have all of the other.
        expect(wayToEnd(survey, undefined)).toBeUndefined();
    });

    test("a hole that grows is new damage", () => {
        const reportWithout = (lost: RegExp, previous?: DamageReport) =>
            reportOn(surveyWithout(catalogue, lost).damage, previous, previous ? 2 : 1);
        const first = reportWithout(/2\/0+1-/);
        expect([/2\/0+1-/, /2\/0+[12]-/].map((lost) => reportWithout(lost, first)?.since)).toEqual([
            1, 2,
        ]);
    });

    test("so is a change of the damage that the report does not list", () => {
        const listed = Array.from({ length: LISTED_DAMAGE }, (_, at) => `${at}`);
        const damageWith = (last: string) =>
            [...listed, last].map((each) => ({ path: each, reason: "" }));
        const first = reportOn(damageWith("one"), undefined, 1);
        expect(["one", "other"].map((last) => reportOn(damageWith(last), first, 2)?.since)).toEqual(
            [1, 2],
        );
    });

    test("known damage keeps its time, and new damage gets a new one", () => {
        const [one, other] = ["one", "other"].map((each) => ({ path: each, reason: "" }));
        const first = reportOn([one!], undefined, 1);
        expect(
            [[one!], [other!], [one!, other!], []].map(
                (damage) => reportOn(damage, first, 2)?.since,
            ),
        ).toEqual([1, 2, 2, undefined]);
    });
});

test("a manifest is refused if it is edited, empty, or under another name", () => {
    const text = sealed("a", { log: { first: 7 } });
    expect(unsealed("a", text)).toEqual({ log: { first: 7 } });
    expect(() => unsealed("a", text.replace("7", "8"))).toThrow("a does not match its checksum");
    expect(() => unsealed("b", text)).toThrow("b does not match its checksum");
    expect(() => unsealed("a", "")).toThrow("a is missing or empty");
});

test("an encrypted object's size tells that of its content", () => {
    // The examples of https://rclone.org/crypt/, and the end of a block.
    expect([0, 32, 49, 65_584, 65_601, 1_048_864].map(decryptedBytes)).toEqual([
        0, 0, 1, 65_536, 65_537, 1_048_576,
    ]);
});

describe("the times that an archive reaches", () => {
    test("end at a missing piece, and then the log needs a new base", () => {
        const catalogue = { bases: [baseOf(15, 1)], pieces: chainOf(1, 10, 20, undefined, 40) };
        expect(rangesOf(catalogue)).toEqual([{ from: 15, to: 20 }]);
        expect(isAnchored(catalogue)).toBe(false);
    });

    test("are all a verification's choice, and the gaps are not", () => {
        const ranges = [
            { from: 15, to: 20 },
            { from: 55, to: 70 },
        ];
        expect([0, 0.25, 0.5, 1].map((share) => timeAt(ranges, share))).toEqual([15, 20, 60, 70]);
    });

    test("include a base that no log continues", () => {
        expect(
            wayTo({ bases: [baseOf(15, 1), baseOf(90)], pieces: chainOf(1, 10, 20) }, 90),
        ).toMatchObject({ base: { time: 90 }, pieces: [] });
    });

    test("do not include the end of a base backup that its log has not reached", () => {
        const bases = [{ ...baseOf(35, 1), since: 10 }];
        const catalogue = { bases, pieces: chainOf(1, 10, 20, 30, undefined, 50) };
        expect(rangesOf(catalogue)).toEqual([{ from: 30, to: 30 }]);
        expect(wayTo(catalogue, 35)).toBeUndefined();
        expect(wayTo(catalogue, 30)!.pieces.map(({ until }) => until)).toEqual([20, 30]);
        expect(rangesOf({ bases, pieces: [] })).toEqual([{ from: 10, to: 10 }]);
    });

    test("are restored without later writes where an older base backup allows it", () => {
        const bases = [baseOf(15, 1), { ...baseOf(35), since: 20 }];
        const catalogue = { bases, pieces: chainOf(1, 10, 20, 30) };
        expect(rangesOf(catalogue)).toEqual([{ from: 15, to: 30 }]);
        expect(wayTo(catalogue, 20)!.base.time).toBe(15);
    });

    test("a restore takes the newest base, and one piece more than the time needs", () => {
        const catalogue = {
            bases: [baseOf(15, 1), baseOf(25, 1, 2)],
            pieces: chainOf(1, 10, 20, 30, 40, 50),
        };
        const { base, pieces } = wayTo(catalogue, 28)!;
        expect([base.time, pieces.map(({ until }) => until)]).toEqual([25, [30, 40]]);
    });

    test("two pieces with one number are both replayed", () => {
        const pieces = [...chainOf(1, 10, 20, 30), ...chainOf(1, undefined, 21)];
        const catalogue = { bases: [baseOf(15, 1)], pieces: piecesIn(pieces) };
        expect(wayTo(catalogue, 30)!.pieces.map(({ until }) => until)).toEqual([20, 21, 30]);
    });
});

describe("expiry", () => {
    /** An archive with a piece every six hours. At each of them a base may be taken, or a new chain may begin. */
    const archives = fc
        .array(fc.constantFrom("piece", "piece", "base", "gap", "lone base"), {
            maxLength: 60,
            size: "max",
        })
        .map((events) => {
            const [bases, objects] = [[] as Base[], [] as { path: string; bytes: number }[]];
            let [chain, number] = [0, 0];
            for (const [at, event] of events.entries()) {
                const until = (at + 1) * 6 * HOUR;
                if (event === "gap") [chain, number] = [until, 0];
                if (event === "lone base") bases.push(baseOf(until - MINUTE));
                if (event === "base" && number > 0)
                    bases.push(baseOf(until - MINUTE, chain, number));
                objects.push({
                    path: piecePath({ chain, number: number++, until, bytes: 1, sha256: "ab" }),
                    bytes: 1,
                });
            }
            return {
                catalogue: { bases, pieces: piecesIn(objects) },
                now: (events.length + 1) * 6 * HOUR,
            };
        });

    test("keeps every time of the last days, two bases, and the piece that the receiver continues", async () => {
        await fc.assert(
            fc.property(archives, fc.integer({ min: 1, max: 5 }), ({ catalogue, now }, days) => {
                const gone = expired(catalogue, days, now);
                const left: Catalogue = {
                    bases: catalogue.bases.filter((base) => !gone.bases.includes(base)),
                    pieces: catalogue.pieces.filter((piece) => !gone.pieces.includes(piece)),
                };
                for (let time = now - days * DAY; time < now; time += HOUR) {
                    expect(wayTo(left, time)).toEqual(wayTo(catalogue, time));
                }
                expect(left.bases.length).toBeGreaterThanOrEqual(
                    Math.min(2, catalogue.bases.length),
                );
                expect(left.pieces.at(-1)).toBe(catalogue.pieces.at(-1));
            }),
        );
    });

    test("deletes no more because a listing lacks base backups", async () => {
        await fc.assert(
            fc.property(archives, fc.func(fc.boolean()), ({ catalogue, now }, isListed) => {
                const { objects } = evidenceOf(catalogue);
                const pathsBy = (bases: readonly Base[]) => {
                    const kept = keptBases(bases, 2, now);
                    return kept ? expiredPaths(objects, kept) : [];
                };
                // The job's own base backup is the last one that the log continues.
                const own = catalogue.bases.findLast(({ log }) => log);
                const short = catalogue.bases.filter((base) => base === own || isListed(base.id));
                expect(pathsBy(catalogue.bases)).toEqual(expect.arrayContaining(pathsBy(short)));
            }),
        );
    });

    test("deletes the rest", () => {
        const days = [1, 2, 3, 4, 5, 6].map((day) => day * DAY);
        const catalogue = {
            bases: days.slice(1).map((time, at) => baseOf(time, 1, at + 1)),
            pieces: chainOf(1, ...days),
        };
        const { bases, pieces } = expired(catalogue, 2, 6.5 * DAY);
        expect([
            bases.map(({ time }) => time / DAY),
            pieces.map(({ until }) => until / DAY),
        ]).toEqual([
            [2, 3],
            [1, 2],
        ]);
    });
});

describe("alarms", () => {
    const now = 100 * DAY;
    const circumstances = {
        cluster: { namespace: "shop", name: "orders" },
        periods: { base: 86_400, verification: 604_800 },
        now,
    };
    const receiver = {
        ...{ archive: "a", at: now, began: now - DAY, isAnchored: true, bases: 1, bytes: 1 },
        ...{ ranges: [{ from: 0, to: now - MINUTE }], lastBase: { time: now - DAY, bytes: 1 } },
        checked: { at: now, until: now },
    };
    const damage = (since: number) => ({
        since,
        count: 1,
        objects: [{ path: "x", reason: "is missing" }],
    });
    const trouble = { since: now - MINUTE, reason: "it broke" };

    test("damage has one until a newer base backup exists and a day has passed", () => {
        const count = (since: number, time: number) =>
            alarmsOf(
                {
                    receiver: {
                        ...receiver,
                        damage: damage(now - since),
                        lastBase: { time: now - time, bytes: 1 },
                    },
                },
                circumstances,
            ).length;
        expect([
            count(2 * HOUR, HOUR),
            count(25 * HOUR, 26 * HOUR),
            count(25 * HOUR, HOUR),
        ]).toEqual([1, 1, 0]);
    });

    test.each<[Status, RegExp]>([
        [
            {},
            /^The receiver has not reported yet: look at it with kubectl --namespace shop describe/,
        ],
        [
            { receiver: { ...receiver, damage: damage(now) } },
            /^The archive is damaged: x is missing\. A new base backup is taken/,
        ],
        [
            {
                receiver: {
                    ...receiver,
                    checked: { at: now - HOUR, until: 0 },
                    auditFailure: "denied",
                },
            },
            /^The objects in the store have not been checked for 60 min: denied\./,
        ],
        [
            { receiver: { ...receiver, at: now - HOUR } },
            /^The receiver has not reported for 60 min/,
        ],
        [
            { receiver: { ...receiver, failure: trouble } },
            /^The log has not been archived for 60 s: it broke\./,
        ],
        [
            { receiver: { ...receiver, ranges: [{ from: 0, to: now - HOUR }] } },
            /^The archive is 60 min behind/,
        ],
        [
            { receiver: { ...receiver, isAnchored: false, lastGap: trouble } },
            /^The log has a gap, because it broke\./,
        ],
        [
            { receiver: { ...receiver, lastBase: { time: now - 3 * DAY, bytes: 1 } } },
            /^The newest base backup is 3 days old: take one with quorum backup orders --namespace shop$/,
        ],
        [
            { receiver, base: { archive: "a", failure: trouble } },
            /^The newest base backup is 24 h old \(the last one failed: it broke\)/,
        ],
        [
            { receiver, base: { archive: "a", undeleted: "locked" } },
            /^Expired objects stay in the store: locked\./,
        ],
        [
            { receiver, verification: { archive: "a", at: now, seconds: 1, failure: "bad" } },
            /^The last verification failed: bad\./,
        ],
        [
            { receiver: { ...receiver, began: now - 15 * DAY } },
            /^No verification has run for 15 days/,
        ],
    ])("each passed bound has one sentence (%#)", (status, sentence) => {
        expect(alarmsOf(status, circumstances)).toEqual([expect.stringMatching(sentence)]);
    });

    test("the status of a previous archive does not count", () => {
        expect(readStatus({ receiver: JSON.stringify(receiver) }, "b")).toEqual({});
    });
});

describe("a piece", () => {
    const folder = realpathSync(mkdtempSync(path.join(tmpdir(), "quorum-piece-")));
    const [file, source] = [path.join(folder, "piece"), path.join(folder, "source")];
    afterAll(() => rmSync(folder, { recursive: true }));

    test("puts its parts where they belong", async () => {
        const large = Buffer.from(Array.from({ length: 700_000 }, (_, at) => at % 251));
        writeFileSync(source, large);
        const parts = [
            { name: "one", at: 2, content: [Buffer.from("ab\n"), Buffer.from("c")] },
            { name: "two", at: 0, content: [{ path: source, start: 5, length: 600_000 }] },
        ];
        await writePiece(file, { from: "x", to: "y", parts });
        expect(await readPiece(createReadStream(file), folder)).toMatchObject({
            from: "x",
            to: "y",
        });
        expect(readFileSync(path.join(folder, "one"), "utf8")).toBe("\0\0ab\nc");
        expect(readFileSync(path.join(folder, "two")).equals(large.subarray(5, 600_005))).toBe(
            true,
        );
    });

    test("is refused if it is cut off, or names a file outside of the folder", async () => {
        await writePiece(file, {
            from: "",
            to: "",
            parts: [{ name: "../up", at: 0, content: [Buffer.from("x")] }],
        });
        await expect(readPiece(createReadStream(file), folder)).rejects.toThrow(
            "it names the file ../up",
        );
        await expect(
            readPiece(Readable.from([readFileSync(file).subarray(0, -3)])),
        ).rejects.toThrow("unexpected end");
    });

    test("is not written from a file that is too short", async () => {
        writeFileSync(source, "abc");
        const parts = [{ name: "one", at: 0, content: [{ path: source, start: 0, length: 4 }] }];
        await expect(writePiece(file, { from: "", to: "", parts })).rejects.toThrow(
            "ends too early",
        );
    });
});

test("a time keeps its microseconds, whatever its offset", () => {
    expect(formatTime(parseTime("2027-01-31T14:05:00.1234569+01:00"))).toBe(
        "2027-01-31T13:05:00.123456Z",
    );
});

test("a base of 5 TB has fewer than 10,000 parts", () => {
    expect(5e12 / partBytes(5e12)).toBeLessThan(10_000);
});

test("unfinished and damaged base backups expire like the others", () => {
    const paths = [1, 2, 3, 4].flatMap((days) => [
        dataOf(idOf(days * DAY)),
        `files/${idOf(days * DAY)}/data/1.sst`,
    ]);
    const objects = [...paths, "base/notes.txt"].map((each) => ({
        path: each,
        bytes: 1,
        modified: 0,
    }));
    expect(expiredPaths(objects, [baseOf(3 * DAY)])).toEqual(paths.slice(0, 4));
});

describe("dumps", () => {
    const dumps = [1, 2, 3, 4, 5].map((days) => baseOf(days * DAY));

    test("expire, except the last one before the kept days and the two newest", () => {
        const gone = (keepDays: number, days: number) =>
            expired({ bases: dumps, pieces: [] }, keepDays, days * DAY).bases.length;
        expect([gone(14, 5.5), gone(3, 5.5), gone(1, 5.5), gone(1, 100)]).toEqual([0, 1, 3, 3]);
    });

    test("a time chooses the last dump that had ended by then", () => {
        const chosen = (time?: number) =>
            chooseDump(
                surveyWithout({ bases: dumps, pieces: [] }),
                time === undefined ? undefined : formatTime(time),
            ).time / DAY;
        expect([chosen(), chosen(3 * DAY), chosen(3 * DAY - 1)]).toEqual([5, 3, 2]);
        expect(() => chosen(HOUR)).toThrow("from 1970-01-02T00:00:00Z on");
    });

    test("an older dump never takes the place of a lost one", () => {
        const choose = (lost: RegExp, days?: number) => () =>
            chooseDump(
                surveyWithout({ bases: dumps, pieces: [] }, lost),
                days === undefined ? undefined : formatTime(days * DAY),
            ).time / DAY;
        expect(choose(/01-06/)).toThrow(
            /manifest.json is missing.* set quorum:origin.time 1970-01-05T00:00:00Z/,
        );
        expect(choose(/01-06|index\/bases/)).toThrow("index/bases.json is missing");
        expect(choose(/01-04.*data/, 3.5)).toThrow("data.tar.gz is missing");
        expect([choose(/01-06/, 4)(), choose(/01-04/)()]).toEqual([4, 5]);
    });

    test("another dump may be chosen until a load has begun, and none for a cluster that was formed without one", () => {
        const load = (stage: Load["stage"]) => ({
            cluster: "",
            archive: "",
            dump: "",
            asked: "A",
            stage,
        });
        expect([mustChoose(undefined, "A", false), mustChoose(undefined, "A", true)]).toEqual([
            true,
            false,
        ]);
        expect([
            mustChoose(load("chosen"), "B", true),
            mustChoose(load("begun"), "A", true),
        ]).toEqual([true, false]);
        expect(() => mustChoose(load("begun"), "B", true)).toThrow(
            "has a part of the data of A already",
        );
        expect(() => mustChoose(load("done"), "B", true)).toThrow("has the data of A already");
    });

    test("an old dump raises an alarm, and the time since the last one does not", () => {
        const alarms = (age: number) => {
            const [now, time] = [DAY + age, DAY];
            const summary = { ranges: [{ from: time, to: time }], lastBase: { time, bytes: 1 } };
            const receiver = {
                archive: "",
                at: now,
                began: time,
                checked: { at: now, until: now },
                isAnchored: true,
                bases: 1,
                bytes: 1,
            };
            const periods = { base: 24 * 3600, verification: 7 * 24 * 3600 };
            const cluster = { namespace: "shop", name: "orders" };
            return alarmsOfDumps(
                { receiver: { ...receiver, ...summary } },
                { cluster, periods, now },
            );
        };
        expect(alarms(23 * HOUR)).toEqual([]);
        expect(alarms(3 * DAY)).toEqual([
            expect.stringMatching(/^The newest dump is 3 days old: take one with/),
        ]);
    });
});
