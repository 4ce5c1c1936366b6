// The texts of each key of a specification, for editors and documents. Its comment, default and example come from the schema
// (components/specification/spec.ts), and what a change of it does from the change rules (components/rules/changes.ts). TypeScript drops
// comments when it writes out the type of a schema, so the package (build.ts) and the SDKs for other languages
// (test/unit/package/plugin-schema.ts) take these texts from here.

import { dirname, resolve } from "node:path";
import ts from "typescript";
import { z } from "zod";
import { RULES } from "../components/rules/changes";
import { specSchema } from "../components/specification/spec";

/** The parts of a JSON schema that specifications use. */
export interface Part {
    readonly type?: string;
    readonly enum?: readonly string[];
    readonly default?: unknown;
    readonly items?: Part;
    readonly properties?: Readonly<Record<string, Part>>;
    readonly additionalProperties?: Part | false;
    readonly required?: readonly string[];
}

/** What the comment of a key says. */
interface Comment {
    readonly text: string;
    /** The tag `@default`: only for a default that is not in the schema, because it follows from something else. */
    readonly default?: string | undefined;
    /** The tag `@example`: a value. */
    readonly example?: string | undefined;
}

interface KeyText extends Comment {
    /** What a change of the key does. */
    readonly later: string;
}

/** Key -> its texts. The keys in a list or a record follow the key of the list or record: `pod.tolerations.effect`. */
type Texts = ReadonlyMap<string, KeyText>;

/** The effect of changing a key, as its change rule describes it; `undefined` for a key without a rule of its own. */
const laterOf = (key: string): string | undefined =>
    (RULES as Readonly<Record<string, readonly [string, unknown?]>>)[key]?.[0];

let described: ReadonlyMap<string, readonly string[]> | undefined;

/** Key -> its paragraphs, for documents. The source is read once, because the compiler takes seconds for it. */
export const describeKeys = (): ReadonlyMap<string, readonly string[]> =>
    (described ??= new Map(
        [...textsOf(readSource())].map(([key, text]) => [key, paragraphsOf(text)]),
    ));

function paragraphsOf({ text, default: value, example, later }: KeyText): string[] {
    const values = [value && `Default: ${value}.`, example && `Example: \`${example}\`.`];
    return [text, values.filter(Boolean).join(" "), laterText(later)].filter(Boolean);
}

const laterText = (later: string): string => later && `Changing it later: ${later}.`;

/** The comment of a key in the package's declarations. Editors show the values of these tags as code, so they need no backquotes. */
function jsDocOf({ text, default: value, example, later }: KeyText): string {
    const tags = [
        value && `@default ${value.replaceAll("`", "")}`,
        example && `@example ${example}`,
    ];
    const paragraphs = [text, laterText(later), tags.filter(Boolean).join("\n * ")];
    return `*\n * ${paragraphs.filter(Boolean).join("\n *\n * ")}\n `;
}

/** Rewrites the declarations that the compiler made of spec.ts: the schema's types are written out, with a comment at each key. */
export function withComments(declarations: string): string {
    const source = readSource();
    const texts = textsOf(source);
    const { NoTruncation, MultilineObjectLiterals } = ts.NodeBuilderFlags;
    return declarations
        .replace(/^import .* from "zod";\n/, "")
        .replace(
            /(?<=^(?:export )?type (\w+) = )z\.(?:input|output)<typeof specSchema>/gm,
            (_, alias: string) => {
                const type = source.checker.typeToTypeNode(
                    source.typeOf(alias),
                    undefined,
                    NoTruncation | MultilineObjectLiterals,
                )!;
                const commented = ts.visitNode(type, commenting(texts, []))!;
                return ts
                    .createPrinter()
                    .printNode(ts.EmitHint.Unspecified, commented, source.file);
            },
        );
}

