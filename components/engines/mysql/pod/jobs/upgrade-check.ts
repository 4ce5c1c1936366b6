// The check before members are restarted. The next server must accept its settings and have all that the cluster uses. All members but
// the first to restart must have caught up. The check changes nothing.

import { awaitMembers } from "../../../../pod/jobs/upgrade-check";
import type { UpgradeCheckJob, UpgradeCheckVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { isFormed, union } from "../../../../pod/record";
import { CommandError } from "../../../../pod/runner";
import { AS_ROOT } from "../accounts";
import { errorNumber, quoteString } from "../sql";
import type { MysqlJobPlan } from "../plans";
import type { Servers } from "../servers";
import { persistedOf } from "../settings";
import { standingOf } from "../standing";
import { whyAway } from "../state";
import { removedInNextSeries } from "./next-series";

type Check = UpgradeCheckJob<MysqlJobPlan>;

const VALIDATE_SECONDS = 120;
const UNKNOWN_TIME_ZONE = 1298;

export const upgradeCheckVerbs = (job: Check, servers: Servers): UpgradeCheckVerbs => ({
    async checkImage() {
        const problems = await badSettings(job);
        if (problems.length === 0) return;
        refuse([...problems, ...(isFormed(job.record) ? await inCluster(job, servers) : [])]);
    },
    async checkCluster() {
        const { isGroup } = job.plan.own;
        await awaitMembers(
            job,
            async (member) => whyAway(await servers.stateOf(member), isGroup),
            (member) => servers.ask(member, (sql) => standingOf(sql, isGroup)),
        );
        refuse(await inCluster(job, servers));
    },
});

/** Each problem is a sentence, followed by its remedy. */
function refuse(problems: readonly string[]): void {
    if (problems.length > 0) throw new Refused(`${problems.join(" ")} No member was touched.`);
}

const inCluster = async (job: Check, servers: Servers): Promise<string[]> => [
    ...(await unknownZone(job, servers)),
    ...(await persistedSettings(job, servers)),
    ...(await removedInNextSeries(job, servers)),
];

/** The job's other container has the image that the members are to run, so its server can check the settings. */
async function validate({ pod }: Check, ...options: readonly string[]) {
    const folders = ["datadir", "tmpdir", "innodb-tmpdir", "replica-load-tmpdir"];
    const command = [
        ...["bash", "-c", 'exec "$@" 2>&1', "validate", "mysqld", ...options],
        ...["--socket=/tmp/socket", "--pid-file=/tmp/pid", "--secure-file-priv=NULL"],
        ...folders.map((name) => `--${name}=/tmp`),
        ...["--log-error-verbosity=2", "--validate-config"],
    ];
    const tools = await pod.tools();
    return tools.run(command, { seconds: VALIDATE_SECONDS }).then(
        (output) => ({ output, errors: [] }),
        (error: unknown) => {
            if (!(error instanceof CommandError) || errorsIn(error.output).length === 0)
                throw error;
            return { output: error.output, errors: errorsIn(error.output) };
        },
    );
}

async function badSettings(job: Check): Promise<string[]> {
    const { pod, plan } = job;
    const { output, errors } = await validate(
        job,
        `--defaults-file=${pod.paths.configuration}/my.cnf`,
    );
    const reasons = errors.length > 0 ? union(errors, await unknownSettings(job)) : [];
    const changes = adjustmentsIn(output, Object.keys(plan.own.settings.values));
    const problem = (what: string, clauses: readonly string[]) =>
        clauses.length > 0
            ? [
                  `MySQL ${what} these settings: ${clauses.join("; ")}. Correct or remove them in quorum:settings.`,
              ]
            : [];
    return [...problem("does not start with", reasons), ...problem("would change", changes)];
}

/** The server stops at the first setting that it does not know. With the prefix `loose` it names all of them. */
async function unknownSettings(job: Check): Promise<string[]> {
    const { output } = await validate(
        job,
        ...["--no-defaults", "--plugin-load=mysql_clone.so;group_replication.so"],
        ...Object.entries(job.plan.own.settings.values).map((pair) => `--loose-${pair.join("=")}`),
    );
    return [...output.matchAll(/unknown variable 'loose-(.*)'/g)].map(
        ([, setting]) => `unknown variable '${setting!}'`,
    );
}

const errorsIn = (output: string): string[] =>
    [...output.matchAll(/\[ERROR\] (?:\[[^\]]*\] )*(.*[^.\n])/g)]
        .map(([, reason]) => reason!)
        .filter((reason) => !reason.includes("Aborting"));

/** The server only warns, and uses another value: for one out of range, and for a word that is no boolean. */
function adjustmentsIn(output: string, names: readonly string[]): string[] {
    const clauses = [...output.matchAll(/ option '([^']*)': (.*)/g)].flatMap(
        ([, option, warning]) => {
            const name = option!.replaceAll("-", "_");
            const [, given, taken] = /value (\S*) adjusted to ([\d.]*\d)/.exec(warning!) ?? [];
            const [, word] = /^boolean value '(.*)' was not recognized/.exec(warning!) ?? [];
            if (!names.includes(name)) return [];
            if (taken !== undefined) return `'${name}' would be ${taken} and not ${given!}`;
            return word === undefined
                ? []
                : `'${name}' would be OFF and not ${word} (write ON or OFF)`;
        },
    );
    return [...new Set(clauses)].sort();
}

/** --validate-config does not check the time zone. A server's tables have the zones of the image that created the first server. */
async function unknownZone({ plan, record }: Check, servers: Servers): Promise<string[]> {
    const zone = plan.own.settings.values["default_time_zone"];
    if (zone === undefined) return [];
    const error = await servers
        .ask(record.primary, (sql) => sql(`SET time_zone=${quoteString(zone)}`))
        .then(() => undefined, errorNumber);
    if (error !== UNKNOWN_TIME_ZONE) return [];
    return [
        `MySQL does not start with default_time_zone ${zone}: this cluster has no zone of that name. ` +
            "Write an offset into quorum:settings, such as +02:00.",
    ];
}

/** The status shows such settings for a member that does not answer now. */
async function persistedSettings({ plan, record }: Check, servers: Servers): Promise<string[]> {
    const { answers } = await servers.askAll(record.members, (sql) =>
        persistedOf(sql, plan.own.settings),
    );
    return [...answers]
        .filter(([, names]) => names.length > 0)
        .map(
            ([member, names]) =>
                `${member} would ignore quorum:settings for ${names.join(", ")}, which SET PERSIST has set there. ` +
                `Run RESET PERSIST with each name on ${member}, ${AS_ROOT}.`,
        );
}
