// The election of a leader when Patroni does not know the last one (election.sh). Several members run the real script at once. A file
// stands for the cluster record. As with the API server, a write is refused if the record has changed since it was read.
import { execa } from "execa";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "vitest";

const ENGINES = path.resolve(import.meta.dirname, "../../components/engines");
const SCRIPTS = path.join(ENGINES, "postgresql/scripts");
const lab = mkdtempSync(path.join(tmpdir(), "quorum-election-"));
afterAll(() => rmSync(lab, { recursive: true }));

/** Stand-ins for record.sh, member.sh and history.sh. The elected member leads as soon as it starts. */
const SURROUNDINGS = `
set -uo pipefail
HOSTNAME=$QUORUM_MEMBER-0 RECORD_URL=/apis/ SECONDS=0
log() { echo "$QUORUM_MEMBER: $*" >>"$LAB/log"; }
say_once() { :; }
pause() { sleep 0.05; }
annotation() { sed -n "s/^$1 //p" <<<"$record"; }
record_read() { record=$(<"$LAB/record"); record_members=$(annotation members); }
record_write() {
  exec 9>"$LAB/lock"; flock 9
  [[ $record == "$(<"$LAB/record")" ]] || { exec 9>&-; return 1; }
  local pair
  for pair in "$@"; do record=$(grep -v "^\${pair%%=*} " <<<"$record"; echo "\${pair%%=*} \${pair#*=}"); done
  printf '%s\\n' "$record" >"$LAB/record"; exec 9>&-
}
position() { echo "$POSITION"; }
newest_timeline() { echo "\${POSITION%%.*}"; }
json() { cat; }
address_of() { echo "$1"; }
rest() { return 0; }
kube() { :; }
patronis() { return 1; }
resume_patroni() { :; }
is_missing() { return 1; }
configmap_url() { echo "$1"; }
source "$SHARED/members.sh"
source "$LAB/$QUORUM_MEMBER/election.sh"
another_runs() { return 1; }
another_renews_lock() { [[ -e $LAB/leader ]]; }
sleep "$DELAY"
await_leader_or_election
if [[ $(annotation elected) == "$QUORUM_MEMBER" ]]; then echo "$QUORUM_MEMBER" >>"$LAB/leader"; fi
`;

interface Start {
    readonly position: string;
    /** Seconds before the member starts. */
    readonly delay?: number;
}

/** Starts some of three members, and returns those that became the leader. */
async function elect(name: string, starts: Readonly<Record<string, Start>>): Promise<string[]> {
    const folder = path.join(lab, name);
    mkdirSync(folder);
    writeFileSync(path.join(folder, "record"), "members a,b,c\npreferred a\n");
    await Promise.all(
        Object.entries(starts).map(([member, { position, delay = 0 }]) => {
            const own = path.join(folder, member);
            mkdirSync(own);
            copyFileSync(path.join(SCRIPTS, "who-leads.py"), path.join(own, "who-leads.py"));
            const script = readFileSync(path.join(SCRIPTS, "election.sh"), "utf8");
            // Bash counts full seconds by the clock, so this is between one and two.
            writeFileSync(
                path.join(own, "election.sh"),
                script.replace(/PATIENCE_SECONDS=\d+/, "PATIENCE_SECONDS=2"),
            );
            return execa("timeout", ["20", "bash", "-c", SURROUNDINGS], {
                reject: false,
                env: {
                    LAB: folder,
                    SHARED: path.join(ENGINES, "shared"),
                    QUORUM_CLUSTER: "orders",
                    QUORUM_NAMESPACE: "shop",
                    QUORUM_MEMBER: member,
                    POSITION: position,
                    DELAY: `${delay}`,
                },
            });
        }),
    );
    try {
        return readFileSync(path.join(folder, "leader"), "utf8").trim().split("\n");
    } catch {
        return [];
    }
}

const at = (timeline: number, record: string, birth = "1"): string =>
    `0000000${timeline}.${birth}.${record.padStart(16, "0")}`;

