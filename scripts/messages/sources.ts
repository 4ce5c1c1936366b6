// The product's source files as syntax trees, and the declaration that a name stands for. No types are checked, so this takes seconds.
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import ts from "typescript";

/** Path in the repository -> content. */
export type Files = ReadonlyMap<string, string>;

/** The programs and scripts that users run. */
export function productFiles(root: string): Files {
    const below = (folder: string) =>
        readdirSync(path.join(root, folder), { recursive: true, encoding: "utf8" })
            .filter((file) => /\.(ts|sh)$/.test(file))
            .map((file) => `${folder}/${file}`);
    const names = ["automation", "cli", "components"].flatMap(below).sort();
    return new Map(names.map((name) => [name, readFileSync(path.join(root, name), "utf8")]));
}

export class Sources {
    public readonly trees: readonly ts.SourceFile[];
    private readonly checker: ts.TypeChecker;

    public constructor(files: Files) {
        const textOf = (name: string) => files.get(name.replace(/^\//, ""));
        const program = ts.createProgram(
            [...files.keys()].filter((name) => name.endsWith(".ts")),
            { noLib: true, types: [], module: ts.ModuleKind.CommonJS },
            {
                getSourceFile: (name) =>
                    ts.createSourceFile(name, textOf(name)!, {
                        languageVersion: ts.ScriptTarget.Latest,
                        jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
                    }),
                fileExists: (name) => textOf(name) !== undefined,
                readFile: textOf,
                writeFile: () => undefined,
                getDefaultLibFileName: () => "",
                getCurrentDirectory: () => "/",
                getCanonicalFileName: (name) => name,
                useCaseSensitiveFileNames: () => true,
                getNewLine: () => "\n",
            },
        );
        this.checker = program.getTypeChecker();
        this.trees = program.getSourceFiles();
    }

    /** Follows imports. Only plain names are looked up, because a property would need the type of its object. */
    public declarationOf(name: ts.Node): ts.Declaration | undefined {
        if (!ts.isIdentifier(name)) return undefined;
        const symbol = ts.isShorthandPropertyAssignment(name.parent)
            ? this.checker.getShorthandAssignmentValueSymbol(name.parent)
            : this.checker.getSymbolAtLocation(name);
        const isImported = symbol && symbol.flags & ts.SymbolFlags.Alias;
        return (isImported ? this.checker.getAliasedSymbol(symbol) : symbol)?.valueDeclaration;
    }

    /** The value of the constant with this name. */
    public valueOf(name: ts.Node): ts.Expression | undefined {
        const declaration = this.declarationOf(name);
        return declaration &&
            ts.isVariableDeclaration(declaration) &&
            declaration.parent.flags & ts.NodeFlags.Const
            ? declaration.initializer
            : undefined;
    }

    /** The function that is called, if it is one of ours and no method. */
    public calleeOf(
        call: ts.CallExpression,
    ): ts.FunctionDeclaration | ts.ArrowFunction | undefined {
        const callee = this.valueOf(call.expression) ?? this.declarationOf(call.expression);
        return callee && (ts.isFunctionDeclaration(callee) || ts.isArrowFunction(callee))
            ? callee
            : undefined;
    }
}

/** The last word of what is called: `await` for `job.await(…)`, and `Refused` for `new Refused(…)`. */
export function calledName({ expression }: ts.CallExpression | ts.NewExpression): string {
    const name = ts.isPropertyAccessExpression(expression) ? expression.name : expression;
    return ts.isIdentifier(name) ? name.text : "";
}
