// The checks of `make verify` before it creates anything: the cluster, its room, leftovers of an earlier run, and the images.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { Kubectl } from "../../harness/pods/kubernetes.js";
import { ownCluster, readKeys, requireDefault, roomFor } from "../../verify/cluster.js";
import { byDigest, otherVersion } from "../../verify/images.js";
import { isLeftBehind } from "../../verify/removal.js";
import { realSubject } from "../../verify/subjects.js";
import type { Node } from "../../verify/survey.js";

let folder: string;
beforeEach(() => {
    folder = mkdtempSync(path.join(tmpdir(), "quorum-verify-"));
});
afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
});

describe("the nodes of a cluster", () => {
    const node = (name: string, zone?: string, more: Partial<Node["spec"]> = {}): Node => ({
        metadata: {
            name,
            ...(zone !== undefined && { labels: { "topology.kubernetes.io/zone": zone } }),
        },
        spec: more,
        status: { allocatable: { memory: "8137164Ki" } },
    });

    test("have room for as many members as the plan can place, zone by zone", () => {
        const two = ["a", "b", "c"].flatMap((zone) => [
            node(`${zone}1`, zone),
            node(`${zone}2`, zone),
        ]);
        expect(roomFor(two)).toEqual({ zones: ["a", "b", "c"], room: 6 });
        // The fourth member belongs to zone a.
        expect(roomFor(two.slice(1))).toEqual({ zones: ["a", "b", "c"], room: 3 });
        expect(roomFor([...two, node("d1", "d"), node("d2", "d"), node("d3", "d")])).toEqual({
            zones: ["a", "b", "d"],
            room: 6,
        });
        const one = [1, 2, 3, 4].map((number) => node(`minikube-m0${number}`, "only"));
        expect(roomFor(one)).toEqual({ zones: ["only"], room: 4 });
    });

    test("that accept no member do not count", () => {
        const others = [
            node("control-plane", "a", { taints: [{ effect: "NoSchedule" }] }),
            node("leaving", "b", { unschedulable: true }),
            node("busy", "c", { taints: [{ effect: "PreferNoSchedule" }] }),
        ];
        expect(() => roomFor(others)).toThrow(/1 of 3 nodes can run one/);
    });

    test("without zones are named, each with the command that sets one", () => {
        const bare = ["worker", "worker2", "worker3"].map((name) => node(name));
        expect(() => roomFor(bare)).toThrow(
            /kubectl label node worker2 topology.kubernetes.io\/zone=b\n/,
        );
    });
});

describe("the cluster that kubectl talks to", () => {
    const install = (name: string, text: string) => {
        writeFileSync(path.join(folder, name), `#!/bin/sh\n${text}\n`);
        chmodSync(path.join(folder, name), 0o755);
    };

    test("stays the same during a run, even if kubectl is configured for another one", async () => {
        vi.stubEnv("PATH", folder);
        vi.stubEnv("QUORUM_STATE", folder);
        const kubeconfig = (name: string) => {
            vi.stubEnv("KUBECONFIG", path.join(folder, name));
        };
        kubeconfig("kind.kubeconfig");
        install("pulumi", "exit 0");
        install(
            "kubectl",
            `case "$*" in
                "config current"*) echo kind-quorum ;;
                "get namespace"*) echo 1f2e ;;
                "config view --minify --flatten --raw"*) echo "from $KUBECONFIG" ;;
            esac`,
        );
        const { title, directory, start } = await ownCluster();
        expect(title).toBe("the Kubernetes cluster of context kind-quorum");
        expect(directory).toBe(path.join(folder, "clusters/verify-1f2e"));
        kubeconfig("production.kubeconfig");
        expect(await start("mysql", () => undefined)).toBe(`from ${folder}/kind.kubeconfig`);
    });

    test("needs a default storage class, unless CONFIG names one", () => {
        const annotations = { "storageclass.kubernetes.io/is-default-class": "true" };
        const fast = { metadata: { name: "fast" } };
        expect(() => requireDefault([fast])).toThrow(/className: ...}}' \(fast\)/);
        expect(() => requireDefault([])).toThrow("(none is there)");
        requireDefault([fast, { metadata: { name: "standard", annotations } }]);
    });

    test("is missing: the message has kubectl's error, or the command that installs a program", async () => {
        vi.stubEnv("PATH", folder);
        install("pulumi", "exit 0");
        await expect(ownCluster()).rejects.toThrow("kubectl is not on PATH");
        install(
            "kubectl",
            'test "$1" = help || { echo "current-context is not set" >&2; exit 1; }',
        );
        await expect(ownCluster()).rejects.toThrow(
            /Nothing was created.*current-context is not set/,
        );
        // The output of kubectl 1.34, which tries five times.
        install(
            "kubectl",
            `test "$1" = help || { printf '%s\\n' 'E1220 21:12:36.622726 26047 memcache.go:265] "Unhandled Error"' refused >&2; exit 1; }`,
        );
        await expect(ownCluster()).rejects.toThrow(
            "kubectl config current-context: refused\nKUBECONFIG=FILE names another cluster.",
        );
    });
});