const commenting =
    (texts: Texts, path: readonly string[]): ts.Visitor =>
    (node) => {
        if (!ts.isPropertySignature(node)) {
            return ts.visitEachChild(node, commenting(texts, path), undefined);
        }
        const place = [...path, (node.name as ts.Identifier | ts.StringLiteral).text];
        return ts.addSyntheticLeadingComment(
            ts.visitEachChild(node, commenting(texts, place), undefined),
            ts.SyntaxKind.MultiLineCommentTrivia,
            jsDocOf(texts.get(place.join("."))!),
            true,
        );
    };

function textsOf(source: Source): Texts {
    const comments = commentsIn(source);
    const texts = new Map<string, KeyText>();
    const read = (part: Part, path: readonly string[], above: string, later: string) => {
        for (const [name, value] of Object.entries(part.properties ?? {})) {
            const place = [...path, name];
            const key = place.join(".");
            // Each type of disk has a price, and one comment is for all of them.
            const comment = comments.get(key)?.text ? comments.get(key)! : { text: above };
            const change = laterOf(key) ?? later;
            const standard = defaultOf(value);
            if (standard !== undefined && comment.default !== undefined) {
                throw new Error(`${key}: its default is in the schema, and needs no tag @default`);
            }
            texts.set(key, { ...comment, default: standard ?? comment.default, later: change });
            read(value, place, comment.text, change);
        }
        const inner = part.items ?? part.additionalProperties;
        if (inner) {
            read(inner, path, above, later);
        }
    };
    // The output side of the schema: on the input side zod leaves out the defaults of keys that also accept numbers.
    read(z.toJSONSchema(specSchema, { io: "output" }) as Part, [], "", "");
    return texts;
}

/** The default in the schema. A section has none, because its keys have their own. */
function defaultOf({ properties, default: value }: Part): string | undefined {
    const text = typeof value === "string" ? value : JSON.stringify(value);
    return value === undefined || properties ? undefined : `\`${text}\``;
}

/** The source file of the schema, as the compiler sees it. */
interface Source {
    readonly file: ts.SourceFile;
    readonly checker: ts.TypeChecker;
    readonly typeOf: (alias: string) => ts.Type;
}

function readSource(): Source {
    const path = resolve(dirname(__filename), "../components/specification/spec.ts");
    const program = ts.createProgram([path], {
        strict: true,
        skipLibCheck: true,
        module: ts.ModuleKind.NodeNext,
        target: ts.ScriptTarget.ES2025,
        types: ["node"],
    });
    const file = program.getSourceFile(path)!;
    const checker = program.getTypeChecker();
    const aliases = file.statements.filter(ts.isTypeAliasDeclaration);
    const typeOf = (alias: string) =>
        checker.getTypeAtLocation(aliases.find(({ name }) => name.text === alias)!);
    return { file, checker, typeOf };
}

/** The comment of each key; its text is empty if there is none. */
function commentsIn({ checker, typeOf }: Source): ReadonlyMap<string, Comment> {
    const comments = new Map<string, Comment>();
    const textOf = (parts?: ts.SymbolDisplayPart[]) =>
        ts.displayPartsToString(parts).replace(/\s+/g, " ");
    const read = (type: ts.Type, path: readonly string[]) => {
        const part = checker.getNonNullableType(type);
        // The type string has properties too.
        if (!(part.flags & ts.TypeFlags.Object)) {
            return;
        }
        const inner = part.getNumberIndexType() ?? part.getStringIndexType();
        if (inner) {
            read(inner, path);
            return;
        }
        for (const property of part.getProperties()) {
            const place = [...path, property.name];
            const tags = property.getJsDocTags(checker);
            const tag = (name: string) => {
                const found = tags.find((each) => each.name === name);
                return found && textOf(found.text);
            };
            comments.set(place.join("."), {
                text: textOf(property.getDocumentationComment(checker)),
                default: tag("default"),
                example: tag("example"),
            });
            read(checker.getTypeOfSymbol(property), place);
        }
    };
    read(typeOf("ClusterSpecInput"), []);
    return comments;
}
