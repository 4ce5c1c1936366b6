// What preview accepts, refuses and announces about `backup` and `origin`.
import { describe, expect, test } from "vitest";
import { DAY, HOUR, now } from "../../../components/pod/backup/time.js";
import { periodOf } from "../../../components/plan/backup.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { findChanges } from "../../../components/rules/changes.js";
import { beginningOf } from "../../../components/rules/origin.js";
import type { Circumstances } from "../../../components/rules/rule.js";
import type { SpecError } from "../../../components/specification/problems.js";

const store = { bucket: "backups", prefix: "prod", secret: "default/store" };
const BACKUP = { addons: ["backup"], backup: { store } };
const DUMPED = { engine: "cockroachdb", version: undefined };
const GOOGLE = { bucket: "backups", endpoint: "https://storage.googleapis.com" };
const server = { host: "old.example.com", secret: "default/old" };

const spec = (over: object) =>
    acceptSpec({
        name: "orders",
        engine: "mysql",
        version: "9.7.4",
        zones: ["a", "b", "c"],
        ...over,
    }).spec;

function problems(over: object): string[] {
    try {
        spec(over);
        return [];
    } catch (error) {
        return (error as SpecError).problems.map(({ path, reason }) => `${path}: ${reason}`);
    }
}

const changes = (old: object, wanted: object, more: Partial<Circumstances> = {}) =>
    findChanges(spec(old), spec(wanted), {
        isSet: () => true,
        completed: true,
        isReached: true,
        kind: "running",
        ...more,
    }).map(({ severity, reason, override = "" }) => `${severity}: ${reason} ${override}`.trim());

describe("a configuration is refused", () => {
    test.each<[object, RegExp]>([
        [{ addons: ["backup"] }, /^backup.store.bucket: the add-on backup needs a bucket/],
        [{ backup: { store } }, /^backup: belongs to the add-on backup/],
        [{ ...BACKUP, backup: { store: GOOGLE } }, /^backup.store.secret: Google .* HMAC keys/],
        [
            { origin: { archive: "old", store: GOOGLE } },
            /^origin.store.secret: Google .* HMAC keys/,
        ],
        [
            { ...BACKUP, backup: { store: { bucket: "s3://backups" } } },
            /^backup.store.bucket: .* without s3:/,
        ],
        [
            { ...BACKUP, backup: { store: { ...store, endpoint: "https://me:word@host" } } },
            /^backup.store.endpoint: .* without a login/,
        ],
        [
            { ...BACKUP, backup: { store, schedule: "*/5 * * * *" } },
            /^backup.schedule: .* one number for the minute/,
        ],
        [
            { ...BACKUP, backup: { store, schedule: "0 25 * * *" } },
            /^backup.schedule: has a value that its field does not take/,
        ],
        [
            { ...BACKUP, backup: { store, schedule: "0 2 30 2 *" } },
            /^backup.schedule: .* never comes/,
        ],
        [
            { ...BACKUP, backup: { store, verify: { schedule: "0 2 * * 7" } } },
            /^backup.verify.schedule: .* weekday \(0 to 6\)/,
        ],
        [
            { ...DUMPED, ...BACKUP, backup: { store, verify: { query: "1" } } },
            /^backup.verify.query: is not available for CockroachDB/,
        ],
        [
            { engine: "mongodb", version: undefined, origin: { server } },
            /^origin: must be an archive or a cluster for MongoDB/,
        ],
        [{ ...DUMPED, origin: { server } }, /^origin: must be an archive for CockroachDB/],
        [{ ...DUMPED, origin: { cluster: "shop" } }, /^origin: must be an archive for CockroachDB/],
        [
            {
                engine: "postgresql",
                version: "18",
                replicas: 2,
                durability: "async",
                origin: { server },
            },
            /^durability: can lose rows of quorum:origin.server in a failover/,
        ],
        [{ origin: {} }, /^origin: needs one of archive, cluster, server/],
        [{ origin: { archive: "orders" } }, /^origin.store: it says where the archive is/],
        [{ origin: { cluster: "shop", server } }, /^origin.server: is a second origin/],
        [
            { origin: { cluster: "shop", cutover: true } },
            /^origin.cutover: belongs to quorum:origin.server/,
        ],
        [
            { origin: { cluster: "shop", trustOwners: true } },
            /^origin.trustOwners: belongs to quorum:origin.archive or server/,
        ],
        [{ origin: { cluster: "orders" } }, /^origin: names this cluster itself/],
        [{ origin: { cluster: "shop" }, adopt: true }, /^adopt: .* remove one/],
        [
            { origin: { archive: "orders", store, time: "2026-01-31T14:05:00" } },
            /^origin.time: must be a time with seconds and an offset/,
        ],
        [
            { origin: { archive: "orders", store, time: "2999-01-31T14:05:00Z" } },
            /^origin.time: has not come yet/,
        ],
    ])("%j", (over, problem) => {
        expect(problems(over)).toEqual([expect.stringMatching(problem)]);
    });
});

