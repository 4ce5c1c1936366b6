// YugabyteDB's definition: memory limits, refused settings, and the commands of its members. test/program has the manifests.
import { execa } from "execa";
import { X509Certificate } from "node:crypto";
import { describe, expect, test } from "vitest";
import {
    masterMemory,
    memoryLimit,
    yugabytedb,
} from "../../../../components/engines/yugabytedb/yugabytedb.js";
import { certificateFiles } from "../../../../components/engines/certificates.js";
import { memberContainers } from "../../../../components/engines/containers.js";
import { dumper } from "../../../../components/engines/yugabytedb/pod/backup/dumper.js";
import { canLoad } from "../../../../components/pod/backup/dumps/take.js";
import type { AgentPart } from "../../../../components/engines/yugabytedb/pod/plans.js";
import { uriOf } from "../../../../components/objects/binding.js";
import { membershipHash } from "../../../../components/objects/membership.js";
import { commandLine } from "../../../../sandbox/simulators/shared/index.js";
import {
    localEndpointMismatch,
    needsCertificate,
    TSERVER_FLAGS,
} from "../../../../sandbox/simulators/yugabytedb/process.js";
import { given } from "../../given.js";

const { spec, facts } = given(yugabytedb);
const MIB = 2 ** 20;

const known = facts(spec());
const agentOf = (role: string, of = known) =>
    yugabytedb.member(of, of.ofRole(role)[0]!).agent as AgentPart;
const flagsOf = (role: string, of = known) => agentOf(role, of).flags;

describe("memory follows the limit", () => {
    test("a tserver leaves room for PostgreSQL's backends, less of it on large members", () => {
        expect(memoryLimit("member", "4Gi") / MIB).toBeCloseTo(2304, 0);
        expect(memoryLimit("member", "8Gi") / MIB).toBeCloseTo(4626, 0);
        expect(memoryLimit("member", "16Gi") / MIB).toBeCloseTo(10377, 0);
        expect(memoryLimit("member", "64Gi") / MIB).toBeCloseTo(43691, 0);
    });
    test("a master has half of a tserver's memory, and uses 85 % of it", () => {
        expect(masterMemory("4Gi")).toBe("2048Mi");
        expect(memoryLimit("master", "2048Mi") / MIB).toBeCloseTo(1741, 0);
    });
    test("both limits are in the flags of their own container", () => {
        const sized = facts(spec({ resources: { memory: "4Gi" } }));
        const of = (role: string) =>
            memberContainers(yugabytedb, sized, sized.ofRole(role)[0]!)[0]!;
        expect(of("master").resources).toEqual({ cpu: "250m", memory: "2048Mi" });
        expect(flagsOf("master", sized)).toContain("--memory_limit_hard_bytes=1825361100");
        expect(of("member").resources).toEqual({ cpu: "250m", memory: "4Gi" });
        expect(flagsOf("member", sized)).toContain("--memory_limit_hard_bytes=2415919104");
    });
});

describe("members", () => {
    test("every cluster has three masters, and they come first", () => {
        for (const replicas of [3, 4, 7]) {
            const known = facts(spec({ replicas }));
            expect(known.ofRole("master").map(({ name }) => name)).toEqual([
                "orders-master-a-0",
                "orders-master-b-0",
                "orders-master-c-0",
            ]);
            expect(known.ofRole("member")).toHaveLength(replicas);
            expect(known.first.name).toBe("orders-master-a-0");
        }
    });
    test("scaling changes no pod template", () => {
        const [few, many] = [facts(spec({ replicas: 3 })), facts(spec({ replicas: 6 }))];
        for (const member of few.members) {
            expect(yugabytedb.member(many, member)).toEqual(yugabytedb.member(few, member));
        }
    });
    test("finalizing and adopting change no pod template", () => {
        const [before, after] = [
            facts(spec()),
            facts(spec({ finalizeUpgrade: "2026.1.0.1", adopt: true })),
        ];
        expect(yugabytedb.member(after, after.first)).toEqual(
            yugabytedb.member(before, before.first),
        );
        const plan = (of: typeof before) => membershipHash({ engine: yugabytedb, facts: of });
        expect(plan(after)).not.toBe(plan(before));
    });
    test("the CA's key is mounted in no pod", () =>
        expect(certificateFiles(yugabytedb)).not.toContain("ca.key"));
    test("a server has no token, and only its readiness depends on the agent", () => {
        const servers = ["master", "member"].map(
            (role) => memberContainers(yugabytedb, known, known.ofRole(role)[0]!)[0]!,
        );
        expect(
            servers.map(({ api, startup, liveness }) => [api, startup?.tcp, liveness?.http?.port]),
        ).toEqual([
            [undefined, 7100, 7000],
            [undefined, 9100, 9000],
        ]);
    });
    test("each copy has a zone of its own only with three zones", () => {
        expect(agentOf("member").hasZonePerCopy).toBe(true);
        expect(agentOf("member", facts(spec({ zones: ["a"] }))).hasZonePerCopy).toBe(false);
    });
});

