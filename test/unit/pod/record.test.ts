// The fields of the cluster record, and their annotations. Running clusters have these annotations, so their names and forms never change.
import { expect, test } from "vitest";
import {
    annotationsOf,
    EMPTY_RECORD,
    hasValues,
    patchOf,
    recordOf,
} from "../../../components/pod/record.js";
import type { RecordValues } from "./api.js";

/** Field of all engines -> its annotation without `quorum.dev/`, a text as running clusters have it, and its value. */
const STORED: {
    readonly [Name in Exclude<keyof RecordValues, "address">]?: [
        string,
        string,
        RecordValues[Name],
    ];
} = {
    made: ["made", "2026-12-01T00:00:00.000Z", "2026-12-01T00:00:00.000Z"],
    wasFormed: ["formed", "true", true],
    plan: ["plan", "0f1e", "0f1e"],
    rotate: ["rotate", "2", "2"],
    outside: ["outside", "*.db.test,192.0.2.1", "*.db.test,192.0.2.1"],
    pods: ["pods", "1e2d", "1e2d"],
    first: ["first", "a-0", "a-0"],
    mayBeBusy: ["may-be-busy", "a-0,b-0", ["a-0", "b-0"]],
    hasPolicy: ["policy", "true", true],
    repairs: ["repairs", "4", "4"],
    zones: ["zones", "a,b", ["a", "b"]],
    spread: ["spread", "preferred", "preferred"],
    format: ["format", "1", "1"],
    volumes: ["volumes", '{"a-0":"node:/a,b"}', { "a-0": "node:/a,b" }],
    clusterId: ["cluster-id", "7", "7"],
    forming: ["forming", "a-0", "a-0"],
    members: ["members", "b-0,a-0", ["b-0", "a-0"]],
    planned: ["planned", "a-0", ["a-0"]],
    leaving: ["leaving", "b-0", ["b-0"]],
    retired: ["retired", "c-0", ["c-0"]],
    returning: ["returning", "c-0=812", { "c-0": "812" }],
    found: ["found", "a-0=,b-0=9,c-0=", { "a-0": "", "b-0": "9", "c-0": "" }],
    isAdopting: ["adopting", "true", true],
    primary: ["primary", "a-0", "a-0"],
    preferred: ["preferred", "b-0", "b-0"],
    full: ["full", "a-0", ["a-0"]],
    closing: ["closing", "1798761600", "1798761600"],
    turn: ["turn", "a-0", "a-0"],
    checked: ["checked", "1e2d", "1e2d"],
};

const withAnnotations = (annotations: Record<string, string>) =>
    recordOf({ metadata: { annotations } });

test.each(Object.entries(STORED))("%s keeps its annotation", (field, [name, text, value]) => {
    const annotations = { [`quorum.dev/${name}`]: text };
    expect(withAnnotations(annotations)).toEqual({ ...EMPTY_RECORD, [field]: value });
    expect(annotationsOf({ [field]: value })).toEqual(annotations);
});

test("earlier releases set flags by other texts, and left older entries in a list", () => {
    expect(withAnnotations({ "quorum.dev/policy": "made" }).hasPolicy).toBe(true);
    const record = withAnnotations({ "quorum.dev/adopting": "yes", "quorum.dev/found": "a=,a=9" });
    expect(record).toMatchObject({ isAdopting: true, found: { a: "9" } });
});

test("a record of a newer format is refused", () => {
    expect(() => withAnnotations({ "quorum.dev/format": "2" })).toThrow(
        "the cluster record was written by a newer Quorum",
    );
});

test("a write names its version, removes empty fields, and leaves the others alone", () => {
    const changes = { turn: "", members: ["a", "b", "a"], found: { a: undefined } };
    expect(patchOf("7", changes)).toEqual({
        metadata: {
            resourceVersion: "7",
            annotations: {
                "quorum.dev/turn": null,
                "quorum.dev/members": "a,b",
                "quorum.dev/found": null,
            },
        },
    });
});

test("the address is the one endpoint of the write Service", () => {
    const endpoints = [{ addresses: ["10.0.0.1"], conditions: { ready: true } }];
    expect(patchOf("7", { address: "10.0.0.1" })).toMatchObject({ endpoints });
    expect(patchOf("7", { address: "" })).toMatchObject({ endpoints: [] });
    expect(recordOf({ metadata: {}, endpoints }).address).toBe("10.0.0.1");
    // The API server returns an empty list as null.
    expect(recordOf({ metadata: {}, endpoints: null }).address).toBe("");
});

test("a change is needed only if a stored text would differ", () => {
    const record = { ...EMPTY_RECORD, members: ["a"], address: "10.0.0.1" };
    expect(hasValues(record, { members: ["a", "a"], found: { a: undefined } })).toBe(true);
    expect(hasValues(record, { found: { a: "" } })).toBe(false);
    expect(hasValues(record, { address: "" })).toBe(false);
});
