// The agent beside each MySQL server: it makes the server do what the cluster record says. decide/ has its decisions as pure functions; the
// files here look and act.

import { spaceOf } from "../../../../pod/agent/disk";
import { every } from "../../../../pod/agent/loops";
import type { AgentVerbs, Connections } from "../../../../pod/agent/verbs";
import { type Log, messageOf } from "../../../../pod/log";
import { type ClusterRecord, isFormed, without } from "../../../../pod/record";
import type { Problem } from "../../../../pod/report";
import { ROUND_SECONDS } from "../plans";
import { boundBinaryLogs, certificateLoader, mirrorAddress } from "./chores";
import { CHECK_SECONDS } from "./decide/health";
import { tendEvents } from "./events";
import { observe } from "./observe";
import { obstacles } from "./obstacles";
import { layOriginAuthority } from "./origin";
import type { OwnServer } from "./own-server";
import { inspect } from "./problems";
import { Rounds } from "./rounds";
import { prepare, start } from "./start";
import { abandonWork, standing, stop, takingPart } from "./stop";
import { watchdog } from "./watchdog";

/** The seconds between two rounds of chores. An event that was disabled after the last one may run again when the primary is lost. */
const CHORE_SECONDS = 10;
/** The seconds between two inspections that find nothing. After a finding, each round of chores ends with one. */
const INSPECTION_SECONDS = 30;
/** The time limit of a statement of both, in seconds. All that touch the binary log wait while the disk is full. */
const STATEMENT_SECONDS = 5;

const CONNECTIONS = `SELECT variable_value + 0 AS used, @@global.max_connections AS \`limit\`
    FROM performance_schema.global_status WHERE variable_name = 'Threads_connected'`;

export function agentVerbs(own: OwnServer): AgentVerbs {
    const { member, servers } = own;
    const { pod } = member;
    const rounds = new Rounds(own);
    const doChores = choresOf(own);
    let found: readonly Problem[] = [];
    let inspectedAt = -Infinity;
    const maintain = async (say: Log) => {
        const [{ record }, now] = [rounds, pod.clock.now()];
        if (!record || !isFormed(record) || now - own.answeredAt > CHORE_SECONDS) return;
        // The chores come first, because they put right some of what an inspection would report.
        await doChores(record, say);
        if (found.length === 0 && now - inspectedAt < INSPECTION_SECONDS) return;
        found = await own.session(STATEMENT_SECONDS, (sql) => inspect(sql, own, record));
        inspectedAt = now;
    };
    return {
        start: () => start(own),
        hooks: { prepare: () => prepare(own) },
        observe: () => observe(own, rounds.record, [...rounds.problems, ...found]),
        obstacles: (seen) => obstacles(own, seen),
        connections: async () => (await (await own.held())<Connections>(CONNECTIONS))[0]!,
        turns: {
            takingPart: (peers) => takingPart(own, peers),
            standing: (name) => standing(own, name),
            abandonWork: (seconds) => abandonWork(own, seconds),
        },
        hasStamps: true,
        stop: (why) => stop(own, why),
        run() {
            every(pod, ROUND_SECONDS, () => rounds.next());
            every(pod, CHECK_SECONDS, watchdog(own));
            every(pod, CHORE_SECONDS, maintain);
            if (pod.home !== pod.local)
                every(pod, ROUND_SECONDS, (say) => mirrorAddress(member, servers, say));
        },
    };
}

/** Returns one round of chores. One that fails does not keep the next from running. */
function choresOf(own: OwnServer): (record: ClusterRecord, say: Log) => Promise<void> {
    const { name, plan } = own.member;
    const loadCertificate = certificateLoader(own.member);
    return (record, say) =>
        own.session(STATEMENT_SECONDS, async (sql) => {
            const failed = (what: string) => (error: unknown) =>
                say(`could not ${what}: ${messageOf(error)}`);
            const applied = async () => {
                const others = without(record.members, name);
                const states = await own.servers.statesOf(others);
                return others.map((other) => states.get(other)?.executed);
            };
            await loadCertificate(sql, say).catch(failed("load the certificate"));
            await layOriginAuthority(sql, plan.own.run).catch(failed("write the CA of the origin"));
            await boundBinaryLogs(sql, await spaceOf(plan.disk), applied, say).catch(
                failed("limit the binary logs"),
            );
            if (record.primary === name && record.address !== "" && !record.switchover) {
                await tendEvents(sql, name, say).catch(failed("enable events"));
            }
        });
}
