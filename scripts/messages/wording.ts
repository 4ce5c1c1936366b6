// The words that an expression prints, as far as the source says: `${member} has ${isFull ? "no" : "some"} room` becomes
// "‹member› has [no / some] room". Constants and functions of one expression are written out, so that a message is whole.
import ts from "typescript";
import { calledName, type Sources } from "./sources.js";

const { AmpersandAmpersandToken, BarBarToken, PlusToken, QuestionQuestionToken } = ts.SyntaxKind;

/** Constants and functions are followed through at most so many others. */
const DEEPEST = 4;

/** The words of the arguments of the calls that are being written out. */
type Arguments = ReadonlyMap<ts.Node, () => string | undefined>;

const isSum = (node: ts.Node): node is ts.BinaryExpression =>
    ts.isBinaryExpression(node) && node.operatorToken.kind === PlusToken;

/** Whether the node is a literal text, or a sum with one. */
export const isText = (node: ts.Node): boolean =>
    ts.isStringLiteralLike(node) ||
    ts.isTemplateExpression(node) ||
    (isSum(node) && (isText(node.left) || isText(node.right)));

export class Wording {
    /** The texts that were written out inside of other ones. They are no messages of their own. */
    public readonly parts = new Set<ts.Node>();

    public constructor(private readonly sources: Sources) {}

    /** The words of an expression; `undefined` if the source has none. */
    public of(node: ts.Node): string | undefined {
        const wasPart = this.parts.has(node);
        const words = this.words(node, new Map(), 0);
        if (!wasPart) this.parts.delete(node);
        return words?.replace(/\s+/g, " ").trim();
    }

    /** Like {@link of}, for an expression that is printed with another one. */
    public ofPart(node: ts.Node): string {
        const words = this.of(node);
        this.parts.add(node);
        return words ?? placeholderOf(node);
    }

    private words(node: ts.Node, given: Arguments, depth: number): string | undefined {
        const wordsOf = (inner: ts.Node) => this.words(inner, given, depth);
        const shown = (inner: ts.Node) => wordsOf(inner) ?? placeholderOf(inner);
        const combined = (how: (words: string[]) => string, ...inner: ts.Node[]) => {
            const words = inner.map(wordsOf);
            if (!words.some((each) => /[a-z]/i.test(each ?? ""))) return undefined;
            return how(words.map((each, index) => each ?? placeholderOf(inner[index]!)));
        };

        if (isText(node)) this.parts.add(node);
        if (ts.isStringLiteralLike(node) || ts.isNumericLiteral(node)) return node.text;
        if (ts.isTemplateExpression(node)) {
            const spans = node.templateSpans.map(
                (span) => shown(span.expression) + span.literal.text,
            );
            return node.head.text + spans.join("");
        }
        if (ts.isParenthesizedExpression(node) || ts.isAsExpression(node))
            return wordsOf(node.expression);
        if (ts.isConditionalExpression(node))
            return combined(choice, node.whenTrue, node.whenFalse);
        if (ts.isBinaryExpression(node)) {
            const { left, right, operatorToken } = node;
            switch (operatorToken.kind) {
                case PlusToken:
                    return combined((words) => words.join(""), left, right);
                case AmpersandAmpersandToken:
                    return combined((words) => choice([...words, ""]), right);
                case BarBarToken:
                case QuestionQuestionToken:
                    return isText(right) ? combined(choice, left, right) : undefined;
            }
        }
        if (depth === DEEPEST) return undefined;
        if (ts.isCallExpression(node)) return this.called(node, given, depth);
        const argument = given.get(this.sources.declarationOf(node) ?? node);
        const value = this.sources.valueOf(node);
        return argument ? argument() : value && this.words(value, given, depth + 1);
    }

    private called(call: ts.CallExpression, given: Arguments, depth: number): string | undefined {
        const wordsOf = (inner: ts.Node) => this.words(inner, given, depth);
        if (ts.isPropertyAccessExpression(call.expression)) {
            const [list, [argument]] = [call.expression.expression, call.arguments];
            switch (calledName(call)) {
                case "join":
                    return wordsOf(list);
                case "map":
                    return argument && ts.isArrowFunction(argument)
                        ? wordsOf(argument.body)
                        : undefined;
            }
        }
        const callee = Object.hasOwn(FORMATS, calledName(call))
            ? undefined
            : this.sources.calleeOf(call);
        const result = callee?.body && resultOf(callee.body);
        if (!result) return undefined;
        const passed = callee.parameters.map((parameter, index) => {
            const argument = call.arguments[index];
            const words = () => argument && (wordsOf(argument) ?? placeholderOf(argument));
            return [parameter, words] as const;
        });
        const words = this.words(result, new Map([...given, ...passed]), depth + 1);
        // A function that only formats a value, such as a size or a time, says less than a placeholder.
        return words && /[a-z]{3}/.test(words.replace(PLACEHOLDER, " ")) ? words : undefined;
    }
}

/** The result of a function that has nothing but constants before its `return`. */
function resultOf(body: ts.ConciseBody): ts.Expression | undefined {
    if (!ts.isBlock(body)) return body;
    const first = body.statements.find((statement) => !ts.isVariableStatement(statement));
    return first && ts.isReturnStatement(first) ? first.expression : undefined;
}

function choice(choices: readonly string[]): string {
    const different = [...new Set(choices)];
    if (different.length === 1) return different[0]!;
    const written = different.filter((each) => each !== "");
    // A space that belongs to an optional part stands outside of the brackets.
    const [before, after] = [/^\s/, /\s$/].map((space) =>
        written.some((each) => space.test(each)) ? " " : "",
    );
    return `${before}[${written.map((each) => each.trim()).join(" / ")}]${after}`;
}

export const PLACEHOLDER = /‹[^›]*›/g;

const placeholderOf = (node: ts.Node): string =>
    node.getText() === "undefined" ? "" : `‹${nameOf(node)}›`;

/** Functions whose result has a better name than their argument. */
const FORMATS: Readonly<Record<string, string>> = {
    podOf: "pod",
    duration: "duration",
    formatBytes: "size",
    formatDuration: "duration",
    formatTime: "time",
};

/** A name for a value that only the running program knows. */
function nameOf(node: ts.Node): string {
    if (ts.isIdentifier(node)) {
        const words = node.text.replace(/([a-z])([A-Z])/g, "$1 $2").replaceAll("_", " ");
        return words.trim().toLowerCase();
    }
    if (ts.isPropertyAccessExpression(node)) {
        return node.name.text === "length" ? "number" : nameOf(node.name);
    }
    if (ts.isCallExpression(node)) {
        const {
            expression,
            arguments: [first],
        } = node;
        if (Object.hasOwn(FORMATS, calledName(node))) return FORMATS[calledName(node)]!;
        const isOfValue =
            ts.isPropertyAccessExpression(expression) &&
            !/^(JSON|Math|Object|this)\b/.test(expression.getText());
        return nameOf(isOfValue ? expression.expression : (first ?? expression));
    }
    const inner = ts.isConditionalExpression(node)
        ? node.whenTrue
        : node.forEachChild((child) => child);
    return inner ? nameOf(inner) : "value";
}
