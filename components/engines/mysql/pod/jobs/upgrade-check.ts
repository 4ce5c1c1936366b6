// The check before members are restarted. The next server must accept its settings, and all members but the first to restart must have
// caught up. The check changes nothing.

import { awaitMembers } from "../../../../pod/jobs/upgrade-check";
import type { UpgradeCheckJob, UpgradeCheckVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { CommandError } from "../../../../pod/runner";
import { errorNumber, literal } from "../connection";
import type { MysqlJobPlan } from "../plans";
import type { Servers } from "../servers";
import { persistedOf } from "../settings";
import { whyAway } from "../state";

type Check = UpgradeCheckJob<MysqlJobPlan>;

const VALIDATE_SECONDS = 120;
const UNKNOWN_TIME_ZONE = 1298;

export const upgradeCheckVerbs = (job: Check, servers: Servers): UpgradeCheckVerbs => ({
    checkImage: () => refuseBadSettings(job),
    async checkCluster() {
        await refuseUnknownZone(job, servers);
        await refusePersistedSettings(job, servers);
        await awaitMembers(job, async (member) =>
            whyAway(await servers.stateOf(member), job.plan.own.isGroup),
        );
    },
});

/** The job's other container has the image that the members are to run, so its server can check the settings. */
async function refuseBadSettings({ pod, plan }: Check): Promise<void> {
    const folders = ["datadir", "tmpdir", "innodb-tmpdir", "replica-load-tmpdir"];
    const command = [
        ...["bash", "-c", 'exec "$@" 2>&1', "validate"],
        ...["mysqld", `--defaults-file=${pod.paths.configuration}/my.cnf`],
        ...[
            "--socket=/tmp/socket",
            "--pid-file=/tmp/pid",
            ...folders.map((name) => `--${name}=/tmp`),
        ],
        ...["--log-error-verbosity=2", "--validate-config"],
    ];
    const refusal = (what: string, reasons: readonly string[]) =>
        new Refused(
            `MySQL ${what} these settings: ${reasons.join("; ")}. No member was touched; correct quorum:settings.`,
        );
    const output = await (
        await pod.tools()
    )
        .run(command, { seconds: VALIDATE_SECONDS })
        .catch((error: unknown) => {
            const reasons = error instanceof CommandError ? errorsIn(error.output) : [];
            throw reasons.length > 0 ? refusal("does not start with", reasons) : error;
        });
    const changes = adjustmentsIn(output, Object.keys(plan.own.settings.values));
    if (changes.length > 0) throw refusal("would change", changes);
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
async function refuseUnknownZone({ plan, record }: Check, servers: Servers): Promise<void> {
    const zone = plan.own.settings.values["default_time_zone"];
    if (zone === undefined) return;
    const error = await servers
        .ask(record.primary, (sql) => sql(`SET time_zone=${literal(zone)}`))
        .then(() => undefined, errorNumber);
    if (error !== UNKNOWN_TIME_ZONE) return;
    throw new Refused(
        `MySQL does not start with default_time_zone ${zone}: this cluster has no zone of that name. ` +
            "No member was touched; write an offset into quorum:settings, such as +02:00.",
    );
}

/** The status shows such settings for a member that does not answer now. */
async function refusePersistedSettings({ plan, record }: Check, servers: Servers): Promise<void> {
    const { answers } = await servers.askAll(record.members, (sql) =>
        persistedOf(sql, plan.own.settings),
    );
    for (const [member, names] of answers) {
        if (names.length === 0) continue;
        throw new Refused(
            `${member} would ignore quorum:settings for ${names.join(", ")}, which SET PERSIST has set there. ` +
                `No member was touched. Run RESET PERSIST with each name on ${member}, and pulumi up again.`,
        );
    }
}
