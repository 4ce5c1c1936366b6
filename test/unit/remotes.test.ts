// The access of pods to Kubernetes clusters other than their own (shared/record.sh, shared/remotes.sh). The scripts and bash are real; curl
// is a stand-in that logs its calls. test/engines shows that an API server accepts these calls.
import { execa } from "execa";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";

const SCRIPTS = path.resolve(import.meta.dirname, "../../components/engines");

/** Answers with the object for the URL's host, and logs method, URL, token and body. */
const CURL = `#!/usr/bin/env bash
method=GET body='' header=''
while (($# > 1)); do
  case $1 in
    --request) method=$2; shift ;;
    --header) [[ $2 != @* ]] || header=$(<"\${2#@}"); shift ;;
    --data-binary) body=$(cat); shift ;;
    --cacert) authority=$2; shift ;;
  esac
  shift
done
printf '%s %s %s %s %s\\n' "$method" "$1" "\${header##* }" "\${authority##*/}" "$body" >>"$WORLD/asked"
host=\${1#https://}
if [[ -e $WORLD/answer-\${host%%/*} ]]; then cat "$WORLD/answer-\${host%%/*}"; else echo '{}'; fi
printf '\\n200'
`;

let world: string;
const file = (name: string, text: string) => {
    mkdirSync(path.dirname(path.join(world, name)), { recursive: true });
    writeFileSync(path.join(world, name), text);
};

beforeEach(() => {
    world = mkdtempSync(path.join(tmpdir(), "quorum-remotes-"));
    for (const [name, text] of Object.entries({ curl: CURL })) {
        file(name, text);
        chmodSync(path.join(world, name), 0o755);
    }
});
afterEach(() => rmSync(world, { recursive: true }));

/** Runs lines of bash after the scripts that they need. */
async function run(sources: string[], lines: string, env: Record<string, string> = {}) {
    const script = [
        "set -uo pipefail",
        ...sources.map((name) => `source '${SCRIPTS}/${name}'`),
        lines,
    ].join("\n");
    const { all, exitCode } = await execa("bash", ["-c", script], {
        all: true,
        reject: false,
        env: {
            WORLD: world,
            PATH: `${world}:${process.env["PATH"]!}`,
            QUORUM_TOOLS: world,
            QUORUM_CLUSTER: "far",
            QUORUM_NAMESPACE: "far",
            QUORUM_RECORD: "far-write",
            QUORUM_MEMBER_DOMAIN: "db.test",
            QUORUM_RECORD_ACCESS: path.join(world, "record-access"),
            QUORUM_REMOTES: path.join(world, "remotes"),
            KUBERNETES_SERVICE_HOST: "own",
            KUBERNETES_SERVICE_PORT: "443",
            TIMEOUT: "5",
            ...env,
        },
    });
    return { output: all, exitCode };
}
const asked = () => {
    try {
        return readFileSync(path.join(world, "asked"), "utf8").replace(/ ?\n$/, "").split(/ ?\n/);
    } catch {
        return [];
    }
};

const RECORD = "/apis/discovery.k8s.io/v1/namespaces/far/endpointslices/far-write";
/** The files of a member whose own cluster does not have the record. */
function mountRecordAccess() {
    file("record-access/server", "https://home:6443");
    file("record-access/token", "home-token");
    file("record-access/ca.crt", "home's CA");
}
/** The files of a job. */
function mountRemotes() {
    for (const zone of ["b", "c", "a-b"]) {
        file(`remotes/${zone}.server`, `https://${zone}`);
        file(`remotes/${zone}.token`, `token-of-${zone}`);
        file(`remotes/${zone}.ca.crt`, `CA of ${zone}`);
    }
}

describe("the record", () => {
    test("is read from its own cluster by a member elsewhere, with the token that is mounted for that", async () => {
        mountRecordAccess();
        const { exitCode } = await run(["shared/record.sh"], "record_read");
        expect(exitCode).toBe(0);
        expect(asked()).toEqual([`GET https://home:6443${RECORD}?pretty=false home-token ca.crt`]);
    });

    test("is read at a new address as soon as the Secret has it", async () => {
        mountRecordAccess();
        const moved = `echo -n https://moved:6443 >'${world}/record-access/server'`;
        await run(["shared/record.sh"], `record_read; ${moved}; record_read`);
        expect(asked().map((line) => /https:\/\/\w+/.exec(line)![0])).toEqual([
            "https://home",
            "https://moved",
        ]);
    });

    test("is read from the pod's own cluster otherwise", async () => {
        const { output } = await run(["shared/record.sh"], 'echo "$RECORD_URL $ACCOUNT"');
        expect(output).toBe(
            `https://own:443${RECORD} /var/run/secrets/kubernetes.io/serviceaccount`,
        );
    });
});

const JOB = ["shared/record.sh", "shared/job.sh"];

describe("a job", () => {
    test.each([
        ["far-b-0", "b"],
        ["far-c-12", "c"],
        ["far-master-b-0", "b"],
        ["far-a-b-0", "a-b"],
    ])("knows that %s is in the cluster of zone %s", async (member, zone) => {
        mountRemotes();
        expect((await run(JOB, `remote_zone_of ${member}`)).output).toBe(zone);
    });

    test.each(["far-a-0", "far-bb-0", "near-b-0"])(
        "knows that %s is in none of them",
        async (member) => {
            mountRemotes();
            expect((await run(JOB, `remote_zone_of ${member} || echo none`)).output).toBe("none");
        },
    );

    test("deletes a claim in the cluster of its member", async () => {
        mountRemotes();
        const plan = { MEMBERS: "far-a-0", FORMS: "far-a-0", DELETE_CLAIMS: "true" };
        await run([...JOB, "shared/procedure.sh"], "delete_claim far-c-0", plan);
        expect(asked().at(-1)).toBe(
            "DELETE https://c/api/v1/namespaces/far/persistentvolumeclaims/far-c-0 token-of-c c.ca.crt",
        );
    });

    test("copies certificates to every other cluster, and no other files", async () => {
        mountRemotes();
        file("made/ca.crt", "ca");
        file("made/ca.key", "the CA's own key");
        file("made/node.crt", "node");
        const { exitCode } = await run(JOB, `carry '${world}/made'`, {
            SECRET: "far-certificates",
            CARRIED: "ca.crt,node.crt",
        });
        expect(exitCode).toBe(0);
        const body = '{"data":{"ca.crt":"Y2E=","node.crt":"bm9kZQ=="}}';
        expect(asked()).toEqual(
            ["a-b", "b", "c"].map(
                (zone) =>
                    `PATCH https://${zone}/api/v1/namespaces/far/secrets/far-certificates?fieldManager=quorum-certificates token-of-${zone} ${zone}.ca.crt ${body}`,
            ),
        );
    });

    test("of a single cluster reaches no other", async () => {
        expect((await run(JOB, "remote_zones; carry /nowhere")).output).toBe("");
        expect(asked()).toEqual([]);
    });
});
