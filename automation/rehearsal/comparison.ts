// Compares a rehearsal's copy before and after the change. Pure.

import type { Run } from "../../components/pod/jobs/probe";
import { shortHash } from "../../components/rules/rehearsal";
import type { Answer, RehearsedQuery } from "../../components/running/rehearsals";
import type { Survey } from "./observation";

type Runs = readonly [Run, Run];
type Result = Exclude<Run, { error: string }>;

/** The number of tables that a failure names. */
const NAMED = 5;
/** The length of an update's error in a result. */
const REASON_LENGTH = 1000;

/** The functions of both engines that read the clock. Two runs in a row do not show that an answer depends on the day. */
const CLOCK =
    /(?<!\.)\b((current_(date|time|timestamp)|localtime(stamp)?)\b|(now|curdate|curtime|sysdate|utc_(date|time|timestamp)|(clock|statement|transaction)_timestamp)\s*\(|unix_timestamp\s*\(\s*\))/i;

/** PostgreSQL's words for the present. Without their type they may be any text. */
const DAY = "'(?:now|today|yesterday|tomorrow)'";
const TYPED_DAY = new RegExp(String.raw`\b(date|time\w*)\s*${DAY}|${DAY}\s*::\s*(date|time)`, "gi");

/** Comments, strings and quoted names. `#` is an operator in PostgreSQL; what follows it is then not searched, and the answer is compared. */
const NO_CODE = /(--|#).*|\/\*[^]*?\*\/|'[^']*'|"[^"]*"|`[^`]*`|(\$\w*\$)[^]*?\2/g;

const readsClock = (text: string): boolean =>
    // Whether a backslash escapes a quote depends on the engine and its settings.
    [text, text.replaceAll(/\\./g, "")].every((each) =>
        CLOCK.test(each.replaceAll(TYPED_DAY, "now()").replaceAll(NO_CODE, " ")),
    );

/** The error of a query; `undefined` if both runs gave an answer. */
export const errorIn = (runs: Runs): string | undefined =>
    runs.flatMap((run) => ("error" in run ? run.error : []))[0];

function answerOf(text: string, before: readonly Result[], after: readonly Result[]): Answer {
    const agree = (part: "digest" | "order", runs: readonly Result[]) =>
        runs.every((run) => run[part] === runs[0]![part]);
    if (!agree("digest", before)) return "unstable";
    if (!agree("digest", [...before, ...after])) return readsClock(text) ? "unstable" : "changed";
    const isOrdered = /\border\s+by\b/i.test(text) && agree("order", before);
    return isOrdered && !agree("order", [...before, ...after]) ? "reordered" : "equal";
}

const fastest = (runs: readonly Result[]) => Math.min(...runs.map(({ seconds }) => seconds));

function compareQuery(name: string, text: string, old: Runs, runs: Runs) {
    const [before, after] = [old, runs] as (readonly Result[])[] as [Result[], Result[]];
    const error = errorIn(runs);
    const query: RehearsedQuery = {
        ...{ name, hash: shortHash(text) },
        answer: error === undefined ? answerOf(text, before, after) : "changed",
        seconds: { before: fastest(before), ...(error === undefined && { after: fastest(after) }) },
    };
    if (query.answer !== "changed") return { query, failures: [] };
    const how =
        error !== undefined
            ? `fails: ${error}`
            : before[0]!.rows === after[0]!.rows
              ? "gives another answer"
              : `gives another answer, with ${after[0]!.rows} rows instead of ${before[0]!.rows}`;
    return { query, failures: [`the query ${name} ${how}`] };
}

function tableFailures(before: Survey, after: Survey): string[] {
    const digests = ({ readings }: Survey) =>
        new Map(readings.map(({ table, digest }) => [table, digest]));
    const [old, found] = [digests(before), digests(after)];
    const changed = [...new Set([...old.keys(), ...found.keys()])].filter(
        (table) => old.get(table) !== found.get(table),
    );
    const more = changed.length > NAMED ? ` and ${changed.length - NAMED} more` : "";
    return changed.length === 0
        ? []
        : [`the data differs in ${changed.slice(0, NAMED).join(", ")}${more}`];
}

/** Every query must have had an answer before the change. */
export function compare(queries: Readonly<Record<string, string>>, before: Survey, after: Survey) {
    const compared = Object.entries(queries).map(([name, text]) =>
        compareQuery(name, text, before.answers[name]!, after.answers[name]!),
    );
    return {
        queries: compared.map(({ query }) => query),
        failures: [
            ...(after.lost > 0 ? [`${after.lost} acknowledged writes were lost`] : []),
            ...tableFailures(before, after),
            ...compared.flatMap(({ failures }) => failures),
        ],
    };
}

/** The last words of the jobs in an update's errors. */
export const reasonsOfJobs = (errors: readonly string[]): string[] =>
    [...errors.join("\n").matchAll(/\b(?:REFUSED|FAILED): (.*)/g)].map(([, text]) => text!);

/** Why an update has failed, as a clause: the last words of its jobs, or else Pulumi's first error. */
export function reasonOf(errors: readonly string[]): string {
    const said = reasonsOfJobs(errors);
    const reason =
        said.length > 0 ? [...new Set(said)].join("; ") : `the update failed: ${errors[0]!}`;
    return reason
        .replaceAll(/\s+/g, " ")
        .slice(0, REASON_LENGTH)
        .replace(/[.\s]+$/, "");
}
