// How the output of YugabyteDB's tools and consoles is read, on transcripts.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { NETWORK } from "../../../../components/engines/yugabytedb/pod/network.js";
import { universeOf } from "../../../../components/engines/yugabytedb/pod/universe.js";
import { A } from "../../pod/scene.js";
import {
    ALL_TSERVERS,
    type Answers,
    CLUSTER_ID,
    failingAdmin,
    failure,
    Imitation,
    MASTERS,
    printed,
    RECORD,
    TSERVERS,
} from "./imitation.js";

function universe(answers: Answers) {
    const { scene, network } = new Imitation(RECORD, answers);
    return universeOf(scene.job({ timeout: 5, own: { masters: MASTERS } }), network);
}

const tablets = (list: string | Error) =>
    universe({ list_tablets_for_tablet_server: list }).tabletsOn({
        member: A,
        uuid: "1",
        isAlive: true,
    });

describe("an answer that failed, or is empty, is no answer", () => {
    const empty = { list_all_masters: "", list_all_tablet_servers: "", get_universe_config: "" };
    test.each([
        ["masters without a leader", failingAdmin("yb-admin--no-leader")],
        ["masters with other certificates", failingAdmin("yb-admin--without-certificates")],
        ["a client that succeeds and prints nothing", empty],
    ])("from %s", async (_, answers) => {
        const asked = universe(answers);
        const questions = [
            asked.list("master"),
            asked.list("tserver"),
            asked.find(A),
            asked.away([A]),
            asked.configuration(),
        ];
        const outcomes = await Promise.allSettled(questions);
        expect(outcomes.filter(({ status }) => status !== "rejected")).toEqual([]);
    });
    test("about the copies of tablets", async () => {
        const noLeader = universe({ "is-leader": new Error("status 503") });
        await expect(noLeader.isReplicated()).rejects.toThrow("the masters have no leader");
        const error = universe({ "health-check": printed("http-health-check--error") });
        await expect(error.isReplicated()).rejects.toThrow("Unable to get cluster config");
    });
    test("about the tablets of a tserver", async () => {
        await expect(
            tablets(failure("list-tablets-for-tablet-server--unknown-uuid")),
        ).rejects.toThrow("Not found");
        await expect(tablets("")).rejects.toThrow("has printed no table");
    });
    test("from a real HTTP server with another status, or one that hangs", async () => {
        const server = createServer(({ url }, response) => {
            if (url !== "/hangs") response.writeHead(url === "/" ? 200 : 503).end("text");
        }).listen(0, "127.0.0.1");
        onTestFinished(() => server.close().closeAllConnections());
        await once(server, "listening");
        const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
        expect(await NETWORK.page(url, 5)).toBe("text");
        await expect(NETWORK.page(`${url}/follower`, 5)).rejects.toThrow("status 503");
        await expect(NETWORK.page(`${url}/hangs`, 0.02)).rejects.toThrow("aborted");
    });
});

test("tablets that start or have failed count, and those that wait for their deletion do not", async () => {
    const some = printed("list-tablets-for-tablet-server--some");
    expect(await tablets(some)).toBe(4);
    expect(await tablets(printed("list-tablets-for-tablet-server--none"))).toBe(0);
    expect(await tablets(some.replace(/(RUNNING|BOOTSTRAPPING|FAILED) /g, "SHUTDOWN "))).toBe(0);
});

const OTHER_ID = "e3dcb2a9-c1e7-4c58-937d-73f9583b5132";
test.each([
    ["plain", CLUSTER_ID, []],
    ["blacklist-one", OTHER_ID, ["yb-tserver-5.yb-tservers.yb-operator.svc.cluster.local"]],
    ["blacklist-two", OTHER_ID, ["yb-tserver-5.yb-tservers", "yb-tserver-4.yb-tservers"]],
])("the universe's configuration, %s", async (name, clusterId, blacklist) => {
    const get_universe_config = printed(`get-universe-config--${name}`);
    expect(await universe({ get_universe_config }).configuration()).toEqual({
        clusterId,
        blacklist,
    });
});

test.each([
    ["all-alive", ["yb1", "yb2", "yb3"]],
    ["no-broadcast", ["127.0.0.1", "127.0.0.2", "127.0.0.3"]],
    ["kubernetes", [0, 1, 2].map((n) => `yb-master-${n}.yb-masters.yugabytedb.svc.cluster.local`)],
])("the masters, %s", async (name, hosts) => {
    const list_all_masters = printed(`list-all-masters--${name}`, hosts, MASTERS);
    expect((await universe({ list_all_masters }).alive("master")).sort()).toEqual(MASTERS);
});

test("lists contain this cluster's members only", async () => {
    const others = ["UNKNOWN", "10.0.0.9:9100", "orders-d-0.other.svc.cluster.local:9100"];
    const list_all_tablet_servers =
        ALL_TSERVERS + others.map((address) => `5d77aa ${address} 0.7s ALIVE\n`).join("");
    expect((await universe({ list_all_tablet_servers }).alive("tserver")).sort()).toEqual(TSERVERS);
});