test.each([
    ["PostgreSQL", "2026-01-31 14:05:00.123456+01", "2026-01-31T14:05:00.123456+01:00"],
    ["PostgreSQL", "2026-01-31 14:05:00-03:30", "2026-01-31T14:05:00-03:30"],
    ["PostgreSQL", "2026-01-31 14:05:00+00", "2026-01-31T14:05:00Z"],
    ["a server's log", "2026-01-31 14:05:00.123 UTC", "2026-01-31T14:05:00.123Z"],
    ["MongoDB", "2026-01-31T14:05:00.123+00:00", "2026-01-31T14:05:00.123+00:00"],
    ["Pulumi", "2026-01-31 14:05:00.25 +0100 CET", "2026-01-31T14:05:00.25+01:00"],
])("a time is read as %s prints it: %s", (_, time, read) => {
    expect(spec({ origin: { archive: "orders", store, time } }).origin!.time).toBe(read);
});

test.each([
    ["2026-01-31 14:05:00", "must be a time with seconds and an offset"],
    ["2026-01-31 14:05:00 IST", "must be a time with seconds and an offset"],
    ["2026-01-31 14:05:00 +0000 UTC", 'with its offset. If you mean UTC: "2026-01-31T14:05:00Z"'],
    ["2999-01-31 14:05:00+01", "has not come yet"],
])("the time %s is refused", (time, reason) => {
    expect(problems({ origin: { archive: "orders", store, time } })).toEqual([
        expect.stringContaining(reason),
    ]);
});

test("the period of a schedule is its longest pause", () => {
    expect(
        ["17 2 * * *", "0 2 * * MON-FRI", "0 */6 * * *"].map((each) => periodOf(each)! / 3600),
    ).toEqual([24, 72, 6]);
});

test("preview says what comes back, in UTC, from the store of the add-on if origin names none", () => {
    const origin = { archive: "orders", time: "2026-01-31T14:05:00+01:00" };
    expect(beginningOf(spec({ ...BACKUP, origin }))).toEqual([
        expect.stringMatching(
            /^starts from the archive s3:\/\/backups\/prod\/orders, as the database was at 2026-01-31T13:05:00Z, \d+ days ago/,
        ),
    ]);
});

describe("with dumps", () => {
    const origin = { archive: "orders", store, time: "2026-01-31T14:05:00+01:00" };
    const unfinished = { completed: false, isReached: false };

    test("preview says what a restore loses, and that CockroachDB's members get the keys", () => {
        const cockroachdb = { engine: "cockroachdb", version: "26.2.2" };
        const backup = { store, schedule: "0 */6 * * *" };
        expect(changes(cockroachdb, { ...cockroachdb, ...BACKUP, backup }).join()).toMatch(
            /stores a full backup .* No log is archived: .* up to 6 h\. The members .* get its keys/,
        );
        expect(beginningOf(spec({ ...DUMPED, origin })).join()).toMatch(
            /^starts from the last dump that had ended by 2026-01-31T13:05:00Z .* do not come back/,
        );
        expect(
            beginningOf(spec({ engine: "yugabytedb", version: undefined, origin })).join(),
        ).toContain("The dump is loaded as superuser");
    });

    test("after a failed load another dump may be chosen, but the key may not be removed", () => {
        const other = { ...DUMPED, origin: { ...origin, time: undefined } };
        expect(changes({ ...DUMPED, origin }, other, unfinished)).toEqual([
            expect.stringMatching(/^announced: starts from the newest dump/),
        ]);
        expect(changes({ ...DUMPED, origin }, DUMPED, unfinished)).toEqual([
            expect.stringMatching(/^refused: .* only a part of the dump/),
        ]);
    });

    test("a cluster that was formed without an origin, or has loaded its dump, takes no dump", () => {
        const refused = [expect.stringMatching(/^refused: the cluster has data already/)];
        const other = { ...DUMPED, origin: { ...origin, time: undefined } };
        expect(changes(DUMPED, other, unfinished)).toEqual(refused);
        expect(changes({ ...DUMPED, origin }, other)).toEqual(refused);
        expect(changes({ ...DUMPED, origin }, DUMPED)).toEqual([]);
    });
});

