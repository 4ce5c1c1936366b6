// Work in progress is shown and is no alarm. An update that has stopped is one.
import { describe, expect, test } from "vitest";
import { textOf } from "../../../cli/status/text.js";
import { plain } from "../../../cli/terminal.js";
import { COMPLETED_ANNOTATION, updateIn } from "../../../components/plan/description.js";
import type { Status } from "../../../components/pod/backup/status.js";
import { MINUTE } from "../../../components/pod/backup/time.js";
import { ApiServer } from "./api-server.js";
import { A, after, ago, B, metadata, NOW, type Scene } from "./scene.js";

const job = (purpose: string, seconds: number, status: object) => ({
    metadata: {
        ...metadata(purpose, { "app.kubernetes.io/component": purpose }),
        creationTimestamp: ago(seconds),
    },
    status,
});

function repeatsSchemaChange(scene: Scene): void {
    const what = "repeats a schema change of app.big";
    const work = [{ kind: "schema change", what, seconds: 900, percent: 40 }] as const;
    scene.of(B).report = { standing: { role: "replica", work } };
}

test("a member that is not ready because it works needs nobody, however long it takes", () => {
    const status = after((scene) => {
        repeatsSchemaChange(scene);
        scene.of(B).observes({ unready: "it is 900 s behind" });
        scene.of(B).has("Ready", "False", 870);
    });
    expect(textOf(status, plain).split("\n").slice(2, 4)).toEqual([
        "Needs a person   not yet: work is in progress",
        `In progress      ${B} repeats a schema change of app.big (for 900 s, 40 % done)`,
    ]);
});

test.each([
    [
        "10:00:00 unpack base backup 1, 3.4 GiB (1.2 GiB on the disk after 40 s)\n",
        ": unpack base backup 1, 3.4 GiB (1.2 GiB on the disk after 40 s)",
    ],
    ["a line of the database's own program\n", ""],
    [403, ""],
])("a job that runs is shown with its last line: %j", async (log, shown) => {
    const api = await ApiServer.start();
    const labels = { "app.kubernetes.io/component": "origin", "job-name": "origin" };
    const pod = { metadata: metadata("origin-x", labels), status: { phase: "Running" } };
    const { pods } = api.scene.snapshot;
    api.scene.more = { jobs: [job("origin", 50, { active: 1 })], pods: [...pods, pod] };
    api.answer = ({ pathname }) => (pathname.endsWith("/origin-x/log") ? log : undefined);
    const { stdout } = await api.quorum("status orders --namespace shop");
    expect(stdout.split("\n")[3]).toBe(`In progress      The origin job has run for 50 s${shown}`);
});

describe("the first base backup", () => {
    const [now, archive] = [NOW * 1000, "s3://b/orders/1"];
    const receiver = {
        ...{ archive, at: now, began: now - 60 * MINUTE, ranges: [], isAnchored: false },
        ...{ bases: 0, bytes: 0, checked: { at: now, until: now } },
    };
    const step = "copy the data of orders-b-0 (9.0 GiB on the disk)";
    const taking = { archive, since: now - 59 * MINUTE, at: now, step, killed: 0 };
    const trouble = { since: now - MINUTE, reason: "it broke" };
    const statusWith = (parts: Status) =>
        after((scene) => {
            const periods = { base: 86_400, verification: 604_800 };
            scene.description = { backup: { hasDumps: false, periods } };
            const data = Object.entries({ receiver, ...parts }).map(
                ([key, part]) => [key, JSON.stringify(part)] as const,
            );
            scene.more.backup = { metadata: metadata("b"), data: Object.fromEntries(data) };
        });

    test.each<[Status, string]>([
        [{ taking }, `A backup has run for 59 min: ${step}`],
        [{ receiver: { ...receiver, began: now - MINUTE } }, "The first backup is awaited"],
        [{ taking: { ...taking, step: undefined } }, "The first backup is awaited"],
    ])("needs nobody, and the cluster is not healthy yet (%#)", (parts, line) => {
        const expected = { verdict: "warning", problems: [], inProgress: [line] };
        expect(statusWith(parts)).toMatchObject(expected);
    });

    test.each<[string, Status]>([
        ["never begins", {}],
        ["stands still", { taking: { ...taking, at: now - 11 * MINUTE } }],
        ["is killed again and again", { taking: { ...taking, killed: 2 } }],
        ["has failed before", { taking, base: { archive, failure: trouble } }],
        ["follows a gap", { taking, receiver: { ...receiver, lastGap: trouble } }],
    ])("needs a person if it %s", (_, parts) => {
        expect(statusWith(parts).problems).toHaveLength(1);
    });
});

describe("an update", () => {
    /** It has written the record and the description so many seconds ago. */
    function began(scene: Scene, seconds: number): void {
        scene.record!["quorum.dev/rotate"] = "2";
        const { record, reached } = scene.snapshot;
        const managedFields = [
            { manager: "pulumi-kubernetes-1a2b", time: ago(seconds) },
            { manager: "node", time: ago(1) },
        ];
        Object.assign(record!.metadata, { managedFields });
        const annotations = { [COMPLETED_ANNOTATION]: updateIn({ rotate: "1" }) };
        Object.assign(reached!.metadata, { annotations });
        scene.more = { record, reached };
    }
    const restartsNone = (scene: Scene) => scene.members.map((each) => (each.podHash = "previous"));

    test.each<[string, (scene: Scene) => unknown]>([
        ["completed", (s) => began(s, 400)],
        ["completed", (s) => (s.more.reached = undefined)],
        ["restarted orders-a-0, orders-b-0, orders-c-0", restartsNone],
    ])("that has stopped before it has %s needs a person (%#)", (step, change) => {
        expect(after(change).problems).toEqual([
            {
                what: `An update has stopped before it has ${step}`,
                remedy: "Continue it: pulumi up --refresh",
            },
        ]);
    });

    test.each<[string, (scene: Scene) => unknown]>([
        [
            "has just begun",
            (s) => {
                restartsNone(s);
                began(s, 60);
            },
        ],
        [
            "runs a job",
            (s) => {
                began(s, 900);
                s.more.jobs = [job("users", 800, { active: 1 })];
            },
        ],
        [
            "has just ended a job",
            (s) => {
                began(s, 900);
                s.more.jobs = [job("users", 800, { completionTime: ago(9) })];
            },
        ],
        [
            "is between two members",
            (s) => {
                s.of(A).podHash = "previous";
                s.of(B).has("Ready", "True", 20);
            },
        ],
        [
            "waits for long work",
            (s) => {
                s.of(A).podHash = "previous";
                repeatsSchemaChange(s);
            },
        ],
        [
            "has completed",
            (s) => {
                began(s, 900);
                const { annotations } = s.snapshot.reached!.metadata;
                Object.assign(annotations!, { [COMPLETED_ANNOTATION]: updateIn({ rotate: "2" }) });
            },
        ],
    ])("that %s needs nobody", (_, change) => expect(after(change).problems).toEqual([]));
});
