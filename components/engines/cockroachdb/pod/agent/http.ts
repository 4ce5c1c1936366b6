// What the members say at their HTTP port: health and metrics. These questions need no login, and start no process.

import type { IncomingMessage } from "node:http";
import { Agent, get } from "node:https";
import { createInterface } from "node:readline";
import { readText } from "../../../../pod/shared-files";
import { HTTP_PORT, PRIVATE_CERTIFICATES } from "../plans";
import { versionOf } from "../releases";

const REQUEST_SECONDS = 2;

interface Answer {
    readonly status: number;
    readonly text: string;
}

/** Sends a request, and keeps the lines of the answer that match: the metrics are thousands of lines. Rejects without an answer. */
export type Get = (host: string, path: string, lines: RegExp) => Promise<Answer>;

/** Trusts the CA that the member's own server trusts: the copy from its start. The mounted file may have been replaced since. */
export function overHttps(authority = `${PRIVATE_CERTIFICATES}/ca.crt`, port = HTTP_PORT): Get {
    const agent = new Agent({ keepAlive: true });
    return (host, path, lines) =>
        new Promise((resolve, reject) => {
            const signal = AbortSignal.timeout(REQUEST_SECONDS * 1000);
            const read = (response: IncomingMessage) => {
                const kept: string[] = [];
                createInterface(response)
                    .on("line", (line) => lines.test(line) && kept.push(line))
                    .on("error", reject)
                    .on("close", () =>
                        resolve({ status: response.statusCode!, text: kept.join("\n") }),
                    );
            };
            const ca = readText(authority);
            get({ host, port, path, agent, signal, ca }, read).on("error", reject);
        });
}

/** Why a node does not serve clients, in its own words; `undefined` if it does. */
export async function whyNotServing(get: Get, host: string): Promise<string | undefined> {
    const { status, text } = await get(host, "/health?ready=1", /"error"/);
    if (status === 200) return undefined;
    return /"error": ?"([^"]+)"/.exec(text)?.[1] ?? `HTTP ${status}`;
}

/** Each node counts only some of the ranges, every ten seconds (replica_metrics.go). */
export interface Metrics {
    /** The number of ranges that lack a replica. */
    readonly underReplicated: number;
    /** The number of ranges that lack their majority. */
    readonly unavailable: number;
    readonly version: string | undefined;
}

/** Rejects if the node has not counted any ranges. */
export async function metricsOf(get: Get, host: string): Promise<Metrics> {
    const wanted = /^(ranges_underreplicated|ranges_unavailable|build_timestamp)\b/;
    const lines = (await get(host, "/_status/vars", wanted)).text.split("\n");
    const sumOf = (name: string) => {
        const stores = lines.filter((line) => line.startsWith(name));
        if (stores.length === 0) throw new Error(`${host} has no metric ${name}`);
        return stores.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
    };
    const tag = /^build_timestamp.*\btag="([^"]+)"/m.exec(lines.join("\n"))?.[1];
    return {
        underReplicated: sumOf("ranges_underreplicated"),
        unavailable: sumOf("ranges_unavailable"),
        version: tag && versionOf(tag),
    };
}

/** Whether no range lacks a replica. Hosts that do not answer are left out, because the others count their replicas as missing. */
export async function areReplicated(get: Get, hosts: readonly string[]): Promise<boolean> {
    const answers = await Promise.all(hosts.map((host) => metricsOf(get, host).catch(() => [])));
    const counts = answers.flat().map((each) => each.underReplicated + each.unavailable);
    return counts.length > 0 && counts.every((count) => count === 0);
}

/** Twice the greatest age of a count. Until this time after a restart, counts may be from before it. */
export const COUNT_SECONDS = 20;
