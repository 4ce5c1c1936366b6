// Finds the messages in the source. Every text in English counts, wherever it stands, so a new way to print one needs no change here.
import ts from "typescript";
import { calledName, type Files, Sources } from "./sources.js";
import { isText, Wording } from "./wording.js";

/** A `problem` needs a remedy. A `part` is put into another message while the program runs, and `none` is no message. */
export type Kind = "problem" | "announcement" | "wait" | "progress" | "part" | "none";

export interface Message {
    readonly file: string;
    readonly kind: Kind;
    readonly text: string;
    /** What the program prints after the text, from a property or an argument `remedy`. */
    readonly remedy?: string | undefined;
}

const uses = (kind: Kind, names: string) => names.split(" ").map((name) => [name, kind] as const);

/** The kind of a text that is an argument of these functions, or the value of these properties (with a colon). Every other text is a problem. */
const USES = new Map([
    ...uses("announcement", "announced restarting removal:"),
    ...uses("wait", "await awaitHealthy retry change tryChange waitUpTo waitBecause"),
    ...uses("wait", "patiently demand attempt ask"),
    ...uses("progress", "log say step print tell info"),
    // What is searched in the output of other programs, statements, the usage of commands, and fields of objects.
    ...uses("none", "includes startsWith has control words Symbol sql rows"),
    ...uses("none", "description option Option addHelpText argument"),
    ...uses("none", "description: displayName: do: expr: expression: pg_hba:"),
]);

/** Two words with at most one thing between them. A value may be the first. */
const ENGLISH =
    /(^|[\s[(])([A-Za-z][a-z']+|pg_upgrade|[A-Z]{2,}|quorum:\S+|‹[^›]*›)[,:.]? ((?![/=] )\S+ )?\[?[a-z']{2,}($|[\s,.:;\])])/;

/** SQL, PromQL, CEL, shell and files of settings. A message may quote a statement, but it does not begin with one. */
const CODE = [
    /^(‹[^›]*›|[[( ])*(SELECT|CREATE|ALTER|SET|GRANT|REVOKE|DROP|INSERT|REPLACE|UPDATE|DELETE|WITH|SHOW) /,
    /^(‹[^›]*›|[[( ])*(CASE|BEGIN|DO|COPY|LOCK|START|COMMENT|AND|CALL|KILL|FLUSH|CHANGE|RESET|PREPARE|CANCEL) /,
    /^[^:]*(\b(FROM|JOIN) (pg_|information_schema|mysql\.)| (IN|EXISTS) \(| LIKE '|(concat|CONCAT)\w*\(| <> )/,
    /^\[?\[(mysqld|oldObject)|^(local|hostssl) \w+ \w+|\.all\(|\b(max|min|sum) by \(| on \(\)|\$0|\$\(wget/,
];

export function messagesOf(files: Files): Message[] {
    const sources = new Sources(files);
    const wording = new Wording(sources);
    const found = new Map<ts.Node, Message>();

    const add = (node: ts.Node, kind: Kind, beside?: ts.Node) => {
        const text = kind === "none" ? undefined : wording.of(node);
        const remedy = text && beside && wording.ofPart(beside);
        if (!text || !ENGLISH.test(`${text} ${remedy ?? ""}`)) return;
        if (CODE.some((pattern) => pattern.test(text))) return;
        found.set(node, {
            file: node.getSourceFile().fileName.replace(/^\//, ""),
            kind,
            text,
            remedy,
        });
    };
    const visit = (node: ts.Node): void => {
        if (ts.isTypeNode(node) || ts.isImportDeclaration(node)) return;
        const pair = withRemedy(node, sources);
        if (pair) add(pair.what, "problem", pair.remedy);
        if (isText(node) && !found.has(node) && !isText(node.parent)) add(node, kindOf(node));
        node.forEachChild(visit);
    };
    sources.trees.forEach(visit);

    const whole = [...found].filter(([node, { remedy }]) => remedy ?? !wording.parts.has(node));
    return [...whole.map(([, message]) => message), ...[...files].flatMap(echoed)].sort(byFile);
}

/** The page must not depend on the order of imports, or on the machine's language. */
const byFile = (one: Message, other: Message): number =>
    Number(one.file > other.file) - Number(one.file < other.file);

/** What a shell script writes to its standard error. */
function echoed([file, script]: readonly [string, string]): Message[] {
    if (!file.endsWith(".sh")) return [];
    return [...script.matchAll(/echo (["'])(.+?)\1 >&2/g)].map(([, , text]) => ({
        file,
        kind: "problem",
        text: text!.replace(/\$\w+/g, "‹value›"),
    }));
}

/** The problem and the remedy of an object or a call that has both. */
function withRemedy(node: ts.Node, sources: Sources) {
    let values = new Map<string | undefined, ts.Node | undefined>();
    if (ts.isObjectLiteralExpression(node)) {
        const valueOf = (each: ts.ObjectLiteralElementLike) =>
            ts.isPropertyAssignment(each) ? each.initializer : each.name;
        values = new Map(node.properties.map((each) => [each.name?.getText(), valueOf(each)]));
    } else if (ts.isCallExpression(node) && node.arguments.length > 1) {
        // Methods cannot be looked up, and only this one takes a remedy.
        const names =
            calledName(node) === "waitBecause"
                ? ["reason", "remedy"]
                : sources.calleeOf(node)?.parameters.map(({ name }) => name.getText());
        values = new Map(names?.map((name, index) => [name, node.arguments[index]]));
    }
    const what = values.get("what") ?? values.get("reason") ?? values.get("text");
    const remedy = values.get("remedy");
    return what && remedy && { what, remedy };
}

/** Looks at what takes the text, from the inside to the end of the statement. */
function kindOf(text: ts.Node): Kind {
    if (isName(text) || describesKey(text)) return "none";
    for (let node = text.parent; !ts.isStatement(node); node = node.parent) {
        const kind = isAnnounced(node) ? "announcement" : USES.get(nameOfUse(node));
        if (kind) return kind;
        if (ts.isNewExpression(node)) break;
    }
    return "problem";
}

function nameOfUse(node: ts.Node): string {
    if (ts.isCallExpression(node) || ts.isNewExpression(node)) return calledName(node);
    return ts.isPropertyAssignment(node) ? `${node.name.getText()}:` : "";
}

const isAnnounced = (node: ts.Node): boolean =>
    ts.isObjectLiteralExpression(node) &&
    node.properties.some((each) => each.getText() === 'severity: "announced"');

/** Whether the text is only compared, or is the name of a property. */
function isName(text: ts.Node): boolean {
    const { parent } = text;
    if (ts.isBinaryExpression(parent)) return /[!=]==/.test(parent.operatorToken.getText());
    if (ts.isPropertyAssignment(parent)) return parent.name === text;
    return ts.isCaseClause(parent) || ts.isComputedPropertyName(parent);
}

/** Whether the text is the first half of a `KeyRule`, which only docs/configuration.md shows. */
function describesKey(text: ts.Node): boolean {
    const { parent } = text;
    if (!ts.isArrayLiteralExpression(parent) || parent.elements[0] !== text) return false;
    const isRules = (node: ts.Node) =>
        (ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node)) &&
        /RULES$|^changes$/.test(node.name.getText());
    return ts.isPropertyAssignment(parent.parent) && ts.findAncestor(parent, isRules) !== undefined;
}
