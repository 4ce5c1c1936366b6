// The results of a run on a cluster that is not the sandbox's: the data that is read from the cluster, and the page.
import { describe, expect, test } from "vitest";
import type { Kubectl } from "../../harness/pods/kubernetes.js";
import { gather, type Evidence } from "../../verify/evidence.js";
import { pageOf, withoutSecrets, type Page } from "../../verify/page.js";
import { counts, listResult, type Report } from "../../verify/result.js";

/** vitest's report on a list in which the second promise was broken. */
const REPORT: Report = {
    success: false,
    testResults: [
        {
            message: "",
            assertionResults: [
                {
                    title: "forms",
                    status: "passed",
                    duration: 61_200,
                    failureMessages: [],
                    meta: {
                        writes: {
                            acknowledged: 104,
                            failed: 1,
                            lost: 0,
                            doubled: 0,
                            longestGap: 1240,
                        },
                    },
                },
                {
                    title: "scales",
                    status: "failed",
                    duration: 5_000,
                    failureMessages: ["Error: \u001b[31mREFUSED\u001b[39m: ```no```"],
                    meta: {},
                },
                {
                    title: "grows",
                    status: "skipped",
                    failureMessages: [],
                    meta: { reason: "5 members need a node each | here are 3" },
                },
                { title: "adopts", status: "pending", failureMessages: [], meta: {} },
            ],
        },
    ],
};

describe("the results", () => {
    const result = listResult({ title: "Promises" }, REPORT);

    test("are those of vitest, with the client's measurements", () => {
        expect(result.results.map(({ promise, outcome }) => [promise, outcome])).toEqual([
            ["forms", "kept"],
            ["scales", "broken"],
            ["grows", "skipped"],
            ["adopts", "not run"],
        ]);
        expect(counts(result.results)).toEqual({
            text: "1 passed, 1 failed, 2 skipped",
            hasFailed: true,
        });
    });

    test("of a list that was killed or could not be loaded count as failed", () => {
        const loaded: Report = {
            success: false,
            testResults: [{ message: "Error: no such module", assertionResults: [] }],
        };
        for (const report of [undefined, loaded]) {
            const { results } = listResult({ title: "Promises" }, report);
            expect(counts(results).text).toBe("0 passed, 1 failed");
        }
        expect(listResult({ title: "Promises" }, loaded).failures).toEqual([
            "Error: no such module",
        ]);
    });

    const evidence: Evidence = {
        kubernetes: "v1.34.10",
        nodes: [
            {
                name: "kind-worker",
                zone: "a",
                cpu: "8",
                memory: "16Gi",
                runs: ["v1.34.10", "Debian"],
            },
        ],
        storage: ["standard, rancher.io/local-path, WaitForFirstConsumer"],
        images: ["docker.io/cockroachdb/cockroach:v26.2.2 (sha256:1234)"],
        logs: [{ title: "Pod orders-a-0", text: "login as app with Geheim-0123 failed" }],
        secrets: ["Geheim-0123"],
    };
    const page: Page = {
        title: "CockroachDB on a Kubernetes cluster",
        command: "make verify ENGINE=cockroachdb",
        date: "2026-11-21",
        commit: "abc",
        facts: { Pulumi: "v3.259.0" },
        notes: ["Rows were written all the time."],
        lists: [{ result, evidence }],
    };

    test("are on a page with the cluster's data and the logs of failures, but without passwords", () => {
        const text = pageOf(page);
        for (const line of [
            "**1 passed, 1 failed, 2 skipped**",
            "| Kubernetes | v1.34.10 |",
            "| Storage class | standard, rancher.io/local-path, WaitForFirstConsumer |",
            "| kind-worker | a | 8 | 16Gi | v1.34.10, Debian |",
            "| forms | kept | 61 s | 104 writes acknowledged, 1 failed, 0 lost, 0 doubled, longest gap 1.2 s |",
            "| scales | **BROKEN** | 5 s |  |",
            "| grows | skipped: 5 members need a node each \\| here are 3 |  |  |",
            "| adopts | not run |  |  |",
            "````text\nError: REFUSED: ```no```\n````",
            "login as app with (hidden) failed",
        ]) {
            expect(text).toContain(`${line}\n`);
        }
        expect(text).not.toContain("Geheim");
    });

    test("of a list that ended without a report come with the logs, too", () => {
        const killed = listResult({ title: "Promises" }, undefined);
        expect(pageOf({ ...page, lists: [{ result: killed, evidence }] })).toContain(
            "## What failed: Promises\n\n### Pod orders-a-0\n",
        );
    });
});

