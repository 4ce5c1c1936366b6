// MongoDB's jobs and the start script of its members, with stand-ins for mongosh and for the API server: their calls in each case, and
// their changes of the cluster record.
import { execa } from "execa";
import {
    chmodSync,
    cpSync,
    existsSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    rmSync,
    statSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeEach, describe, expect, test } from "vitest";

const engines = path.resolve(import.meta.dirname, "../../components/engines");
const work = mkdtempSync(path.join(tmpdir(), "quorum-mongodb-"));
const scripts = path.join(work, "scripts");
const tools = path.join(work, "tools");
const record = path.join(work, "record");
const asked = path.join(work, "asked");
const disk = path.join(work, "quorum/data");
/** The members whose port is closed, and the objects that were deleted from Kubernetes. */
const closed = path.join(work, "closed");
const deleted = path.join(work, "deleted");
afterAll(() => rmSync(work, { recursive: true }));

const program = (name: string, text: string): void => {
    writeFileSync(path.join(tools, name), text);
    chmodSync(path.join(tools, name), 0o755);
};

/** Annotations of the record, without their prefix. */
const annotations = (): Record<string, string> =>
    JSON.parse(readFileSync(record, "utf8")) as Record<string, string>;

beforeEach(() => {
    rmSync(work, { recursive: true });
    mkdirSync(tools, { recursive: true });
    // Mounted scripts are all in one folder.
    cpSync(path.join(engines, "shared"), scripts, { recursive: true });
    cpSync(path.join(engines, "mongodb/scripts"), scripts, { recursive: true });
    // The mounted files are in this folder, too.
    for (const file of readdirSync(scripts).filter((name) => /\.(sh|js)$/.test(name))) {
        const text = readFileSync(path.join(scripts, file), "utf8");
        const here = text.replaceAll(
            /\/quorum\/(data|credentials|certificates)|\/run\/quorum/g,
            `${work}$&`,
        );
        writeFileSync(path.join(scripts, file), here);
    }
    mkdirSync(path.join(work, "run/quorum"), { recursive: true });
    mkdirSync(disk, { recursive: true });
    for (const file of [
        "credentials/keyfile",
        ...["ca.crt", "node.crt", "node.key"].map((name) => `certificates/${name}`),
    ]) {
        mkdirSync(path.dirname(path.join(work, "quorum", file)), { recursive: true });
        writeFileSync(path.join(work, "quorum", file), `${path.basename(file)}\n`);
    }
    writeFileSync(asked, "");
    writeFileSync(deleted, "");
    mkdirSync(closed);
    // A deleted pod starts again. Its database answers only after the record has let the member return.
    program(
        "curl",
        `#!${process.execPath}
        const fs = require("fs");
        const known = JSON.parse(fs.readFileSync("${record}", "utf8"));
        if (process.argv.includes("PATCH")) {
            const body = JSON.parse(fs.readFileSync(0, "utf8"));
            for (const [name, value] of Object.entries(body.metadata.annotations)) {
                if (value === null) delete known[name.slice(11)];
                else known[name.slice(11)] = value;
                if (name === "quorum.dev/returning" && value) fs.rmSync("${closed}/" + value.split("=")[0]);
            }
            fs.writeFileSync("${record}", JSON.stringify(known));
        }
        if (process.argv.includes("DELETE")) {
            const [kind, name] = process.argv.at(-1).split("/").slice(-2);
            fs.appendFileSync("${deleted}", kind + " " + name + "\\n");
            if (kind === "pods") fs.writeFileSync("${closed}/" + name.replace(/-0$/, ""), "");
        }
        const named = Object.entries(known).map(([name, value]) => ["quorum.dev/" + name, value]);
        const metadata = { resourceVersion: "1", annotations: Object.fromEntries(named) };
        process.stdout.write(JSON.stringify({ metadata }) + "\\n200");`,
    );
    // All ports are open, except those in `closed`.
    program(
        "timeout",
        `#!/bin/sh
        for host; do :; done
        [ ! -e "${closed}/\${host%%.*}" ]`,
    );
    program(
        "mongosh",
        `#!/bin/sh
        echo "$VERB\${MEMBER:+ $MEMBER}\${LEAVING:+ $LEAVING}" >>"${asked}"
        case $VERB in
            find) printf %s "$RUNS" >"$OUTPUT" ;;
            form) printf %s "$RUNS" >"$OUTPUT" ;;
            *members)
                echo "$IN_SET" >"$OUTPUT"
                if grep -q retire "${asked}"; then echo "\${STAYERS:-$IN_SET}"; else echo "$IN_SET"; fi >"$OUTPUT.healthy" ;;
            abstain)
                [ "$(grep -c abstain "${asked}")" -gt "$REFUSALS" ] || { echo "12:00:00 REFUSED: the others have no primary"; exit 1; }
                [ -z "$HAD" ] || printf %s "$HAD" >"$OUTPUT" ;;
            upgradable) echo "$((DEADLINE - $(date +%s)))" >>"${asked}" ;;
        esac`,
    );
});

