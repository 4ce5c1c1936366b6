// One rule for all kinds of baselines: no update leaves out a member that may have the newest writes.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { EMPTY_RECORD } from "../../../components/pod/record.js";
import { acceptSpec, memberNames } from "../../../components/rules/accept.js";
import { baselineOf } from "../../../components/rules/baseline.js";
import { refusals } from "../../../components/rules/changes.js";
import { judge } from "../../../components/rules/judge.js";
import type { Running } from "../../../components/running/running.js";

const specs = fc
    .record({
        zones: fc.constantFrom(["a", "b", "c"], ["a", "b", "d"]),
        replicas: fc.constantFrom(1, 3, 5),
        adopt: fc.boolean(),
    })
    .map(
        (keys) =>
            acceptSpec({
                name: "orders",
                engine: "postgresql",
                ...keys,
                zones: keys.zones.slice(0, keys.replicas),
            }).spec,
    );

const situations = fc.record({
    reached: fc.option(specs, { nil: undefined, freq: 2 }),
    attempt: fc.option(fc.record({ attempted: specs, completed: fc.boolean() }), {
        nil: undefined,
        freq: 2,
    }),
    wanted: specs,
    record: fc.constantFrom(
        undefined,
        EMPTY_RECORD,
        { ...EMPTY_RECORD, wasFormed: true },
        { ...EMPTY_RECORD, clusterId: "7" },
    ),
});

test("an update whose job takes data over is refused unless it plans every member with a disk", async () => {
    const kinds = new Set<string>();
    const holds = fc.property(situations, ({ reached, attempt, wanted, record }) => {
        const withDisks = [reached, attempt?.attempted].flatMap((spec) =>
            spec ? memberNames(spec) : [],
        );
        const running: Running = {
            namespace: {
                "app.kubernetes.io/instance": "orders",
                "app.kubernetes.io/part-of": "quorum",
            },
            members: [],
            jobs: [],
            claims: withDisks.map((name) => ({
                name,
                size: "10Gi",
                isBound: true,
                isLeaving: false,
            })),
            ...(record && { record }),
            ...(reached && { reached: { stack: "", asked: {}, specification: reached } }),
        };
        const baseline = baselineOf(attempt, wanted, running);
        kinds.add(baseline.kind);
        const isRefused = refusals(judge(baseline, wanted, { isSet: () => true }), []).length > 0;
        const hadData = record ? record.wasFormed : reached !== undefined;
        const takesOver = !record?.clusterId && (wanted.adopt || hadData);
        const leavesOut = withDisks.some((name) => !memberNames(wanted).includes(name));
        return isRefused || !takesOver || !leavesOut;
    });
    await fc.assert(holds, { seed: 107, numRuns: 300 });
    expect([...kinds].sort()).toEqual(["kept", "none", "recordLost", "running", "unformed"]);
});
