// The reference of a library's exports, which TypeDoc makes from their doc comments.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import {
    Application,
    type Context,
    Converter,
    type DeclarationReflection,
    type Reflection,
    ReflectionKind,
    type TypeDocOptions,
    UnknownType,
} from "typedoc";
import type { PluginOptions } from "typedoc-plugin-markdown";
import type ts from "typescript";
import { ROOT } from "./sources.js";

const OPTIONS: TypeDocOptions & PluginOptions = {
    plugin: ["typedoc-plugin-markdown"],
    tsconfig: path.join(ROOT, "tsconfig.build.json"),
    // `npm run typecheck` does that.
    skipErrorChecking: true,
    logLevel: "Warn",
    validation: false,
    readme: "none",
    router: "module",
    disableSources: true,
    // Such as the members that a class inherits from Pulumi's classes and from Error.
    excludeExternals: true,
    excludeInternal: true,
    excludeProtected: true,
    groupOrder: ["Classes", "Functions", "*"],
    hideBreadcrumbs: true,
    hidePageHeader: true,
    hidePageTitle: true,
    useCodeBlocks: true,
    expandParameters: true,
    sanitizeComments: true,
    parametersFormat: "table",
    classPropertiesFormat: "table",
    interfacePropertiesFormat: "table",
    typeAliasPropertiesFormat: "table",
    typeDeclarationFormat: "table",
    propertyMembersFormat: "table",
    tableColumnSettings: { hideModifiers: true, hideOverrides: true, hideInherited: true },
};

/** In characters. */
const LONG_TYPE = 500;

/** TypeScript expands a type that comes from a schema. That of a specification would fill several screens. */
function keepLongTypesAsWritten(context: Context): void {
    const kinds = ReflectionKind.Property | ReflectionKind.Parameter | ReflectionKind.CallSignature;
    for (const reflection of context.project.getReflectionsByKind(
        kinds,
    ) as DeclarationReflection[]) {
        if (String(reflection.type).length < LONG_TYPE) continue;
        const written = declarationOf(context, reflection)?.type?.getText();
        if (written) reflection.type = new UnknownType(written);
    }
}

function declarationOf(context: Context, reflection: Reflection): ts.HasType | undefined {
    const nodeOf = (named: Reflection) =>
        context.getSymbolFromReflection(named)?.valueDeclaration as
            ts.VariableDeclaration | undefined;
    if (!reflection.isSignature()) return nodeOf(reflection);
    const named = nodeOf(reflection.parent);
    return (named?.initializer as ts.ArrowFunction | undefined) ?? named;
}

/** Source -> the Markdown of its reference, with links as if the page were in the source's folder. One compilation serves all. */
export async function referencesOf(sources: readonly string[]): Promise<Map<string, string>> {
    const out = mkdtempSync(path.join(tmpdir(), "quorum-api-"));
    try {
        const entryPoints = sources.map((source) => path.join(ROOT, source));
        const typedoc = await Application.bootstrapWithPlugins({ ...OPTIONS, entryPoints, out });
        typedoc.converter.on(Converter.EVENT_RESOLVE_BEGIN, keepLongTypesAsWritten);
        const project = await typedoc.convert();
        if (!project) throw new Error("TypeDoc has failed: see above.");
        await typedoc.generateOutputs(project);
        const textOf = (source: string) =>
            readFileSync(path.join(out, `${path.dirname(source)}.md`), "utf8");
        return new Map(sources.map((source) => [source, tidied(textOf(source))]));
    } finally {
        rmSync(out, { recursive: true });
    }
}

const tidied = (text: string): string =>
    text
        // The outline of the page is to list the exports, and not "Parameters" and "Returns" for each.
        .replace(/^#{4,} (.+)$/gm, "**$1**")
        // Properties are rows of a table, and Rspress knows only the anchors of headings.
        .replace(/\[([^\]]+)\]\([^)]*#property-[^)]*\)/g, "$1")
        // TypeDoc names a page after the folder of its source.
        .replace(/\]\((\w+)\.md/g, "](../$1/index.ts")
        // Comments name pages by their paths, because editors follow no relative links.
        .replace(/(?<![\w/[])docs\/[\w/-]+\.md/g, "[$&](../$&)");