const THREE = "orders-a-0,orders-b-0,orders-c-0";
const run = (script: string, known: Record<string, string>, env: Record<string, string>) => {
    writeFileSync(record, JSON.stringify(known));
    return execa("bash", [path.join(scripts, script)], {
        env: {
            PATH: `${tools}:${process.env["PATH"]!}`,
            QUORUM_TOOLS: tools,
            TMPDIR: work,
            QUORUM_NAMESPACE: "orders",
            QUORUM_RECORD: "orders",
            QUORUM_CLUSTER_DOMAIN: "cluster.local",
            QUORUM_MEMBER_DOMAIN: "orders.svc.cluster.local",
            PRIMARY: "orders-a-0",
            REPLICA_SET: "[]",
            FORMS: "orders-a-0",
            MEMBERS: THREE,
            IN_SET: THREE,
            RUNS: "",
            AUTHORITY: path.join(work, "run/quorum/ca.crt"),
            REFUSALS: "0",
            HAD: "",
            TIMEOUT: "3",
            ...env,
        },
        reject: false,
        all: true,
    });
};
const verbs = (): string[] => readFileSync(asked, "utf8").trim().split("\n");

const SETTLE = "arrange,database,lead,settle";

test("a deleted record is filled again from the running set", async () => {
    const { all, exitCode } = await run(
        "membership.sh",
        {},
        { RUNS: `0123456789abcdef01234567:${THREE}`, TIMEOUT: "60" },
    );
    expect(all).toContain(
        "the cluster 0123456789abcdef01234567 exists already, but its record is empty: the record gets the members orders-a-0 orders-b-0 orders-c-0",
    );
    expect(exitCode).toBe(0);
    expect(annotations()).toEqual({
        "cluster-id": "0123456789abcdef01234567",
        members: THREE,
        planned: THREE,
    });
    expect(verbs()).toEqual(["find", "members", SETTLE]);
});

describe("the record of an existing cluster that was stopped", () => {
    beforeEach(() => {
        for (const name of THREE.split(",")) writeFileSync(path.join(closed, name), "");
    });
    test("is filled again from the members' disks", async () => {
        const known = { formed: "true", found: "orders-b-0=x,orders-a-0=x" };
        const { all } = await run("membership.sh", known, {});
        expect(all).toContain("the cluster x exists already, but its record is empty");
        expect(annotations()).toMatchObject({
            "cluster-id": "x",
            members: "orders-a-0,orders-b-0",
        });
    });
    test("prevents a second cluster beside it", async () => {
        const known = { formed: "true" };
        const { all, exitCode } = await run("membership.sh", known, {});
        expect(exitCode).toBe(1);
        expect(all).toContain(
            "REFUSED: a cluster exists already, and most members have not reported its data yet within 3 seconds",
        );
        // Members with an empty disk report that, too.
        expect(annotations()).toEqual({ ...known, adopting: "yes", planned: THREE });
    });
});

test("a record without a cluster names the member that forms one, if none runs", async () => {
    const { all, exitCode } = await run("membership.sh", {}, {});
    expect(exitCode).toBe(1);
    expect(all).toContain("REFUSED: orders-a-0 did not form the cluster within 3 seconds");
    expect(annotations()).toEqual({ forming: "orders-a-0", planned: THREE });
});

test("members join a set that its first member has formed, without a search for a running set", async () => {
    const known = { forming: "orders-a-0", "cluster-id": "x" };
    const env = { IN_SET: "orders-a-0", TIMEOUT: "60" };
    const { exitCode } = await run("membership.sh", known, env);
    expect(exitCode).toBe(0);
    expect(annotations()).toEqual({ "cluster-id": "x", members: THREE, planned: THREE });
    expect(verbs()).toEqual(["members", "join orders-b-0", "join orders-c-0", SETTLE]);
});