describe("an upgrade", () => {
    const upgraded = (age?: number) => {
        const receiver = {
            archive: "",
            at: 0,
            began: 0,
            ranges: [],
            isAnchored: true,
            bases: 1,
            bytes: 1,
        };
        const lastBase = age === undefined ? undefined : { time: now() - age, bytes: 1 };
        const running = {
            members: [],
            claims: [],
            jobs: [],
            backup: { receiver: { ...receiver, lastBase } },
        };
        return changes(BACKUP, { ...BACKUP, version: "9.7.5" }, { running }).filter((text) =>
            text.includes(" base"),
        );
    };

    test("needs a base of the last day, unless that is allowed", () => {
        expect(upgraded(23 * HOUR)).toEqual([]);
        expect(upgraded(DAY + HOUR)).toEqual([
            expect.stringMatching(
                /^refused: the newest base backup is 25 h old.*quorum backup orders --namespace \w+\. backup:9\.7\.5$/,
            ),
        ]);
        expect(upgraded()).toEqual([expect.stringMatching(/^refused: the archive has no base/)]);
    });
});

test("an old server is verified by default, and each weaker mode is announced with its price", () => {
    const lines = (tls?: string) =>
        beginningOf(spec({ origin: { server: { ...server, tls } } })).slice(1);
    expect(spec({ origin: { server } }).origin!.server!.tls).toBe("verify");
    expect(lines()).toEqual([]);
    for (const tls of ["verify-ca", "required", "off"]) {
        expect(lines(tls)).toEqual([
            expect.stringMatching(`^with quorum:origin.server.tls ${tls}, .*password`),
        ]);
    }
});

describe("on a running cluster", () => {
    const following = { origin: { server } };
    const cutOver = { origin: { server, cutover: true } };

    test("after a refused cutover the key may be taken back, and the origin may not be removed", () => {
        const running = { members: [], claims: [], jobs: [], isCutOver: false };
        expect(changes(cutOver, following, { running })).toEqual([]);
        expect(changes(cutOver, {}, { running })).toEqual([
            expect.stringMatching(/^refused: the cluster still follows/),
        ]);
    });

    test.each<[string, object, object, RegExp | undefined]>([
        [
            "the add-on is added",
            {},
            BACKUP,
            /^announced: the log is archived in s3:\/\/backups\/prod\/orders/,
        ],
        ["it is removed", BACKUP, {}, /^announced: Backups end/],
        [
            "fewer days are kept",
            BACKUP,
            { ...BACKUP, backup: { store, keepDays: 7 } },
            /^refused: .* backup:14->7$/,
        ],
        [
            "the bucket changes",
            BACKUP,
            { ...BACKUP, backup: { store: { bucket: "other" } } },
            /^announced: a new archive begins/,
        ],
        [
            "an origin is added",
            {},
            { origin: { cluster: "shop" } },
            /^refused: the cluster has data already/,
        ],
        ["an origin is removed", { origin: { cluster: "shop" } }, {}, undefined],
        [
            "the followed server changes",
            following,
            { origin: { server: { ...server, host: "other" } } },
            /^refused: the cluster has data/,
        ],
        [
            "its Secret changes",
            following,
            { origin: { server: { ...server, secret: "other" } } },
            undefined,
        ],
        ["it is removed before the cutover", following, {}, /^refused: the cluster still follows/],
        [
            "the cutover is asked for",
            following,
            cutOver,
            /^announced: Quorum compares both sides, closes database app on old.example.com to all of its clients/,
        ],
        [
            "the followed database changes",
            following,
            { origin: { server: { ...server, database: "Other" } } },
            /^refused: the cluster has data/,
        ],
        [
            "the server is no longer verified",
            following,
            { origin: { server: { ...server, tls: "required" } } },
            /^announced: with quorum:origin.server.tls required, whoever answers at that host is taken for the old server/,
        ],
        ["it is taken back", cutOver, following, /^refused: the replication has ended for good/],
        ["it is removed after the cutover", cutOver, {}, undefined],
    ])("%s", (_, old, wanted, finding) => {
        expect(changes(old, wanted)).toEqual(finding ? [expect.stringMatching(finding)] : []);
    });
});