test.concurrent.each<[string, Record<string, Start>, string[]]>([
    [
        "the member with the newest timeline leads, whichever starts first",
        {
            a: { position: at(1, "9000") },
            b: { position: at(3, "100"), delay: 0.7 },
            c: { position: at(2, "500") },
        },
        ["b"],
    ],
    [
        "on one timeline, the newest record counts",
        {
            a: { position: at(2, "100") },
            b: { position: at(2, "FF") },
            c: { position: at(2, "101") },
        },
        ["c"],
    ],
    [
        "among equal members, the preferred leader leads",
        {
            a: { position: at(2, "100"), delay: 0.5 },
            b: { position: at(2, "100") },
            c: { position: at(2, "100") },
        },
        ["a"],
    ],
    [
        "a majority goes on without a missing member",
        { a: { position: at(1, "100") }, c: { position: at(1, "200") } },
        ["c"],
    ],
    ["a minority waits", { b: { position: at(9, "900") } }, []],
    [
        "of two histories with the same number, the one that most members have was written to",
        {
            a: { position: at(3, "900", "1") },
            b: { position: at(3, "200", "2") },
            c: { position: at(3, "300", "2") },
        },
        ["c"],
    ],
])("%s", async (name, starts, leaders) => {
    expect(await elect(name.replaceAll(/\W+/g, "-"), starts)).toEqual(leaders);
});

/** The output of who-leads.py, or `undefined` if it fails. */
async function ask(objects: readonly object[], ...question: string[]): Promise<string | undefined> {
    const { exitCode, stdout } = await execa(
        "python3",
        [path.join(SCRIPTS, "who-leads.py"), ...question],
        {
            input: objects
                .map((annotations) => JSON.stringify({ metadata: { annotations } }))
                .join("\n"),
            reject: false,
        },
    );
    return exitCode === 0 ? stdout : undefined;
}

const FIVE = "a,b,c,d,e";
const answers = (...members: string[]) =>
    members.map((member) => `${member}=${at(1, "100")}`).join(",");

test.concurrent.each<[string, object, string, boolean]>([
    [
        "the last leader and two others",
        { leader: "a-0", sync_standby: "b-0", quorum: "0" },
        answers("a", "d", "e"),
        true,
    ],
    [
        "a member that acknowledged and two others",
        { leader: "a-0", sync_standby: "b-0", quorum: "0" },
        answers("b", "d", "e"),
        true,
    ],
    [
        "three others",
        { leader: "a-0", sync_standby: "b-0", quorum: "0" },
        answers("c", "d", "e"),
        false,
    ],
    ["three, without notes", {}, answers("c", "d", "e"), false],
    ["four, without notes", {}, answers("b", "c", "d", "e"), true],
])(
    "Patroni's objects decide whether these of five members are enough: %s",
    async (_, sync, positions, isEnough) => {
        expect((await ask([{}, {}, sync], "elect", FIVE, positions, "")) !== undefined).toBe(
            isEnough,
        );
    },
);

test.concurrent(
    "a timeline whose origin cannot be read any more is not another history",
    async () => {
        const positions = `a=${at(3, "900", "7")},b=${at(3, "100", "unknown")},c=${at(3, "100", "unknown")}`;
        expect(await ask([], "elect", "a,b,c", positions, "c")).toBe("a");
    },
);

test.concurrent(
    "Patroni decides by itself while its objects are complete and as new as the data",
    async () => {
        const config = {
            initialize: "7380000000000000001",
            config: '{"synchronous_mode":"quorum"}',
            history: '[[1,100,"",""]]',
        };
        const objects = [config, { optime: "100" }, { leader: "a-0" }];
        expect(await ask(objects, "remembers", "00000002")).toBeDefined();
        expect(await ask(objects, "remembers", "00000003")).toBeUndefined();
        expect(await ask([config, { optime: "100" }, {}], "remembers", "00000002")).toBeUndefined();
        expect(await ask([], "remembers", "00000001")).toBeUndefined();
    },
);

const askPatroni = (given: object, ...question: string[]) =>
    execa("python3", [path.join(SCRIPTS, "patroni.py"), ...question], {
        input: JSON.stringify(given),
        reject: false,
    });