test("data of an earlier stack is taken over only if quorum:adopt is set", async () => {
    writeFileSync(path.join(closed, "orders-a-0"), "");
    const known = { found: "orders-a-0=x,orders-b-0=,orders-c-0=" };
    const refused = await run("membership.sh", known, { TIMEOUT: "60" });
    expect(refused.all).toContain(
        "REFUSED: orders-a-0 holds data of cluster x, and this cluster was never formed. To take that data over set quorum:adopt to true.",
    );
    await run("membership.sh", known, { TIMEOUT: "60", ADOPT: "true" });
    expect(annotations()).toMatchObject({ "cluster-id": "x", members: THREE });
});

test("an upgrade is finalized before members join or are waited for", async () => {
    const known = { "cluster-id": "x", members: "orders-a-0,orders-b-0" };
    const env = { FINALIZE: "8.0", IN_SET: "orders-a-0,orders-b-0", TIMEOUT: "60" };
    await run("membership.sh", known, env);
    expect(verbs()).toEqual(["finalize,members", "join orders-c-0", SETTLE]);
});

test("members leave together, and their pods are stopped before their claims are deleted", async () => {
    // The set has one member that the record does not list: a job added it to the set, and died.
    const members = `${THREE},orders-a-1`;
    const { exitCode } = await run(
        "membership.sh",
        { "cluster-id": "x", members },
        { IN_SET: `${members},orders-b-1`, TIMEOUT: "60", DELETE_CLAIMS: "true" },
    );
    expect(exitCode).toBe(0);
    expect(verbs()).toEqual([
        ...["members", SETTLE, "retire orders-a-1,orders-b-1"],
        // The job checks the members that stay: before it stops the first pod, and before it deletes each claim.
        ...["members", "members", "members"],
    ]);
    expect(readFileSync(deleted, "utf8").trim().split("\n")).toEqual([
        ...["pods orders-a-1-0", "persistentvolumeclaims orders-a-1"],
        ...["pods orders-b-1-0", "persistentvolumeclaims orders-b-1"],
    ]);
    expect(annotations()).toEqual({
        "cluster-id": "x",
        members: THREE,
        planned: THREE,
        retired: "orders-a-1,orders-b-1",
    });
});

test("while members leave, the job waits for a lost member that stays before it deletes a claim", async () => {
    const members = `${THREE},orders-a-1`;
    await run(
        "membership.sh",
        { "cluster-id": "x", members },
        { IN_SET: members, STAYERS: "orders-a-0,orders-c-0", TIMEOUT: "60", DELETE_CLAIMS: "true" },
    );
    expect(verbs()).toEqual([
        ...["members", SETTLE, "retire orders-a-1"],
        ...["members", "join orders-b-0", "members", "join orders-b-0"],
    ]);
});

describe("a member that is planned again while it leaves", () => {
    const leaving = { "cluster-id": "x", members: "orders-a-0,orders-b-0", leaving: "orders-c-0" };
    const settled = { "cluster-id": "x", members: THREE, planned: THREE };
    test("stays if it is in the set", async () => {
        await run("membership.sh", leaving, { TIMEOUT: "60" });
        expect([annotations(), verbs()]).toEqual([settled, ["members", SETTLE]]);
        expect(readFileSync(deleted, "utf8")).toBe("");
    });
    test.each([
        ["is out of the set", leaving],
        [
            "was retired by an older release",
            { "cluster-id": "x", members: "orders-a-0,orders-b-0", retired: "orders-c-0" },
        ],
        ["was retired with the data of another cluster", { ...leaving, found: "orders-c-0=y" }],
    ])("starts with an empty disk if it %s", async (_, known) => {
        const env = { IN_SET: "orders-a-0,orders-b-0", TIMEOUT: "60" };
        const { all } = await run("membership.sh", known, env);
        expect(all).toContain("orders-c-0 was retired: it comes back with an empty disk");
        expect(readFileSync(deleted, "utf8")).toBe("pods orders-c-0-0\n");
        expect([annotations(), verbs()]).toEqual([settled, ["members", "join orders-c-0", SETTLE]]);
    });
});

test("half of the members leave only if that is allowed, and the job refuses before any call", async () => {
    const known = { "cluster-id": "x", members: "orders-a-0,orders-b-0,orders-c-0,orders-a-1" };
    const { all, exitCode } = await run("membership.sh", known, {
        MEMBERS: "orders-a-0,orders-b-0",
    });
    expect(exitCode).toBe(1);
    expect(all).toContain(
        "REFUSED: 2 of the cluster's 4 members are not in the plan (orders-c-0 orders-a-1)",
    );
    expect(annotations()).toEqual(known);
    expect(verbs()).toEqual([""]);
});

