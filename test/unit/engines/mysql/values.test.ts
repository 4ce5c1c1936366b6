// The agent's values: sets of transactions, and the answers to probes.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
    type Checkup,
    hangs,
    longer,
    type Silence,
    unreadiness,
} from "../../../../components/engines/mysql/pod/agent/decide/health.js";
import type { Server } from "../../../../components/engines/mysql/pod/state.js";
import {
    formatTransactions,
    includes,
    isClosed,
    lacking,
    MARK,
    parseTransactions,
} from "../../../../components/engines/mysql/pod/transactions.js";
import { CHANNEL, EMPTY, GIB, ID, RECORD, SEEN, SERVER } from "./given.js";

describe("sets of transactions", () => {
    test("are read with line breaks and tags, and their intervals are merged", () => {
        const set = parseTransactions(
            `${ID}:1-3:7:tag:2,\n${MARK}:5`,
            "",
            `${ID.toUpperCase()}:4-6`,
        );
        expect(formatTransactions(set)).toBe(`${ID}:1-7,${ID}:tag:2,${MARK}:5`);
    });

    test("are compared like sets of numbers", async () => {
        const numbers = fc.uniqueArray(fc.integer({ min: 1, max: 12 }));
        const setOf = (all: number[]) => parseTransactions(...all.map((each) => `${ID}:${each}`));
        await fc.assert(
            fc.property(numbers, numbers, (all, part) => {
                const rest = part.filter((each) => !all.includes(each));
                expect(includes(setOf(all), setOf(part))).toBe(rest.length === 0);
                expect(lacking(setOf(all), setOf(part))).toEqual(setOf(rest));
            }),
        );
    });

    test.each([
        [`${ID}:1-9`, false],
        [`${MARK}:3:3596000001`, true],
        [`${MARK}:3596000001-3596000002`, false],
    ])("%s is of a closed database: %s", (text, expected) => {
        expect(isClosed(parseTransactions(text))).toBe(expected);
    });
});

const ONLINE: Server = { ...SERVER, state: "ONLINE" };
const replica = (channel: Partial<typeof CHANNEL>) => ({
    isGroup: false,
    own: { ...SERVER, channel: { ...CHANNEL, ...channel } },
});

test.each<[string, Partial<Checkup>, string | undefined]>([
    ["an online member", {}, undefined],
    ["an online member without the record", { record: undefined }, undefined],
    ["an empty member", { own: EMPTY }, "not part of the cluster yet"],
    [
        "the data of an earlier stack",
        { own: SERVER, record: { ...RECORD, clusterId: "" } },
        undefined,
    ],
    ["a member that is out", { own: SERVER }, "not online in the group: OFFLINE"],
    ["a full disk", { space: { free: 0, size: GIB } }, "its disk is full"],
    [
        "a member that lags",
        { own: { ...ONLINE, secondsBehind: 31 } },
        "more than 30 seconds behind",
    ],
    [
        "an asynchronous primary",
        { isGroup: false, own: { ...SERVER, isReadOnly: false } },
        undefined,
    ],
    ["a replica", replica({}), undefined],
    ["a replica that does not apply", replica({ applies: false }), "replication is not applying"],
    ["a replica whose primary restarts", replica({ receiver: "CONNECTING" }), undefined],
    [
        "a replica whose primary is lost",
        replica({ receiver: "CONNECTING", hasHeard: false }),
        "no connection to the primary",
    ],
])("the readiness of %s", (_, checkup, why) => {
    expect(unreadiness({ ...SEEN, isGroup: true, own: ONLINE, ...checkup })).toBe(why);
});

test.each<[string, (check: number) => string | undefined, number | undefined]>([
    ["a server that has answered before", () => undefined, 12],
    ["a starting server that stands still", () => "400 20", 120],
    ["a starting server that works", (check) => `${check >> 6} 20`, undefined],
])("%s hangs after so many failed checks", (_, progressAt, expected) => {
    let silence: Silence | undefined;
    const checks = Array.from({ length: 500 }, (_, index) => index + 1);
    expect(checks.find((check) => hangs((silence = longer(silence, progressAt(check)))))).toBe(
        expected,
    );
});