const replica = (name: string, more: object = {}) => ({
    ...{ patroni: { name: `${name}-0` }, role: "replica", state: "running" },
    ...{ cluster_unlocked: true, timeline: 2, ...more },
});
const ALONE = { leader: "a-0", quorum: "0" };

test.concurrent.each<[string, object, object[], boolean]>([
    ["both replicas are back", ALONE, [replica("b"), replica("c")], true],
    ["one replica is away", ALONE, [replica("a"), replica("b")], false],
    ["one replica is starting", ALONE, [replica("b"), replica("c", { state: "starting" })], false],
    [
        "the databases differ",
        ALONE,
        [replica("b"), replica("c", { database_system_identifier: "9" })],
        false,
    ],
    ["the lock is held", ALONE, [replica("b"), replica("c", { cluster_unlocked: false })], false],
    ["there are voters", { ...ALONE, sync_standby: "b-0" }, [replica("b"), replica("c")], false],
    ["Patroni has no note", {}, [replica("a"), replica("b"), replica("c")], false],
])(
    "after the loss of a leader, the replicas may become voters: %s",
    async (_, annotations, said, isSafe) => {
        const { stdout, exitCode } = await askPatroni(
            { metadata: { resourceVersion: "7", annotations } },
            "with_voters",
            "a,b,c,",
            JSON.stringify(said),
        );
        expect(exitCode).toBe(0);
        const voters = { sync_standby: "b-0,c-0", quorum: "1" };
        expect(stdout && JSON.parse(stdout)).toEqual(
            isSafe ? { metadata: { resourceVersion: "7", annotations: voters } } : "",
        );
    },
);

test.concurrent.each([
    [true, "PATCH"],
    [false, ""],
])("a replica names voters only if Patroni's mode is strict: %s", async (isStrict, request) => {
    const { stderr } = await execa(
        "bash",
        [
            "-c",
            `source follow.sh
            json() { python3 patroni.py "$@"; }
            patronis() { echo "$SYNC"; }
            answers_now() { echo "$ANSWERS"; }
            ask() { echo '{"synchronous_mode_strict":${isStrict}}'; }
            kube() { echo "$1" >&2; }
            configmap_url() { :; }
            log() { :; }
            record_members=a,b,c name_voters`,
        ],
        {
            cwd: SCRIPTS,
            env: {
                SYNC: JSON.stringify({ metadata: { resourceVersion: "7", annotations: ALONE } }),
                ANSWERS: JSON.stringify([replica("b"), replica("c")]),
            },
        },
    );
    expect(stderr).toBe(request);
});

const noted = (sync_standby: string, quorum: number) => ({
    leader: "a-0",
    sync_standby,
    quorum: `${quorum}`,
});

test.concurrent.each<[string, string, object, string]>([
    ["three members", "a,b,c", noted("b-0,c-0", 1), "2"],
    ["the note has dropped one", "a,b,c", noted("c-0", 0), "2"],
    ["two members", "a,c", noted("c-0", 0), "1"],
    ["five members", "a,b,c,d,e", noted("b-0,c-0,d-0,e-0", 2), "3"],
    ["the note has dropped one of five", "a,b,c,d,e", noted("c-0,d-0,e-0", 1), "3"],
    [
        "a fourth has joined, and one replica still confirms a write",
        "a,b,c,d",
        noted("c-0,d-0", 1),
        "3",
    ],
    ["the candidate has led last", "a,b,c", { leader: "c-0" }, ""],
    ["there is no note", "a,b,c", {}, ""],
    ["the record is deleted", "", { leader: "a-0", sync_standby: "c-0" }, ""],
])("the votes that c needs for a promotion: %s", async (_, members, annotations, stdout) => {
    expect(
        await askPatroni({ metadata: { annotations } }, "needs_votes", members, "c"),
    ).toMatchObject({ stdout, exitCode: 0 });
});

/** The timeline on the candidate's disk, and the timelines in the cluster record. */
const ON_NEWEST = ["00000002", "00000002=7"];

const received = (name: string, received_location: number, more: object = {}) =>
    replica(name, { xlog: { received_location, replayed_location: 50 }, ...more });