test.each([
    ["", 110, 120],
    ["orders-b-0", 20, 30],
])(
    "with '%s' allowed to be away, the check before a restart has between %i and %i s",
    async (allowed, least, most) => {
        const known = { "cluster-id": "x", members: "orders-a-0" };
        await run("upgrade-check.sh", known, {
            SERIES: "8.0",
            SOURCES: "8.0",
            MAY_BE_AWAY: allowed,
            TIMEOUT: "300",
        });
        const [verb, seconds] = verbs();
        expect(verb).toBe("upgradable");
        expect(Number(seconds)).toBeGreaterThanOrEqual(least);
        expect(Number(seconds)).toBeLessThanOrEqual(most);
    },
);

/** Gives the disk the data of cluster x. */
function fillDisk(): void {
    mkdirSync(path.join(disk, "db"), { recursive: true });
    writeFileSync(path.join(disk, "db/WiredTiger"), "");
    writeFileSync(path.join(disk, "quorum-cluster"), "x");
}

test("mongod gets key and certificate in one file, which only its user may read", async () => {
    program("mongod", "#!/bin/sh\nexit 0");
    fillDisk();
    const files = ["keyfile", "member.pem", "ca.crt"].map((name) =>
        path.join(work, "run/quorum", name),
    );
    // A restarted container reads the files that are mounted then.
    for (const key of ["old", "new"]) {
        writeFileSync(path.join(work, "quorum/certificates/node.key"), `${key}\n`);
        await run(
            "serve.sh",
            { "cluster-id": "x" },
            { QUORUM_CLUSTER: "orders", QUORUM_MEMBER: "orders-a-0" },
        );
        expect(files.map((file) => readFileSync(file, "utf8"))).toEqual([
            "keyfile\n",
            `${key}\nnode.crt\n`,
            "ca.crt\n",
        ]);
    }
    expect(files.slice(0, 2).map((file) => statSync(file).mode & 0o777)).toEqual([0o400, 0o400]);
});

describe("the member that forms the set", () => {
    const unfinished = path.join(disk, "quorum-forming");
    const data = path.join(disk, "db/WiredTiger");
    const start = async (known: Record<string, string>) => {
        // The job adds the member when the record has the set's id.
        program(
            "mongod",
            `#!/bin/bash
            [[ ! -e ${data} ]] || echo with data >>"${asked}"
            until grep -q '"cluster-id":"x"' "${record}"; do sleep 0.1; done
            [[ ! -e ${unfinished} ]] || echo unfinished >>"${asked}"
            sleep 1
            echo '{"cluster-id":"x","members":"orders-a-0"}' >"${record}"
            for _ in {1..100}; do [[ -e ${unfinished} ]] || exit 0; sleep 0.1; done`,
        );
        const env = { QUORUM_CLUSTER: "orders", QUORUM_MEMBER: "orders-a-0", RUNS: "x" };
        await run("serve.sh", { forming: "orders-a-0", ...known }, env);
        expect(existsSync(unfinished)).toBe(false);
        return verbs().filter((verb) => verb !== "form");
    };
    test("writes the set's id into the record, and has formed the set when the job has added the member", async () => {
        expect(await start({})).toEqual(["unfinished"]);
        expect(readFileSync(path.join(disk, "quorum-cluster"), "utf8")).toBe("x");
    });
    test("goes on with its data if it restarts before that", async () => {
        mkdirSync(path.dirname(data));
        for (const file of [data, unfinished]) writeFileSync(file, "");
        writeFileSync(path.join(disk, "quorum-cluster"), "x");
        expect(await start({ "cluster-id": "x" })).toEqual(["with data", "unfinished"]);
    });
    test("starts from nothing if it was stopped before the set had an id", async () => {
        mkdirSync(path.dirname(data));
        for (const file of [data, unfinished]) writeFileSync(file, "");
        expect(await start({})).toEqual(["unfinished"]);
    });
});

test.each(["orders-c-0=7", "orders-c-0"])(
    "a returning member removes its old data, once for each return: %s",
    async (returning) => {
        program("mongod", "#!/bin/sh\nexit 0");
        const known = { "cluster-id": "x", members: "orders-a-0,orders-b-0", returning };
        const env = { QUORUM_CLUSTER: "orders", QUORUM_MEMBER: "orders-c-0" };
        const data = path.join(disk, "db/WiredTiger");
        fillDisk();
        await run("serve.sh", known, env);
        expect([existsSync(data), verbs()]).toEqual([false, ["abstain"]]);
        fillDisk();
        await run("serve.sh", known, env);
        expect([existsSync(data), verbs()]).toEqual([true, ["abstain"]]);
    },
);

