// Writes the member's report (../report.ts).

import { X509Certificate } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import type { Pod } from "../pod";
import { type Problem, type Report, REPORT_SECONDS } from "../report";
import type { AskStanding, Standing } from "../stops";
import { within } from "../wait";
import { DISK_SECONDS, isFull, spaceOf } from "./disk";
import type { DiskGrowth } from "./growth";
import type { Logins } from "./logins";
import type { Member } from "./member";
import type { Observer, View } from "./observer";
import type { Obstacles } from "./obstacles";

/** The seconds between two looks at the server. A probe in that time counts as one. */
export const LOOK_SECONDS = 3;

/** The time limit of the question what the member is doing, in seconds. */
const STANDING_SECONDS = 3;

/** Returns one round: it looks at the server, and writes the report if that has news or is due. */
export function reporter(
    member: Member,
    observer: Observer,
    obstacles: Obstacles,
    growth: DiskGrowth,
    { logins, standing: ask }: { logins?: Logins; standing?: AskStanding | undefined } = {},
): () => Promise<void> {
    const { clock, home, names } = member.pod;
    let written: { readonly state: string; readonly at: number } | undefined;
    const lookAtStanding = standingWatch(member, ask);
    return async () => {
        const { server, silence } = await observer.view(LOOK_SECONDS);
        const standing = server && (await lookAtStanding());
        const failedLogins = logins?.lasting(server);
        const view = { server: server && obstacles.addTo(server), silence, standing, failedLogins };
        const state = stateOf(member, view);
        const isDue = !written || clock.now() - written.at > REPORT_SECONDS - LOOK_SECONDS / 2;
        if (state === written?.state && !isDue) return;
        // The first answer of the API server has its time.
        if (!written) await home.get("configmaps", names.reports);
        const data = { [member.name]: JSON.stringify(await reportOf(member, view, growth)) };
        await home.patch("configmaps", names.reports, { data });
        written = { state, at: clock.now() };
    };
}

/** Work stays in the report for two more looks. By then the reports of the replicas say that they repeat it. */
function standingWatch({ name, pod: { clock } }: Member, ask: AskStanding | undefined) {
    let busy = { work: [] as Standing["work"], until: -Infinity };
    return async (): Promise<Standing | undefined> => {
        const now = ask && (await within(STANDING_SECONDS, ask(name)).catch(() => undefined));
        if (now?.work.length) busy = { work: now.work, until: clock.now() + 2 * LOOK_SECONDS };
        return clock.now() <= busy.until ? { ...now, work: busy.work } : now;
    };
}

type Seen = View & Pick<Report, "standing" | "failedLogins">;

/** The part of a report whose change is written at once. */
function stateOf({ waiting }: Member, { server, standing, failedLogins }: Seen): string {
    const { role, acceptsWrites, counts, quorum, unready, problems } = server ?? {};
    const isReady = unready === undefined;
    return JSON.stringify([
        role,
        acceptsWrites,
        counts,
        quorum,
        isReady,
        problems?.length,
        waiting,
        standing?.work.map(({ what }) => what),
        standing?.delay === undefined,
        failedLogins?.length,
    ]);
}

export async function reportOf(
    member: Member,
    { server, silence, standing, failedLogins }: Seen,
    growth: DiskGrowth,
): Promise<Report> {
    const { pod, plan, name, record, waiting } = member;
    const space = await within(DISK_SECONDS, spaceOf(plan.disk)).catch(() => undefined);
    return {
        at: pod.home.date().toISOString(),
        server: server && { ...server, problems: undefined },
        silence,
        waiting,
        standing,
        failedLogins,
        ...(space && { disk: { ...space, isFull: isFull(record, name, space) } }),
        growth: growth.state,
        ...certificatesOf(pod),
        problems: [
            ...(server?.problems ?? []),
            ...(growth.problem ? [growth.problem] : []),
            ...editedPasswords(pod),
        ],
    };
}

function certificatesOf(pod: Pod): Pick<Report, "certificates"> {
    const endOf = (file: string) =>
        new Date(new X509Certificate(pod.certificate(file)).validTo).toISOString();
    try {
        return { certificates: { member: endOf("node.crt"), authority: endOf("ca.crt") } };
    } catch {
        return {};
    }
}

/** The folder `written` has each password as people may have edited it in the Secret (objects/credentials.ts). */
function editedPasswords({ paths: { credentials }, names }: Pod): Problem[] {
    const text = (file: string) =>
        existsSync(`${credentials}/${file}`) ? readFileSync(`${credentials}/${file}`, "utf8") : "";
    const keys = existsSync(`${credentials}/written`) ? readdirSync(`${credentials}/written`) : [];
    const edited = keys.filter((key) => text(`written/${key}`) !== text(key));
    if (edited.length === 0) return [];
    return [
        {
            what: `Secret ${names.credentials} has passwords that were edited by hand: ${edited.join(", ")}. No server has them, and nothing uses them`,
            remedy: `Give every account a new password: pulumi config set --path quorum:credentials.rotate ${Number(text("rotated")) + 1}; pulumi up`,
        },
    ];
}
