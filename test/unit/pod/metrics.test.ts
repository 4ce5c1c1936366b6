// The metrics of agents and of the backup, with an imitated server and API server. test/pods/steps/metrics.ts reads them with Prometheus.
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { DiskGrowth } from "../../../components/pod/agent/growth.js";
import { collector, samplesOf } from "../../../components/pod/agent/metrics.js";
import { Observer } from "../../../components/pod/agent/observer.js";
import { Obstacles } from "../../../components/pod/agent/obstacles.js";
import { answerProbes } from "../../../components/pod/agent/probes.js";
import * as backup from "../../../components/pod/backup/metrics.js";
import { alarmsOf, type Status } from "../../../components/pod/backup/status.js";
import { SECOND } from "../../../components/pod/backup/time.js";
import { exposition } from "../../../components/pod/metrics.js";
import type { Observation } from "../../../components/pod/report.js";
import { A, B, C, ORDERS, Scene } from "./scene.js";

const REPLICA: Observation = {
    ...{ role: "replica", acceptsWrites: false, counts: true, quorum: 2 },
    ...{ lagSeconds: 3, version: "18.6" },
};

const linesOf = (text: string) => text.split("\n").filter((line) => /^\w/.test(line));

async function openAgent() {
    const scene = new Scene({ members: [A, B, C], leaving: [C] });
    const member = scene.member(A, {});
    const observe = vi.fn(() => Promise.resolve(REPLICA));
    const connections = vi.fn(() => Promise.resolve({ used: 7, limit: 97 }));
    const observer = new Observer(member, observe);
    const obstacles = new Obstacles(member, observer);
    const growth = new DiskGrowth(member);
    const metrics = collector(member, { observer, obstacles, growth }, { connections });
    const server = await answerProbes(member, observer, 0, metrics);
    onTestFinished(() => server.close().closeAllConnections());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/metrics`;
    const scrape = async () =>
        linesOf(await (await fetch(url)).text()).filter((line) => !line.includes("_disk_"));
    return { scene, member, observe, connections, scrape };
}

const MEMBERS = [A, B].map((name) => `quorum_cluster_member{name="${name}"} 1`);

test("an agent serves its member's state, and the members that stay", async () => {
    expect(await (await openAgent()).scrape()).toEqual([
        "quorum_member_up 1",
        "quorum_member_ready 1",
        "quorum_member_writable 0",
        'quorum_member_info{role="replica",version="18.6"} 1',
        'quorum_member_counts{process="member"} 1',
        'quorum_member_quorum{process="member"} 2',
        "quorum_member_lag_seconds 3",
        "quorum_member_problems 0",
        "quorum_member_connections 7",
        "quorum_member_connections_limit 97",
        ...MEMBERS,
    ]);
});

test("an agent answers while its server and the API server do not, and invents no lag", async () => {
    const { scene, observe, scrape } = await openAgent();
    await scrape();
    observe.mockRejectedValue(new Error("connection refused"));
    scene.api.isAway = true;
    await scene.clock.sleep(60);
    expect(await scrape()).toEqual([
        "quorum_member_up 0",
        "quorum_member_ready 0",
        "quorum_member_writable 0",
        'quorum_member_info{role="none",version=""} 1',
        'quorum_member_counts{process="member"} 0',
        "quorum_member_problems 0",
        ...MEMBERS,
    ]);
});

test("many scrapes ask the server once, and a question that hangs is not repeated", async () => {
    const { scene, connections, scrape } = await openAgent();
    connections.mockReturnValue(new Promise(() => undefined));
    await Promise.all(Array.from({ length: 20 }, scrape));
    await scene.clock.sleep(10);
    expect(await scrape()).toContain("quorum_member_ready 1");
    expect(connections).toHaveBeenCalledOnce();
});

test("a scrape reads the cluster record only if the agent has no recent one", async () => {
    const { scene, member, scrape } = await openAgent();
    await member.readRecord();
    await scene.clock.sleep(10);
    expect(await scrape()).toEqual(expect.arrayContaining(MEMBERS));
    expect(scene.api.requests).toHaveLength(1);
    await scene.clock.sleep(10);
    await scrape();
    expect(scene.api.requests).toHaveLength(2);
});

test("disk, claim and certificates are in bytes and seconds, and a wait that needs a person is a problem", () => {
    const samples = samplesOf(
        {
            at: "",
            waiting: { reason: "has other data", remedy: "Delete it" },
            disk: { free: 30, size: 100, isFull: false },
            growth: { limit: 400, requested: 125, capacity: 100, pendingSince: 50 },
            certificates: { member: "1970-01-02T00:00:00Z", authority: "1970-01-03T00:00:00Z" },
            problems: [],
        },
        "member",
    );
    expect(linesOf(exposition(samples)).slice(5)).toEqual([
        "quorum_member_problems 1",
        "quorum_member_disk_used_bytes 70",
        "quorum_member_disk_size_bytes 100",
        "quorum_member_claim_capacity_bytes 100",
        "quorum_member_claim_requested_bytes 125",
        "quorum_member_claim_limit_bytes 400",
        "quorum_member_claim_pending_timestamp_seconds 50",
        'quorum_certificate_expiry_timestamp_seconds{certificate="member"} 86400',
        'quorum_certificate_expiry_timestamp_seconds{certificate="authority"} 172800',
    ]);
});

test("a server's text cannot add a line", () => {
    expect(linesOf(exposition([["quorum_member_info", 1, { version: '"}\n\\x 1' }]]))).toEqual([
        String.raw`quorum_member_info{version="\"}\n\\x 1"} 1`,
    ]);
});

test("a base backup is overdue in the metrics from the second in which the status has an alarm", () => {
    const linesAt = (seconds: number) => {
        const now = seconds * SECOND;
        const status: Status = {
            receiver: {
                ...{ archive: "", at: now, began: 500 * SECOND, checked: { at: now, until: now } },
                ...{ ranges: [{ from: 1000 * SECOND, to: now }], isAnchored: true },
                ...{ bases: 1, lastBase: { time: 1000 * SECOND, bytes: 5 }, bytes: 9 },
            },
        };
        const periods = { base: 100, verification: 1000 };
        const circumstances = { cluster: ORDERS, periods, now };
        return linesOf(exposition(backup.samplesOf(status, circumstances, alarmsOf)));
    };
    expect(linesAt(1380)).toEqual([
        "quorum_backup_alarms 0",
        "quorum_backup_recovery_point_timestamp_seconds 1380",
        "quorum_backup_base_timestamp_seconds 1000",
        "quorum_backup_base_overdue_timestamp_seconds 1380",
        "quorum_backup_verification_overdue_timestamp_seconds 2680",
        "quorum_backup_verification_failed 0",
        "quorum_backup_size_bytes 9",
    ]);
    expect(linesAt(1381)[0]).toBe("quorum_backup_alarms 1");
});
