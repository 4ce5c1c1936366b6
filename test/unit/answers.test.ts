// A check of the scripts: a missing answer must not count as an answer.
// `set -e` does not see a command that fails within [[ ]]: its empty output is then compared, and "not 0" or "not ONLINE" is
// true. So a question that can fail needs an assignment of its own (`answer=$(ask) || return 1`), or a predicate that only an
// answer can make true: there, false means "not yet".
// The check reads single lines. It does not prove that the callers of a predicate take false for "not yet".
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "vitest";

/** Programs and functions that only look at local data. All others ask a server. */
const AT_HAND =
    /^(<|"\$BIN\/postgres" --version|"\$TOOLS\/openssl" |(annotation|address_of|awk|cat|entry_of|found_on|ids_of|member_of|printf|series_of|tr|words) |data_identity\))/;

/** Accepted lines by file, with the reason. A line that is corrected must leave this list. */
const ALLOWED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    "engines/cockroachdb/scripts/checks.sh": {
        'if [[ $(ASK_SECONDS=${ASK_SECONDS:-5} hushed sql_at "$(address_of "$member")" <<<\'SELECT 1;\') == 1 ]]; then':
            "members are asked in turn; one that does not answer is skipped",
    },
    "engines/cockroachdb/scripts/upgrade-check.sh": {
        '[[ -n $(node_of "$member") ]] || away=$(list_add "$away" "$member")':
            "a member that is not listed counts as away, and the upgrade is refused",
        'if [[ -n $(node_of "$FIRST") ]]; then is_replicated; else [[ $(sum_of unavailable) == 0 ]]; fi':
            "both branches need another answer",
    },
    "engines/mysql/scripts/upgrade-check.sh": {
        "[[ -n $(wanted_settings) ]] || return 0": "it reads a mounted file, and asks nobody",
    },
    "engines/kaiwudb/dialect/dialect.sh": {
        '[[ $3 == true ]] && { list_has "$(annotation final)" "$1" || [[ $2 == dead && $(replicas_of "$1") == 0 ]]; }':
            "only the answer 0 makes it true",
    },
    "engines/mongodb/scripts/serve.sh": {
        'until [[ $(bash "${BASH_SOURCE%/*}/health.sh" role 2>/dev/null) == SECONDARY ]]; do sleep 5; done':
            "only the answer SECONDARY ends it",
    },
    "engines/mongodb/scripts/before-stop.sh": {
        '[[ $(bash "${BASH_SOURCE%/*}/health.sh" role) == PRIMARY ]] || exit 0':
            "a server that does not answer cannot hand over",
    },
};

/** The commands that the tests of a line run in substitutions. */
function commandsIn(line: string): string[] {
    return [...line.matchAll(/\[\[ (.*?) \]\]/g)].flatMap(([, tested]) =>
        tested!
            .split("$(")
            .slice(1)
            .map((command) => command.trim()),
    );
}
const asks = (text: string): boolean => commandsIn(text).some((each) => !AT_HAND.test(each));

/** A comparison that needs an answer to be true: "not empty", or "equal to" a text that is not empty. */
const NEEDS_AN_ANSWER = /^(-n "?\$\(.*|"?\$\(.*\)"? (==|=~) (?!""$)\S.*|"?\$\w+"? == "?\$\(.*)$/;

/** The operands of && and || in a test. Substitutions stay whole. */
function parts(tested: string): string[] {
    const found = [""];
    let depth = 0;
    for (const word of tested.split(/(?<= )|(?=[()])|(?<=[()])/)) {
        depth += word === "(" ? 1 : word === ")" ? -1 : 0;
        if (depth === 0 && /^(&&|\|\|) $/.test(word)) found.push("");
        else found.push(found.pop()! + word);
    }
    return found.map((part) => part.trim());
}

/** True for a predicate, or an action that depends on one, if its questions need an answer to be true. */
function isPredicate(line: string): boolean {
    const body = line.replace(/ # .*$/, "").replace(/^\w+\(\) \{ (.*); \}$/, "$1");
    const plain = body.replace(/\[\[ .*? \]\]/g, "[[ ]]");
    return (
        /^([^|]* && )?\[\[ \]\]( \|\| return 1| && [^|]*)?$/.test(plain) &&
        !/^(if|until|while) |! \[\[/.test(plain) &&
        [...body.matchAll(/\[\[ (.*?) \]\]/g)]
            .flatMap(([, tested]) => parts(tested!))
            .filter((part) => asks(`[[ ${part} ]]`))
            .every((part) => NEEDS_AN_ANSWER.test(part))
    );
}

/** Lines in which a missing answer can count as an answer. */
const takesSilence = (text: string): string[] =>
    text
        .split("\n")
        .map((line) => line.trim())
        .filter((line) => !line.startsWith("#") && asks(line) && !isPredicate(line));

const root = path.resolve(import.meta.dirname, "../../components");
const scripts = readdirSync(root, { recursive: true, encoding: "utf8" }).filter((file) =>
    file.endsWith(".sh"),
);

describe("a question within a test", () => {
    test.each([
        'if [[ $(sql_at "$primary" <<<"SELECT count(*)") == 0 ]]; then',
        '[[ -z $(cluster_at "$FIRST") ]] || adopt',
        'if [[ $(state_at "$1") != ONLINE ]]; then',
        'is_gone() { [[ $(state_at "$1") != ONLINE ]]; }',
        'is_gone() { [[ -z $(state_at "$1") ]]; }',
        '! [[ $(leader) == "$1" ]]',
    ])("is reported if a missing answer decides: %s", (line) => {
        expect(takesSilence(line)).toEqual([line]);
    });

    test.each([
        "has_leader() { [[ -n $(leader) ]]; }",
        '  [[ $(sql_at "$1" <<<"SELECT count(*)") == 0 ]]',
        'same() { [[ $(cluster_id_at "$1") == "$record_cluster_id" ]]; }',
        '[[ $(state_at "$member") == ONLINE ]] && return 0',
        "if [[ $(annotation found) != yes ]]; then",
    ])("is accepted if only an answer makes it true: %s", (line) => {
        expect(takesSilence(line)).toEqual([]);
    });
});

test.each(scripts)("%s never takes a missing answer for an answer", (file) => {
    const found = takesSilence(readFileSync(path.join(root, file), "utf8"));
    expect(found.sort()).toEqual(Object.keys(ALLOWED[file] ?? {}).sort());
});
