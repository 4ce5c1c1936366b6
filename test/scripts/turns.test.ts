// Members that are told to stop together stop one by one (engines/shared/turns.sh, admission.sh). The scripts are real, and files stand for
// the API server and the database. The tests of each engine's scripts show how its members check each other. test/engines shows on pods
// that no row is lost.
import { execa } from "execa";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { runScript } from "./script-pod.js";
import type { PatroniMember, World } from "./script-pod-programs.js";

const SHARED = path.resolve(import.meta.dirname, "../../components/engines/shared");

/**
 * Stand-in for the API server, which refuses a write to an old version of the record, and knows the members' StatefulSets. Each member that
 * takes part in the database has a file in the folder `in`.
 */
const AROUND = `
set -uo pipefail
for each in record member members admission removal; do source "${SHARED}/$each.sh"; done
# The output of a hook goes to its container's log.
source <(sed 's|/proc/1/fd/2|nowhere|g' "${SHARED}/turns.sh")
respond() {
  local version turn
  echo "\${2} \${3##*/}" >>requests
  if [[ $3 == */statefulsets/* ]]; then cat statefulset; return; fi
  [[ ! -e silent ]] || return 1
  read -r version turn <record
  if [[ $2 == PATCH ]]; then
    [[ $4 == *'"resourceVersion":"'"$version"'"'* && $4 =~ \\"quorum.dev/turn\\":(null|\\"([^\\"]*)\\") ]] || return 1
    echo "$((version + 1)) \${BASH_REMATCH[2]:-}" >record
  fi
  echo "{\\"metadata\\":{\\"resourceVersion\\":\\"$version\\",\\"annotations\\":{\\"quorum.dev/turn\\":\\"\${turn:-}\\",$(<annotations)}}}"
}
kube_as() { (flock 9; respond "$@") 9>lock; }
taking_part() { ls in; }
`;
/** Time passes only while a member waits. */
const HURRIED = "unset SECONDS; SECONDS=0; sleep() { SECONDS=$((SECONDS + 10 * $1)); }";

interface Scene {
    readonly steps: string;
    /** The members that take part. */
    readonly members?: readonly string[];
    readonly annotations?: Readonly<Record<string, string>>;
    readonly turn?: string;
    readonly statefulSet?: string;
}

async function play({ steps, members = ["a", "b", "c"], turn = "", ...scene }: Scene) {
    const cwd = mkdtempSync(path.join(tmpdir(), "quorum-turns-"));
    mkdirSync(path.join(cwd, "in"));
    const file = (name: string, text: string) => writeFileSync(path.join(cwd, name), text);
    for (const member of members) file(`in/${member}`, "");
    const annotations = Object.entries({ members: "a,b,c", ...scene.annotations });
    file("annotations", annotations.map(([name, text]) => `"quorum.dev/${name}":"${text}"`).join());
    file("record", `7 ${turn}\n`);
    file("statefulset", scene.statefulSet ?? '{"metadata":{},"spec":{"replicas":1,"selector":{}}}');
    try {
        const { exitCode, stdout, stderr } = await execa("bash", ["-c", `${AROUND}${steps}`], {
            cwd,
            reject: false,
            timeout: 60_000,
            env: {
                QUORUM_NAMESPACE: "shop",
                QUORUM_RECORD: "orders-write",
                QUORUM_CLUSTER: "orders",
                QUORUM_MEMBER: "a",
            },
        });
        const read = (name: string) =>
            existsSync(path.join(cwd, name)) ? readFileSync(path.join(cwd, name), "utf8") : "";
        return {
            exitCode,
            said: stdout.split("\n"),
            log: stderr,
            turn: read("record").trim().split(" ")[1] ?? "",
            requests: read("requests").trim().split("\n"),
        };
    } finally {
        rmSync(cwd, { recursive: true });
    }
}

