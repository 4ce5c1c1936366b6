import tseslint from "typescript-eslint";

/** The folders of components/, and last what stands beside them. Each of them uses only those before it. */
const ORDER = [
    "specification",
    "plan",
    "pod",
    "engines",
    "running",
    "rules",
    "objects",
    "storage",
    "addons",
    "platforms",
    "(installed|request|register|database-cluster|index|plugin)",
];

const DEPTHS = [0, 1, 2, 3, 4];
const up = (levels) => "\\.\\./".repeat(levels);

/** The imports that are refused in the files of a folder, at each depth. A later entry for the same files replaces an earlier one. */
const refusing = (folder, patternsAt) =>
    DEPTHS.map((depth) => ({
        files: [`components/${folder}/${"*/".repeat(depth)}*.ts`],
        rules: { "no-restricted-imports": ["error", { patterns: patternsAt(depth) }] },
    }));

const noImportsUpwards = ORDER.slice(0, -1).flatMap((folder, index) =>
    refusing(folder, (depth) => [
        {
            regex: `^${up(depth + 1)}(${ORDER.slice(index + 1).join("|")})(/|$)`,
            message: `Folder ${folder} uses only those before it: ${ORDER.slice(0, index).join(", ") || "none"}.`,
        },
    ]),
);

/** The files outside of the folders pod/ that are bundled for pods. They import only types. */
const FOR_PODS =
    "specification/quantity|specification/rights|specification/series|plan/names|plan/commands";

const NO_PULUMI = { regex: "^@pulumi/", message: "Pods have no Pulumi." };

const podsKnowNoDefinitions = [
    ...refusing("pod", (depth) => [
        NO_PULUMI,
        {
            regex: `^${up(depth + 1)}(?!(${FOR_PODS})$)`,
            message: `Folder pod knows no engine and no Pulumi. Of other folders it uses only ${FOR_PODS}.`,
        },
    ]),
    ...refusing("engines/*/pod", (depth) => [
        NO_PULUMI,
        {
            regex: `^${up(depth + 1)}(?!${up(1)}\\w+/pod/|${up(2)}(pod/|(${FOR_PODS})$))`,
            message:
                "An engine's folder pod does not use its definition. Move what both need into that folder.",
        },
    ]),
];

const commandLoadsNoDefinitions = {
    files: ["cli/**/*.ts"],
    rules: {
        "no-restricted-imports": [
            "error",
            {
                patterns: [
                    {
                        regex: "^@pulumi/|/automation/|/components/(?!plan/|pod/|running/(client|transport)$|specification/nearest$)",
                        message: "The command quorum loads neither Pulumi nor an engine.",
                    },
                    {
                        regex: "/automation$",
                        allowTypeImports: true,
                        message: "Only `quorum rehearse` loads the library, when it runs.",
                    },
                ],
            },
        ],
    },
};

/** Syntax that only one file of components/ may use. */
const RESERVED = {
    "components/specification/refusal.ts": {
        selector:
            ":matches(NewExpression[callee.name='RunError'], NewExpression[callee.property.name='RunError'])",
        message: "Throw a Refusal: callers recognise it by its class, and it has no stack.",
    },
    "components/pod/agent/disk.ts": {
        selector: "Identifier[name=/^statfs(Sync)?$/]",
        message:
            "Call spaceOf. In a job call hasRoom or needRoom, which wait for the space of deleted files.",
    },
};

const BACKUP_PROGRAM = "components/{pod,engines/*/pod}/backup/**/*.ts";

/** The backup program knows time only by the pod's clock, so that a simulation can run it. */
const REAL_TIME = [
    "MemberExpression[object.name=/^(Date|performance)$/][property.name='now']",
    "MemberExpression[object.name='AbortSignal'][property.name='timeout']",
    "NewExpression[callee.name='Date'][arguments.length=0]",
    "Identifier[name=/^(setTimeout|setInterval|hrtime|SYSTEM_CLOCK)$/]",
    "ImportDeclaration[source.value=/timers/]",
    "ImportDeclaration[source.value=/(wait|time)$/] > ImportSpecifier[imported.name=/^(sleep|within|now)$/]",
    "CallExpression[callee.name='waitFor'] > ObjectExpression:first-child:not(:has(Property[key.name='clock']))",
].map((selector) => ({ selector, message: "Use the pod's clock." }));

const onlyThePodsClock = {
    files: [BACKUP_PROGRAM],
    // Code outside of pods takes `now` from there.
    ignores: ["components/pod/backup/time.ts"],
    rules: { "no-restricted-syntax": ["error", ...Object.values(RESERVED), ...REAL_TIME] },
};

const restrictedSyntax = ["components/**/*.ts", ...Object.keys(RESERVED)].map((files) => ({
    files: [files],
    rules: {
        "no-restricted-syntax": [
            "error",
            ...Object.entries(RESERVED).flatMap(([owner, syntax]) =>
                owner === files ? [] : [syntax],
            ),
        ],
    },
}));

export default tseslint.config(
    // The rules need types, and those of site/ come from its own packages. `make site` checks them.
    { ignores: ["node_modules", "dist", "site", "**/*.mjs"] },
    ...tseslint.configs.strictTypeChecked,
    {
        // The one of the whole repository: `projectService` would make a program for each of the examples that have their own.
        languageOptions: { parserOptions: { project: "./tsconfig.json" } },
        rules: {
            // A template literal is where numbers and booleans are meant to become text.
            "@typescript-eslint/restrict-template-expressions": [
                "error",
                { allowNumber: true, allowBoolean: true },
            ],
            // Pulumi resources register themselves in their constructors.
            "no-new": "off",
            "@typescript-eslint/no-non-null-assertion": "off",
            "@typescript-eslint/no-confusing-void-expression": [
                "error",
                { ignoreArrowShorthand: true },
            ],
        },
    },
    ...restrictedSyntax,
    onlyThePodsClock,
    ...noImportsUpwards,
    ...podsKnowNoDefinitions,
    commandLoadsNoDefinitions,
    {
        // What node loads before it knows TypeScript: plain scripts.
        files: ["**/*.js", "**/*.cjs"],
        ...tseslint.configs.disableTypeChecked,
        languageOptions: { parserOptions: { project: null }, sourceType: "script" },
        rules: {
            ...tseslint.configs.disableTypeChecked.rules,
            "@typescript-eslint/no-require-imports": "off",
        },
    },
);
