// What the tests of planned stops share: the pod of a member beside real servers, and a client that measures how long writes stop.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { SYSTEM_CLOCK } from "../../components/pod/wait.js";
import type { LocalCluster } from "../harness/servers/pods.js";
import type { RecordValues } from "../unit/pod/api.js";
import { Scene } from "../unit/pod/scene.js";

/** A pod of the cluster, with its passwords, its certificates and the real time. */
export function podIn(cluster: LocalCluster, record: RecordValues): Scene {
    const { name, namespace, clusterDomain, database } = cluster.spec;
    const memberDomain = `${namespace}.svc.${clusterDomain}`;
    const names = { name, namespace, clusterDomain, database, memberDomain };
    const scene = new Scene(record, { cluster: names, clock: SYSTEM_CLOCK });
    for (const { key } of cluster.engine.credentials) {
        scene.mount("credentials", { [key]: cluster.password(key.replace("-password", "")) });
    }
    for (const file of ["ca.crt", "node.crt", "node.key"]) {
        const text = readFileSync(`${cluster.certificates}/${file}`, "utf8");
        scene.mount("certificates", { [file]: text });
    }
    return scene;
}

/** Writes ten times a second during `work`, and once more after it. Resolves to the longest time without a write, in seconds. */
export async function longestGap(write: () => Promise<unknown>, work: () => Promise<unknown>) {
    let [last, longest, endedAt] = [SYSTEM_CLOCK.now(), 0, Infinity];
    const working = work().finally(() => (endedAt = SYSTEM_CLOCK.now()));
    working.catch(() => undefined);
    for (let began = last; began < endedAt || last < began;) {
        await setTimeout(100);
        began = SYSTEM_CLOCK.now();
        if (!(await write().then(Boolean, () => false))) continue;
        longest = Math.max(longest, SYSTEM_CLOCK.now() - last);
        last = SYSTEM_CLOCK.now();
    }
    await working;
    return longest;
}
