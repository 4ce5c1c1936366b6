// The check before members are restarted. Every member must lead or follow closely, so that one at a time can be away. And the next image
// must have Patroni 4.1, and every library that the databases use.

import { allowance, isAllowed } from "../../../../pod/jobs/job";
import { awaitMembers } from "../../../../pod/jobs/upgrade-check";
import type { UpgradeCheckJob, UpgradeCheckVerbs } from "../../../../pod/jobs/verbs";
import { messageOf, Refused } from "../../../../pod/log";
import type { Tools } from "../../../../pod/pod";
import { CommandError } from "../../../../pod/runner";
import { Members } from "../members";
import type { Network } from "../network";
import type { UpgradeCheckPart } from "../plans";
import type { View } from "../view";

type Check = UpgradeCheckJob<UpgradeCheckPart>;

const PROGRAM_SECONDS = 60;

const DATABASES = "SELECT datname AS name FROM pg_database WHERE datallowconn";
const LIBRARIES = `SELECT DISTINCT library FROM (
    SELECT probin FROM pg_proc WHERE oid >= 16384
    UNION ALL SELECT CASE name WHEN 'local_preload_libraries' THEN 'plugins/' ELSE '' END || trim(unnest(string_to_array(setting, ',')), ' "')
        FROM pg_settings WHERE name LIKE '%\\_preload\\_libraries' AND setting <> ''
) AS used (library) WHERE library <> ''`;

export function upgradeCheckVerbs(job: Check, network: Network): UpgradeCheckVerbs {
    const members = new Members(job.pod, network);
    // The questions about all members share one view.
    let asked: Promise<View> | undefined;
    const view = () =>
        (asked ??= members.view(job.record, job.record.members).finally(() => (asked = undefined)));
    return {
        checkImage: async () => refuseOldPatroni(await job.pod.tools()),
        checkCluster: async () => {
            await awaitMembers(job, async (member) =>
                (await view()).upToDate.includes(member)
                    ? undefined
                    : "neither leads nor follows the primary closely",
            );
            const { leader } = await view();
            // The check of the members has passed, so the leader was allowed to be away. The restart may be its repair.
            if (leader === undefined)
                job.log("no member leads, so the libraries of the image are not checked");
            else await refuseMissingLibraries(job, await librariesInUse(job, members, leader));
        },
    };
}

/** Preview refuses the tags that it knows. A digest, or an image of one's own, shows its Patroni only here. */
async function refuseOldPatroni(tools: Tools): Promise<void> {
    const remedy = "Name an image with Patroni 4.1 or newer (quorum:image).";
    const said = await tools
        .run(["patroni", "--version"], { seconds: PROGRAM_SECONDS })
        .catch((error: unknown) => {
            if (!(error instanceof CommandError)) throw error;
            throw new Refused(
                "the image has no Patroni that starts. Name an image with PostgreSQL and Patroni (quorum:image).",
            );
        });
    const [, major, minor] = /(\d+)\.(\d+)/.exec(said) ?? [];
    if (major === undefined)
        throw new Refused(`the image's Patroni does not say its version. ${remedy}`);
    if (Number(major) * 100 + Number(minor) < 401) {
        throw new Refused(
            `the image has ${said.trim()}, which reports a lagging replica as ready. ${remedy}`,
        );
    }
}

/** pg_upgrade asks each database the same (src/bin/pg_upgrade/function.c). Refuses if a database does not answer. */
async function librariesInUse(job: Check, members: Members, leader: string): Promise<string[]> {
    const unread: string[] = [];
    const ask = <Row extends object>(database: string, query: string) =>
        members
            .withSession(leader, (session) => session.rows<Row>(query), { database })
            .catch((error: unknown) => {
                // A name may have any character, also a line break.
                unread.push(JSON.stringify(database));
                job.log(messageOf(error));
                return [];
            });
    const used = new Set<string>();
    for (const { name } of await ask<{ name: string }>("postgres", DATABASES)) {
        for (const { library } of await ask<{ library: string }>(name, LIBRARIES))
            used.add(library);
    }
    if (unread.length === 0 || isAllowed(job.plan.own.mayLack, "unchecked"))
        return [...used].sort();
    throw new Refused(
        `the account quorum cannot read which libraries these databases use: ${unread.join(", ")}. No member was touched. ` +
            `The server's reason is above; usually GRANT CONNECT ON DATABASE ... TO quorum helps. To go on all the same: ${allowance("image", "unchecked")}.`,
    );
}

/** Prints each library that the image lacks. In an image that does not say where its libraries are, none is found. */
const FIND_MISSING = `[[ -d $0 ]] && own=$0 || own=$(pg_config --pkglibdir) || own=/nowhere
    for library; do
        file=\${library/#\\$libdir/$own}
        [[ $file == /* ]] || file=$own/$file
        [[ -e $file || -e $file.so ]] || echo "\${library##*/}"
    done`;

async function refuseMissingLibraries(job: Check, used: readonly string[]): Promise<void> {
    const { major, mayLack } = job.plan.own;
    const command = ["bash", "-c", FIND_MISSING, `/usr/lib/postgresql/${major}/lib`, ...used];
    const said = await (await job.pod.tools()).run(command, { seconds: PROGRAM_SECONDS });
    const missing = said.split("\n").filter(Boolean);
    if (missing.length === 0 || isAllowed(mayLack, ...missing)) return;
    throw new Refused(
        `the image has no library ${missing.join(", ")}, which the databases use: a server would not start without one that it preloads, ` +
            "and the functions of an extension would fail. No member was touched. Name an image that has them (quorum:image), or drop what " +
            `uses them first. To go on all the same: ${allowance("image", ...missing)}.`,
    );
}