test("three members that are told to stop at once stop one by one, each when the previous one takes part again", async () => {
    const { said, turn } = await play({
        steps: `
sleep() { command sleep 0.2; }
restart() {
  QUORUM_MEMBER=$1
  await_turn
  echo "$1 stops"
  # The member still serves for a moment, and starts before it takes part.
  command sleep 0.3
  rm "in/$1"
  command sleep 0.3
  record_read
  end_turn
  command sleep 0.3
  echo "$1 is back"
  touch "in/$1"
}
for each in a b c; do restart "$each" & done
wait`,
    });
    expect(said).toHaveLength(6);
    for (const at of [0, 2, 4]) {
        expect(said[at]).toMatch(/ stops$/);
        expect(said[at + 1]).toBe(said[at]!.replace("stops", "is back"));
    }
    expect(turn).toBe("");
});

test("a single restart takes three requests, and no wait", async () => {
    const { exitCode, log, turn, requests } = await play({
        steps: "sleep() { echo 'it waits' >&2; }; await_turn",
    });
    expect({ exitCode, log, turn }).toEqual({ exitCode: 0, log: "", turn: "a" });
    expect(requests).toEqual([
        "GET orders-write?pretty=false",
        "GET a?pretty=false",
        "PATCH orders-write?fieldManager=quorum",
    ]);
});

describe("a member waits three minutes at most", () => {
    test.each([
        [
            "for another member that is away",
            { members: ["a", "b"] },
            "a goes on until c takes part",
        ],
        [
            "for another member that keeps its turn",
            { turn: "b" },
            "a goes on until b has started again",
        ],
    ])("%s", async (_, scene, reason) => {
        const { exitCode, log, turn, requests } = await play({
            ...scene,
            steps: `${HURRIED}; await_turn`,
        });
        expect(exitCode).toBe(0);
        expect(log.match(/a .*/g)).toEqual([reason, "a has waited for 180 seconds, and stops"]);
        expect(requests.filter((each) => each.startsWith("GET orders"))).toHaveLength(19);
        // No other member waits for a turn that does not end.
        expect(turn).toBe("a");
    });
});

describe("a member stops at once, and takes no turn,", () => {
    const away = { members: ["a"] };
    test.each([
        ["if it is alone", { annotations: { members: "a" } }],
        ["if it leaves", { ...away, annotations: { members: "b,c", leaving: "a" } }],
        ["if it does not take part itself", { members: ["b"] }],
    ])("%s", async (_, scene) => {
        const { exitCode, log, turn } = await play({ ...scene, steps: `${HURRIED}; await_turn` });
        expect({ exitCode, log, turn }).toEqual({ exitCode: 0, log: "", turn: "" });
    });
    test("if there is no API server", async () => {
        const steps = `touch silent; ${HURRIED}; await_turn`;
        const { exitCode, log, requests } = await play({ ...away, steps });
        expect({ exitCode, log }).toEqual({ exitCode: 0, log: "" });
        expect(requests).toHaveLength(1);
    });
    test.each([
        [
            "its StatefulSet is deleted",
            { statefulSet: '{"metadata":{"deletionTimestamp":"2026-12-20T00:00:00Z"}}' },
        ],
        ["it is scaled to zero", { statefulSet: '{"metadata":{},"spec":{"replicas":0,"x":1}}' }],
        ["the database is closed", { annotations: { closing: "3" } }],
    ])("if nothing starts it again: %s", async (_, scene) => {
        const steps = `${HURRIED}; await_turn`;
        const { exitCode, log, turn } = await play({ ...away, ...scene, steps });
        expect({ exitCode, log, turn }).toEqual({ exitCode: 1, log: "", turn: "" });
    });
});

test("an API server that is away for a moment does not end a wait", async () => {
    const { log, turn } = await play({
        members: ["a", "b"],
        steps: `
n=0
sleep() {
  case $((++n)) in 2) touch silent ;; 5) rm silent ;; 8) touch in/c ;; esac
}
await_turn; echo "$n" >&2`,
    });
    expect(log.split("\n").at(-1)).toBe("8");
    expect(turn).toBe("a");
});