describe("YugabyteDB refuses", () => {
    const refused = (changes: object) => {
        try {
            spec(changes);
            return "";
        } catch (error) {
            return (error as Error).message;
        }
    };
    test("fewer tservers than copies", () =>
        expect(refused({ replicas: 2 })).toContain(
            "quorum:replicas = 2: YugabyteDB needs at least 3 members",
        ));
    test("more zones than copies", () =>
        expect(refused({ zones: ["a", "b", "c", "d"], replicas: 4 })).toContain(
            "name at most 3 zones",
        ));
    test("a primary", () =>
        expect(refused({ primary: "orders-a-0" })).toContain("YugabyteDB has no primary"));
    test("a release with PostgreSQL 11, and a preview", () => {
        expect(refused({ version: "2024.2.1.0-b1" })).toContain("a stable release from 2025.1 on");
        expect(refused({ version: "2.27.0.0" })).toContain("a stable release from 2025.1 on");
    });
    test("too little memory", () =>
        expect(refused({ resources: { memory: "512Mi" } })).toContain("must be at least 1Gi"));
    test("an older version after the upgrade is finalized", () => {
        expect(yugabytedb.upgradeRefusal("2026.1.0.1-b1", "2025.2.3.0-b149")).toContain(
            "only while the upgrade is not finalized",
        );
        expect(yugabytedb.upgradeRefusal("2025.2.3.0-b149", "2026.1.0.1-b1")).toBeUndefined();
        expect(yugabytedb.upgradeRefusal("2025.2.6.0-b1", "2026.1.1.2-b1")).toContain(
            "only to a later release",
        );
        expect(yugabytedb.upgradeRefusal("2025.2.6.0-b1", "2026.1.3.3-b3")).toBeUndefined();
        expect(yugabytedb.upgradeRefusal("2026.1.0.1-b1", "2026.1.0.1-b2")).toBeUndefined();
    });
});

test("an upgrade within a series is finalized too, so finalizeUpgrade names the whole release", () => {
    const version = "2026.1.1.1-b2";
    expect(yugabytedb.choices.finalizeUpgrade!.series(version)).toBe("2026.1.1.1");
    const finalised = spec({ version, finalizeUpgrade: "2026.1.1.1" });
    expect(finalised.finalizeUpgrade).toBe("2026.1.1.1");
    expect(yugabytedb.upgradeCheck(facts(finalised)).own).toMatchObject({ release: "2026.1.1.1" });
});

/** A certificate like the members': for names, and for no pod's IP. */
const certificate = async () => {
    const { stdout } = await execa("openssl", [
        ...["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "/dev/null"],
        ...["-subj", "/CN=orders", "-addext"],
        "subjectAltName=DNS:*.orders.svc.cluster.local,DNS:localhost,IP:127.0.0.1",
    ]);
    return stdout;
};

test("clients that verify names find the name that they use in the members' certificate", async () => {
    const shown = new X509Certificate(await certificate());
    const urls = [
        uriOf(yugabytedb, known, { username: "app", password: "x", database: "app" }),
        yugabytedb.kine!.endpoint(known, "x"),
    ];
    for (const url of urls.map((text) => new URL(text))) {
        expect(url.searchParams.get("sslmode")).toBe("verify-full");
        expect(shown.checkHost(url.hostname)).toBeDefined();
    }
    for (const member of known.members) {
        expect(shown.checkHost(known.address(member))).toBeDefined();
    }
});

test("the default password of a new universe is useless without a certificate", () => {
    const { flags } = commandLine(flagsOf("member"), TSERVER_FLAGS);
    expect(needsCertificate(flags, "yugabyte")).toBe(true);
    expect(needsCertificate(flags, "app")).toBe(false);
    expect(needsCertificate(flags, "kine")).toBe(false);
});

test("nothing is sent to the vendor, and unused protocols are off", () => {
    for (const role of ["master", "member"]) {
        expect(flagsOf(role)).toContain("--callhome_enabled=false");
    }
    for (const protocol of ["cql", "redis"]) {
        expect(flagsOf("member")).toContain(`--start_${protocol}_proxy=false`);
    }
});

describe("PostgreSQL's backends reach their own tserver", () => {
    test("by its name, because no certificate has a pod's IP", () => {
        for (const role of ["master", "member"]) {
            expect(flagsOf(role)).toContain("--use_node_hostname_for_local_tserver=true");
        }
    });
    test("and the simulator refuses SQL otherwise, as the server does", async () => {
        const pem = await certificate();
        const { flags } = commandLine(flagsOf("member"), TSERVER_FLAGS);
        expect(localEndpointMismatch(flags, pem, "10.0.0.8")).toBeUndefined();
        const without = { ...flags, use_node_hostname_for_local_tserver: undefined };
        expect(localEndpointMismatch(without, pem, "10.0.0.8")).toBe(
            "Handshake failed: Network error (yb/rpc/secure_stream.cc:1108): Endpoint does not match, address: 10.0.0.8, hostname: 10.0.0.8",
        );
        expect(localEndpointMismatch(without, pem, "127.0.0.1")).toBeUndefined();
    });
});

test("a dump is loaded only by its own release, and by later ones of its series", () => {
    const releases = ["2026.1.1.2-b9", "2026.1.2.0-b1", "2026.1.3.3-b3", "2026.2.0.0-b1"];
    expect(releases.filter((own) => canLoad(dumper, "2026.1.2.0-b5", own))).toEqual(
        releases.slice(1, 3),
    );
});