describe("a member with an empty disk", () => {
    const formed = { "cluster-id": "x", members: "orders-a-0,orders-b-0,orders-c-0" };
    const start = (env: Record<string, string>) => {
        // The program runs until the start script has finished its work beside it.
        program(
            "mongod",
            `#!/bin/bash
            echo started >>"${asked}"
            for _ in {1..100}; do [[ -e ${disk}/quorum-vote ]] || exit 0; sleep 0.1; done`,
        );
        writeFileSync(path.join(scripts, "health.sh"), "echo SECONDARY");
        return run("serve.sh", formed, {
            QUORUM_CLUSTER: "orders",
            QUORUM_MEMBER: "orders-c-0",
            ...env,
        });
    };
    test("starts only after it gave up its vote, and gets it back when it has copied the data", async () => {
        const { all } = await start({ REFUSALS: "2", HAD: '{"votes":1,"priority":1}' });
        expect(verbs()).toEqual(["abstain", "abstain", "abstain", "started", "vote"]);
        expect(all.match(/waits until it has no vote: the others have no primary$/gm)).toHaveLength(
            1,
        );
        expect(existsSync(path.join(disk, "quorum-vote"))).toBe(false);
    });
    test("that had no vote starts, and gets none", async () => {
        await start({});
        expect(verbs()).toEqual(["abstain", "started"]);
    });
    test("or with an emptied data directory gives up its vote, although the cluster's id is still on the disk", async () => {
        writeFileSync(path.join(disk, "quorum-cluster"), "x");
        await start({ HAD: '{"votes":1,"priority":1}' });
        expect(verbs()).toEqual(["abstain", "started", "vote"]);
    });
    test("but one with the cluster's data starts at once, and must find itself in the set", async () => {
        const looking = path.join(work, "run/quorum/looking");
        await start({});
        expect(existsSync(looking)).toBe(false);
        writeFileSync(asked, "");
        mkdirSync(path.join(disk, "db"), { recursive: true });
        writeFileSync(path.join(disk, "db/WiredTiger"), "");
        await start({});
        expect(verbs()).toEqual(["started"]);
        expect(existsSync(looking)).toBe(true);
    });
});

describe("a machine", () => {
    const start = async (flags: string, machine = "x86_64") => {
        const file = path.join(scripts, "serve.sh");
        const cpuinfo = path.join(work, "cpuinfo");
        writeFileSync(cpuinfo, `flags : fpu ${flags} sse\n`);
        writeFileSync(file, readFileSync(file, "utf8").replaceAll("/proc/cpuinfo", cpuinfo));
        fillDisk();
        program("uname", `#!/bin/sh\necho ${machine}`);
        program("mongod", `#!/bin/sh\necho "$PLACED" >>"${asked}"`);
        const env = { QUORUM_CLUSTER: "orders", QUORUM_MEMBER: "orders-a-0" };
        return (await run("serve.sh", { "cluster-id": "x" }, env)).all;
    };
    test("without AVX is reported before mongod dies on it", async () => {
        expect(await start("avx512f")).toContain("the processor of this machine has no AVX");
        expect(await start("avx")).not.toContain("AVX");
    });
    test("older than ARMv8.2 is reported too", async () => {
        const named = "the processor of this machine is older than ARMv8.2-A";
        expect(await start("asimd crc32", "aarch64")).toContain(named);
        expect(await start("asimd asimddp", "aarch64")).not.toContain(named);
    });
    test("with several memory nodes lets mongod use all of them, if the container may do that", async () => {
        program("numactl", '#!/bin/sh\nshift\nPLACED=interleaved exec "$@"');
        await start("avx");
        program("numactl", "#!/bin/sh\nexit 1");
        await start("avx");
        expect(readFileSync(asked, "utf8")).toBe("interleaved\n\n");
    });
});

test.each([
    [2048, 990],
    [10240, 1024],
    [102400, 10240],
    [2_000_000, 51200],
])("a disk of %i MiB has an oplog of %i MiB", async (disk, oplog) => {
    const serve = readFileSync(path.join(scripts, "serve.sh"), "utf8");
    const [text] = /^oplog_megabytes\(\) \{.*?^\}/ms.exec(serve)!;
    program("df", `#!/bin/sh\nprintf '1M-blocks\\n%s\\n' ${disk}`);
    const { stdout } = await execa("bash", ["-euc", `DISK=/data\n${text}\noplog_megabytes`], {
        env: { PATH: `${tools}:${process.env["PATH"]!}` },
    });
    expect(stdout).toBe(`${oplog}`);
    expect(serve).toMatch(/^exec .* mongod .* --oplogSize "\$\(oplog_megabytes\)"$/m);
});