test("the turn of a retired member does not count", async () => {
    const scene = { turn: "d", annotations: { retired: "d" } };
    const { log, turn } = await play({ ...scene, steps: `${HURRIED}; await_turn` });
    expect({ log, turn }).toEqual({ log: "", turn: "a" });
});

test("a member waits until the others have copies of its data, and does not trust an answer from just after an absence", async () => {
    const { log, turn } = await play({
        members: ["a", "b"],
        steps: `
unset SECONDS
SECONDS=0 SETTLING_SECONDS=20 lacking=1
is_spared() { ((lacking == 0)); }
sleep() {
  SECONDS=$((SECONDS + 10))
  if ((SECONDS >= 30)); then touch in/c; fi
  if ((SECONDS >= 60)); then lacking=0; fi
}
await_turn; echo "$((SECONDS / 10))" >&2`,
    });
    expect(log.match(/a goes .*|^\d+$/gm)).toEqual([
        "a goes on until c takes part",
        "a goes on until the others have copies of what it holds",
        "7",
    ]);
    expect(turn).toBe("a");
});

test("a starting member gives up its own turn, even if the record changes meanwhile, and no other member's turn", async () => {
    // The record has changed since it was read.
    const steps = "pause() { :; }; record_read; sed -i 's/^7/8/' record; end_turn";
    const [own, other] = await Promise.all([
        play({ turn: "a", steps }),
        play({ turn: "b", steps }),
    ]);
    expect([own.turn, other.turn]).toEqual(["", "b"]);
});

test("PostgreSQL's member stops when the others stream", async () => {
    const member = (role: PatroniMember["role"], state: string) => ({ role, state, identity: "1" });
    const back = member("replica", "streaming");
    const world: World = {
        annotations: { "quorum.dev/members": "orders-a-0,orders-b-0,orders-c-0" },
        members: {
            "orders-a-0": member("leader", "running"),
            "orders-b-0": back,
            "orders-c-0": member("replica", "in archive recovery"),
        },
        statements: [],
        requests: [],
        own: ({ program, args }) => {
            if (program !== "curl" || !args.at(-1)!.includes("/statefulsets/")) return undefined;
            looks += 1;
            if (looks === 3) world.members!["orders-c-0"] = back;
            return { code: 0, out: "{}\n200" };
        },
    };
    let looks = 0;
    const { exitCode, output } = await runScript({
        engine: "postgresql",
        script: "quorum/scripts/before-stop.sh",
        env: { QUORUM_MEMBER: "orders-a-0" },
        world,
        shorter: { NEXT_CHECKPOINT_SECONDS: 1 },
    });
    expect(output).toContain("orders-a-0 goes on until orders-c-0 takes part");
    expect({ exitCode, looks }).toEqual({ exitCode: 0, looks: 3 });
    expect(world.annotations["quorum.dev/turn"]).toBe("orders-a-0");
});

test("MongoDB's primary steps down when the others are PRIMARY or SECONDARY", async () => {
    const hook = path.resolve(SHARED, "../mongodb/scripts/before-stop.sh");
    const { said, log, turn } = await play({
        members: ["a", "b"],
        steps: `
mkdir scripts
cp "${hook}" "${SHARED}/connect.sh" scripts
cat >scripts/record.sh <<'AROUND'
${AROUND}
sleep() { touch in/c; }
AROUND
touch scripts/{removal,turns}.sh
cat >scripts/health.sh <<'HEALTH'
case $1 in ready) [[ -e in/\${2%.shop} ]] ;; role) echo PRIMARY ;; esac
HEALTH
printf '#!/bin/sh\\necho "$VERB"' >mongosh
chmod +x mongosh
PATH=$PWD:$PATH QUORUM_MEMBER_DOMAIN=shop bash scripts/before-stop.sh`,
    });
    expect(log).toContain("a goes on until c takes part");
    expect(said).toEqual(["step-down"]);
    expect(turn).toBe("a");
});
