// The tests that all engines share for a server that answers its agent, while the application's writes fail or are unsafe. The agent's search
// names each cause, and a real client succeeds after the printed remedy. test/unit/pod/reports.test.ts shows how findings reach the status.
import { readFileSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import type { Obstacle } from "../../components/pod/agent/obstacles.js";
import { PATHS } from "../../components/pod/paths.js";
import type { Observation } from "../../components/pod/report.js";
import { countingHere, type EngineClient } from "../harness/pods/workload.js";
import type { LocalCluster } from "../harness/servers/pods.js";
import { soon } from "../harness/servers/waiting.js";
import { Scene } from "../unit/pod/scene.js";

export const PRIMARY: Observation = {
    role: "primary",
    acceptsWrites: true,
    counts: true,
    quorum: 2,
};
export const REPLICA: Observation = { ...PRIMARY, role: "replica", acceptsWrites: false };

type Search = () => Promise<readonly Omit<Obstacle, "key">[]>;
/** Runs a command line in the database's container of a member. */
type Shell = (line: string, member: string) => Promise<unknown>;

export interface Cause {
    readonly title: string;
    readonly cause: () => Promise<unknown>;
    /** `stops writes`: the status must deny them. `fails`: other clients can still write. `is silent`: only the safety of writes suffers. */
    readonly effect: "stops writes" | "fails" | "is silent";
    /** Parts of the problems and of their remedies. */
    readonly named: readonly string[];
    /** Ends a cause for which the agent can only say where to look. */
    readonly end?: () => Promise<unknown>;
    readonly searchIn?: (scene: Scene) => Search;
    readonly shell?: Shell;
}

export interface Agent {
    readonly cluster: LocalCluster;
    /** The application's client. */
    readonly client: EngineClient;
    readonly searchIn: (scene: Scene) => Search;
    readonly shell: Shell;
}

/** The pod of the cluster's primary, with its passwords and certificates. */
function sceneOf(cluster: LocalCluster): Scene {
    const { name, namespace, clusterDomain, database } = cluster.spec;
    const memberDomain = `${namespace}.svc.${clusterDomain}`;
    const scene = new Scene(
        { primary: cluster.facts.first.name, address: cluster.address },
        { cluster: { name, namespace, clusterDomain, database, memberDomain } },
    );
    for (const { key } of cluster.engine.credentials) {
        scene.mount("credentials", { [key]: cluster.password(key.replace("-password", "")) });
    }
    for (const file of ["ca.crt", "node.crt"]) {
        const text = readFileSync(`${cluster.certificates}/${file}`, "utf8");
        scene.mount("certificates", { [file]: text });
    }
    return scene;
}

export const allConnections = ({ client, cluster }: Agent): Cause => ({
    title: "all connections are in use",
    cause: async () => {
        // An earlier session may still be ending, so one refusal does not show that all connections are taken.
        for (let refusals = 0; refusals < 20;) {
            const session = await client.connect(cluster.address).catch(() => undefined);
            if (session) onTestFinished(() => session.close());
            else refusals++;
        }
    },
    effect: "fails",
    named: [
        "all of max_connections are in use",
        "User app has the most",
        "This ends idle sessions",
    ],
});

export function blockedWrites(agent: Agent, causes: readonly Cause[]): void {
    const write = () => countingHere(agent.client).write(agent.cluster.address, 1);
    describe.each(causes)("when $title", ({ cause, effect, named, end, ...own }) => {
        test("the agent names the cause, and its remedy works", async () => {
            const { searchIn, shell } = { ...agent, ...own };
            const scene = sceneOf(agent.cluster);
            const search = searchIn(scene);
            await soon(search).toEqual([]);
            await write();
            await cause();
            await (effect === "is silent" ? write() : expect(write()).rejects.toThrow());
            let found: Awaited<ReturnType<Search>> = [];
            const missing = async () => {
                const text = JSON.stringify((found = await search()));
                return named.filter((part) => !text.includes(part));
            };
            await expect.poll(missing, { timeout: 15_000, interval: 200 }).toEqual([]);
            const isDenied = found.some(({ denies }) => denies === "acceptsWrites");
            expect(isDenied).toBe(effect === "stops writes");
            for (const { remedy = "" } of found) {
                const [, member, line] =
                    / exec (\S+)-0 --container \w+ -- (.*)$/.exec(remedy) ?? [];
                if (line)
                    await shell(line.replace(scene.pod.paths.scripts, PATHS.scripts), member!);
            }
            await end?.();
            await expect.poll(search, { timeout: 15_000, interval: 200 }).toEqual([]);
            await write();
        });
    });
}