describe("CONFIG", () => {
    test("has keys of the stack", () => {
        expect(readKeys("")).toEqual({});
        expect(readKeys("{storage: {className: fast}}")).toEqual({
            storage: { className: "fast" },
        });
    });
    test.each([
        ["{storage: [}", "at line 1, column 12"],
        ["fast", "this has no keys: fast"],
        ["[fast]", "this has no keys: [fast]"],
        ["{namespace: production, privileged: true}", "the run chooses namespace itself"],
        ["{platform: gke, name: orders}", "the run chooses name, platform itself"],
    ])("%s is refused with the reason", (text, reason) => {
        expect(() => readKeys(text)).toThrow(reason);
    });
});

describe("the namespace of an earlier run", () => {
    const cluster = (namespaces: string): Kubectl => {
        return (args) =>
            Promise.resolve(
                args.includes("namespaces") ? namespaces : JSON.stringify({ items: [] }),
            );
    };

    test("is recognised by its label; one that has only the name is not removed", async () => {
        expect(await isLeftBehind(cluster(""))).toBe(false);
        expect(await isLeftBehind(cluster("quorum-verify          quorum\n"))).toBe(true);
        await expect(isLeftBehind(cluster("quorum-verify   <none>\n"))).rejects.toThrow(
            "This command needs the namespace quorum-verify, but has not created the one that exists",
        );
    });
});

describe("images", () => {
    const DIGEST = `sha256:${"0123456789abcdef".repeat(4)}`;

    test.each([
        ["mysql:9.7.4", "docker.io/library/mysql", true],
        ["cockroachdb/cockroach:v26.2.2", "docker-pullable://cockroachdb/cockroach", true],
        ["registry.acme:5000/db/kwdb:3.2.2", "registry.acme:5000/db/kwdb", true],
        // An image that was loaded onto the nodes by hand is in no registry.
        ["mysql:9.7.4", "docker.io/library/import-2026-11-21", false],
        ["sql:9.7.4", "docker.io/library/mysql", false],
    ])("%s, pulled as %s, can be named by its digest: %s", (image, name, has) => {
        expect(byDigest(image, `${name}@${DIGEST}`)).toBe(has ? `${image}@${DIGEST}` : undefined);
    });

    test("of other versions come from the registry of the given one", () => {
        const own = "registry.acme:5000/db/cockroach:v26.2.2";
        expect(otherVersion("cockroachdb", own, "25.4.9")).toBe(
            "registry.acme:5000/db/cockroach:v25.4.9",
        );
        expect(otherVersion("cockroachdb", "db/cockroach:latest", "25.4.9")).toBe(
            "cockroachdb/cockroach:v25.4.9",
        );
    });

    test("determine the configured version", () => {
        expect(realSubject("mongodb", "acme/mongo:8.2.11-noble").config).toEqual({
            version: "8.2.11",
        });
        expect(realSubject("postgresql")).toMatchObject({
            title: "PostgreSQL",
            simulator: false,
            config: { version: "18" },
        });
    });
});