test.concurrent.each<[string, object[], boolean]>([
    ["none answers", [], false],
    ["one is as far", [received("b", 100)], true],
    ["one is behind", [received("b", 99)], true],
    ["one is ahead", [received("b", 101)], false],
    ["one is ahead, and one is as far", [received("a", 101), received("b", 100)], true],
    ["one is ahead on an older timeline", [received("b", 101, { timeline: 1 })], true],
    ["one is on a newer timeline", [received("b", 99, { timeline: 3 })], false],
    [
        "one reports no timeline, as during a rotation",
        [received("b", 100, { timeline: null })],
        true,
    ],
    ["one is starting", [replica("b", { state: "starting" })], false],
    ["one has another database", [received("b", 99, { database_system_identifier: "9" })], false],
    ["one is no member", [received("d", 99)], false],
])("c may have a second vote: of the others, %s", async (_, others, hasVotes) => {
    const answer = await askPatroni(
        [received("c", 100), ...others],
        "has_votes",
        "a,b,c",
        "c",
        "2",
        "a",
        ...ON_NEWEST,
    );
    expect(answer).toMatchObject({ stderr: "", exitCode: hasVotes ? 0 : 1 });
});

test.concurrent.each<[string, number | null, number | null, string, boolean]>([
    ["c, on an older timeline", null, 2, "00000001", false],
    ["c, on the newest timeline", null, 2, "00000002", true],
    ["b, and c is on an older timeline", 1, null, "00000001", false],
    ["both, and c is on an older timeline", null, null, "00000001", false],
    ["both, and c is on the newest timeline", null, null, "00000002", true],
])(
    "c is further in its WAL than b, and Patroni reports no timeline for %s",
    async (_, own, other, onDisk, hasVotes) => {
        const answer = await askPatroni(
            [received("c", 200, { timeline: own }), received("b", 100, { timeline: other })],
            ...["has_votes", "a,b,c", "c", "2", "a", onDisk, "00000001=0,00000002=7"],
        );
        expect(answer).toMatchObject({ stderr: "", exitCode: hasVotes ? 0 : 1 });
    },
);

test.concurrent.each<[string, string, string, boolean]>([
    ["has replayed all its WAL", "echo t", "50", true],
    ["still replays", "echo f", "50", false],
    ["refuses the password, and stays at its position", "false", "50", true],
    ["refuses the password, and still replays", "false", "$(date +%s%N)", false],
    ["is starting", "false", "null", false],
])("whether a member may vote that %s", async (_, sql, position, mayVote) => {
    const hook = readFileSync(path.join(SCRIPTS, "before-promotion.sh"), "utf8");
    const { stdout } = await execa(
        "bash",
        [
            "-c",
            `source ./patroni.sh
            ${hook.slice(hook.indexOf("knows_its_end()"), hook.indexOf("may_promote()"))}
            ask() { printf '{"xlog": {"replayed_location": %s}}' ${position}; }
            sql_at() { ${sql}; }
            QUORUM_MEMBER=c vote_of b`,
        ],
        { cwd: SCRIPTS },
    );
    expect(stdout !== "").toBe(mayVote);
});

test.concurrent.each([
    ["a", 0],
    ["b", 1],
])(
    "with two of five members lost, the vote of %s is enough only if it has led",
    async (voter, exitCode) => {
        const answer = await askPatroni(
            [received("c", 100), received(voter, 100)],
            "has_votes",
            "a,b,c,d,e",
            "c",
            "4",
            "a",
            ...ON_NEWEST,
        );
        expect(answer).toMatchObject({ stderr: "", exitCode });
    },
);

test("a replica on an older timeline does not become a voter", async () => {
    const said = JSON.stringify([replica("b"), replica("c", { timeline: 1 })]);
    const sync = { metadata: { resourceVersion: "7", annotations: ALONE } };
    const { stdout } = await askPatroni(sync, "with_voters", "a,b,c", said);
    expect(JSON.parse(stdout)).toMatchObject({
        metadata: { annotations: { sync_standby: "b-0", quorum: "0" } },
    });
});
