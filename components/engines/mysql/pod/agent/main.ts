// The agent beside each MySQL server: it makes the server do what the cluster record says, and answers the kubelet's probes. decide/ has
// its decisions as pure functions; the files here look and act. ../agent-program.ts bundles all of them into agent.js.
//
//   node agent.js              the agent
//   node agent.js copy-anew    requests a new copy of this member's data; its server need not be running
//   node agent.js keep-data    takes that request back

import { setTimeout as sleep } from "node:timers/promises";
import { appliedByOthers, boundBinaryLogs, certificateLoader, mirrorAddress } from "./chores";
import { HeldConnection, type Sql, withOther, withOwn } from "./connection";
import { CHECK_SECONDS } from "./decide/health";
import { tendEvents } from "./events";
import { hasEnded, hasOldData, request, spaceOf, withdraw, wasStopped } from "./files";
import { RecordClient } from "./kubernetes";
import { log, messageOf, RoundLog } from "./log";
import { layOriginAuthority } from "./origin";
import { now, type Pod, podOf } from "./pod";
import { answerProbes, watchdog } from "./probes";
import { serverOf } from "./queries";
import { Rounds } from "./rounds";

/** The seconds between two rounds of chores. An event that was disabled after the last one may run again when the primary is lost. */
const CHORE_SECONDS = 10;
/** The time limit of a chore's statement, in seconds. All that touch the binary log wait while the disk is full. */
const STATEMENT_SECONDS = 5;
/** The seconds without an answer after which a stopping agent assumes that the server's container was killed. */
const SILENT_SECONDS = 60;

const COMMANDS = "the commands are copy-anew and keep-data";

/** Repeats work for ever, with a pause after each round. An error ends only its round. */
async function every(seconds: number, work: (say: RoundLog["say"]) => Promise<unknown>) {
    const rounds = new RoundLog();
    for (;;) {
        await work(rounds.say).catch((error: unknown) => rounds.say(messageOf(error)));
        rounds.endRound();
        await sleep(seconds * 1000);
    }
}

function startChores(pod: Pod, held: HeldConnection, rounds: Rounds): void {
    const loadCertificate = certificateLoader(pod);
    void every(CHORE_SECONDS, async (say) => {
        const { record } = rounds;
        if (!record?.cluster || now() - held.answeredAt > CHORE_SECONDS) return;
        await withOwn(pod, async (unlimited) => {
            const sql: Sql = (statement) => unlimited(statement, STATEMENT_SECONDS);
            const failed = (what: string) => (error: unknown) =>
                say(`could not ${what}: ${messageOf(error)}`);
            const others = () => appliedByOthers(pod, record);
            await loadCertificate(sql, say).catch(failed("load the certificate"));
            await layOriginAuthority(sql, pod).catch(failed("write the CA of the origin"));
            await boundBinaryLogs(sql, await spaceOf(pod), others, say).catch(
                failed("limit the binary logs"),
            );
            if (record.primary === pod.member && record.address !== "" && !record.switchover) {
                await tendEvents(sql, pod.member, say).catch(failed("enable events"));
            }
        });
    });
    const remote = RecordClient.remote(pod);
    if (remote) {
        const clients = [remote, RecordClient.local(pod)] as const;
        void every(pod.interval, (say) => mirrorAddress(pod, clients, say));
    }
}

async function run(pod: Pod): Promise<void> {
    const held = new HeldConnection(pod);
    const rounds = new Rounds(pod, held);
    // When the pod is told to stop, its server may go on for minutes until its turn (turns.sh). In that time it may have to lead, or be
    // restarted inside of its container. So the agent ends after the server's container.
    const stop = async () => {
        const since = now();
        rounds.isStopping = true;
        while (!hasEnded(pod) && now() - Math.max(since, held.answeredAt) < SILENT_SECONDS) {
            await sleep(100);
        }
        process.exit(0);
    };
    for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => void stop());
    // The first process of a container misses a signal that comes before its handler. The pod would then stay for its whole grace period.
    void every(CHECK_SECONDS, async () => wasStopped(pod) && stop());
    await answerProbes(pod, held, () => rounds.record).catch((error: unknown) => {
        throw new Error(`an agent seems to run in this pod (${messageOf(error)}); ${COMMANDS}`);
    });
    const check = watchdog(pod, held);
    // A server that shuts down does not answer either.
    void every(CHECK_SECONDS, async () => rounds.isStopping || check());
    startChores(pod, held, rounds);
    for (;;) await sleep((await rounds.next()) * 1000);
}

const restartOf = ({ member, namespace }: Pod): string =>
    `kubectl --namespace ${namespace} delete pod ${member}-0`;

async function copyAnew(pod: Pod): Promise<void> {
    const { member } = pod;
    const { primary, cluster } = await (RecordClient.remote(pod) ?? RecordClient.local(pod)).read();
    if (primary === member) {
        throw new Error(`${member} leads. Name another one with quorum:primary first.`);
    }
    const source = await withOther(pod, primary, (sql) => serverOf(sql, pod)).catch(
        () => undefined,
    );
    if (cluster === "" || source?.cluster !== cluster) {
        throw new Error(
            `the primary (${primary || "none"}) does not answer, or has no data: there is no server to copy from`,
        );
    }
    await request(pod, "copy-anew");
    console.log(
        `The data of ${member} will be deleted and replaced by a copy from ${primary}, if its pod restarts within 10 minutes: ` +
            `${restartOf(pod)}\nThe command keep-data takes this back.`,
    );
}

async function keepData(pod: Pod): Promise<void> {
    const { member } = pod;
    const wasPending = await withdraw(pod, "copy-anew");
    if (await hasOldData(pod)) {
        await request(pod, "keep-data");
        console.log(
            `${member} gets its previous data back when its pod restarts: ${restartOf(pod)}`,
        );
    } else if (wasPending) {
        console.log(`${member} keeps its data.`);
    } else {
        throw new Error(
            `${member} has no request for a new copy, and no previous data on its disk`,
        );
    }
}

async function main([command, ...more]: readonly string[]): Promise<void> {
    if (command === undefined) return run(podOf(process.env));
    if (command === "copy-anew" && more.length === 0) return copyAnew(podOf(process.env));
    if (command === "keep-data" && more.length === 0) return keepData(podOf(process.env));
    throw new Error(COMMANDS);
}

main(process.argv.slice(2)).then(
    () => process.exit(0),
    (error: unknown) => {
        log(`REFUSED: ${messageOf(error)}`);
        process.exit(1);
    },
);