test("text that looks like a secret is hidden, even if it is not a known secret", () => {
    const key = "-----BEGIN RSA PRIVATE KEY-----\nMIIE\n-----END RSA PRIVATE KEY-----";
    const base64 = Buffer.from("p+ssw/rd0123").toString("base64");
    expect(
        withoutSecrets(
            `postgres://app:hunter2@orders:5432/app ${key} eyJhbGciOiJSUzI1.eyJpc3MiOiJrdWJl.c2ln p%2Bssw%2Frd0123 ${base64} app`,
            ["p+ssw/rd0123", "app"],
        ),
    ).toBe("postgres://app:(hidden)@orders:5432/app (hidden) (hidden) (hidden) (hidden) app");
});

describe("a cluster", () => {
    const encoded = (text: string) => Buffer.from(text).toString("base64");
    const ANSWERS: Readonly<Record<string, unknown>> = {
        version: { serverVersion: { gitVersion: "v1.34.10" } },
        persistentvolumeclaims: { items: [{ spec: { storageClassName: "fast" } }] },
        storageclasses: {
            items: [
                {
                    metadata: { name: "fast" },
                    provisioner: "pd.csi",
                    volumeBindingMode: "Immediate",
                },
                { metadata: { name: "slow" }, provisioner: "pd.csi" },
            ],
        },
        pods: {
            items: [
                {
                    metadata: { name: "quorum-verify-a-0-0" },
                    status: {
                        containerStatuses: [
                            {
                                image: "mysql:9.7",
                                imageID: "docker.io/mysql@sha256:1",
                                restartCount: 1,
                            },
                        ],
                    },
                },
            ],
        },
        secrets: {
            items: [
                {
                    metadata: { name: "quorum-verify-credentials" },
                    data: { "app-password": encoded("Geheim-0123") },
                },
                {
                    metadata: { name: "quorum-verify-binding" },
                    data: { type: encoded("postgresql"), uri: encoded("postgresql://x") },
                },
            ],
        },
        nodes: { items: [] },
    };
    const kubectl: Kubectl = (args) => {
        if (args.includes("logs")) return Promise.resolve(args.join(" "));
        const answer = Object.entries(ANSWERS).find(([kind]) => args.includes(kind))?.[1];
        return args.includes("json") && answer !== undefined
            ? Promise.resolve(JSON.stringify(answer))
            : Promise.reject(new Error("no such thing"));
    };

    test("reports its data, and after a failure its logs, including those from before a restart", async () => {
        const found = await gather(kubectl, "quorum-verify", false);
        expect(found).toEqual({
            kubernetes: "v1.34.10",
            nodes: [],
            storage: ["fast, pd.csi, Immediate"],
            images: ["mysql:9.7 (sha256:1)"],
            secrets: ["Geheim-0123", "postgresql://x"],
            logs: [],
        });
        const { logs } = await gather(kubectl, "quorum-verify", true);
        expect(logs.map(({ title }) => title)).toEqual([
            "Pod quorum-verify-a-0-0",
            "Pod quorum-verify-a-0-0, before its restart",
        ]);
    });

    test("that does not answer is reported as such", async () => {
        const silent = () => Promise.reject(new Error("connection refused"));
        expect(await gather(silent, "quorum-verify", true)).toMatchObject({
            kubernetes: "did not answer",
            logs: [],
        });
    });
});
