// The status for people: three answers, work in progress, the table of members, and then backups, certificates and a migration. Pure.

import { formatBytes } from "../../components/pod/backup/catalogue";
import { type Paint, type Style, table } from "../terminal";
import { duration, quorum } from "./remedies";
import type { Answer, MemberState, MemberStatus, Problem, Status } from "./status";

export function textOf(status: Status, paint: Paint): string {
    const { name, namespace, engine, stack, members } = status;
    const heading = `${name}: ${engine} in namespace ${namespace}${stack ? `, stack ${stack}` : ""}`;
    const reasons = members.flatMap((each) => (each.reason ? `${each.name}: ${each.reason}` : []));
    return [
        answersOf(status, paint),
        [paint("bold", heading), ...membersTable(members, paint), ...reasons],
        sectionsOf(status, paint),
    ]
        .map((lines) => lines.join("\n"))
        .join("\n\n");
}

function answersOf(status: Status, paint: Paint): string[] {
    const { acceptsWrites, survivesLoss, problems, inProgress } = status;
    const said = ({ answer, reason }: Answer, ifNo: Style) =>
        `${paint(({ yes: "green", no: ifNo, unknown: "yellow" } as const)[answer], answer)}: ${reason}`;
    const [first, ...others] = problems.map(sentence);
    const passing =
        status.verdict === "healthy"
            ? paint("green", "no")
            : inProgress.length > 0
              ? "not yet: work is in progress"
              : `not yet: this may pass by itself. If it stays: ${quorum(status, "logs")}`;
    const label = (text: string) => paint("bold", text);
    return table([
        [label("Accepts writes"), said(acceptsWrites, "red")],
        [label("Survives a loss"), said(survivesLoss, survivesLoss.isByDesign ? "bold" : "yellow")],
        [label("Needs a person"), first ? `${paint("red", "yes")}: ${first}` : passing],
        ...others.map((other) => ["", `${paint("red", "and")}: ${other}`]),
        ...inProgress.map((work, at) => [at === 0 ? label("In progress") : "", work]),
    ]);
}

const sentence = ({ what, remedy }: Problem): string => (remedy ? `${what}. ${remedy}` : what);

const STATE_STYLES: Partial<Record<MemberState, Style>> = { ready: "green", down: "red" };

function membersTable(members: readonly MemberStatus[], paint: Paint): string[] {
    const head = ["MEMBER", "ZONE", "NODE", "ROLE", "STATE", "LAG", "VERSION", "DISK", "RESTARTS"];
    const rows = members.map(
        ({ name, zone, node, role, state, lagSeconds, version, disk, restarts }) =>
            [
                ...[name, zone, node, role],
                paint(STATE_STYLES[state] ?? "yellow", state),
                lagSeconds === undefined ? undefined : duration(lagSeconds),
                version,
                disk &&
                    `${Math.round(100 * (1 - disk.free / disk.size))}% of ${formatBytes(disk.size)}`,
                restarts?.toString(),
            ].map((cell) => cell ?? "-"),
    );
    return table([head.map((cell) => paint("dim", cell)), ...rows]);
}

function sectionsOf(
    { at, members, backup, certificates, migration }: Status,
    paint: Paint,
): string[] {
    const end = (time: string) => {
        const left = (Date.parse(time) - Date.parse(at)) / 1000;
        return `${time.slice(0, 10)} (${left > 0 ? `in ${duration(left)}` : "ended"})`;
    };
    const ends =
        certificates &&
        `members until ${end(certificates.member)}, CA until ${end(certificates.authority)}`;
    const notSetUp =
        members.length > 0
            ? "none: the add-on backup takes them"
            : "unknown: an archive outlives its database";
    const none = backup ? "none yet" : notSetUp;
    const rows = [
        ...(backup?.length ? backup : [["Backups", none] as const]),
        ...(ends ? [["Certificates", ends] as const] : []),
        ...(migration ? [["Migration", migration] as const] : []),
    ];
    return table(rows.map(([label, text]) => [paint("bold", label), text]));
}
