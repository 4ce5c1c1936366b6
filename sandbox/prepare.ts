// Steps from a bare machine to a running sandbox, in their order.

import { startSandbox } from "./cluster/cluster.js";
import type { Form } from "./cluster/plan.js";
import { durationOf } from "./duration.js";
import { SandboxError } from "./failure.js";
import { ensureImages, isMade } from "./images.js";
import { IN_EVERY_SANDBOX, recipeFor, recipeOfImage, RECIPES, toolsFor } from "./images/index.js";
import type { ImageRecipe } from "./images/recipe.js";
import { ensurePackages, missingPackages, requireRoot } from "./packages.js";
import type { ProgressStep } from "./progress.js";
import { CLUSTER_TOOLS, ensureTools, missingTools } from "./tools.js";

/** The recipes for these engines, add-ons and images. Throws for a name without a recipe. */
export function recipesFor(names: readonly string[]): ImageRecipe[] {
    const found = names.map((name) => {
        const recipe = recipeFor(name) ?? recipeOfImage(name);
        if (recipe === undefined) {
            const known = RECIPES.flatMap(({ tags }) => tags.map(({ reference }) => reference));
            throw new SandboxError(
                `The sandbox has no image for "${name}". It uses no container registry, ` +
                    `and can build only ${known.join(", ")}. ` +
                    `On your own Kubernetes cluster, "pulumi up" accepts any image.`,
            );
        }
        return recipe;
    });
    return [...new Set([...IN_EVERY_SANDBOX, ...found])];
}

/** All steps up to running sandboxes of these forms, with the images of these recipes. `meanwhile` runs while images are built. */
export function sandboxSteps(
    forms: readonly Form[],
    recipes: readonly ImageRecipe[],
    meanwhile?: ProgressStep["work"],
): ProgressStep[] {
    return [
        { title: "Debian packages", work: ensurePackages },
        {
            title: "Tools and images",
            work: async (report) => {
                await ensureTools([...CLUSTER_TOOLS, ...toolsFor(recipes)], report);
                // The build of an image uses one processor, and often waits for the network.
                await Promise.all([ensureImages(recipes, report), meanwhile?.(report)]);
            },
        },
        {
            title: "Sandbox",
            work: async (report) => {
                requireRoot();
                for (const form of forms) await startSandbox(recipes, report, form);
            },
        },
    ];
}

/** Seconds, estimated for two cores. */
const USUALLY = { packages: 40, start: 120 };

/** What `make up` will do on this machine, and how long that takes. */
export async function announcementOf(recipes: readonly ImageRecipe[]): Promise<string> {
    const tools = await missingTools([...CLUSTER_TOOLS, "pulumi", ...toolsFor(recipes)]);
    // A machine that cannot download the CLI cannot download its provider either.
    if (tools.some(({ tool, source }) => tool.name === "pulumi" && source !== tool.sources[0])) {
        tools.push(...(await missingTools(["pulumi-kubernetes"])));
    }
    const packages = missingPackages();
    const steps: (readonly [string, number])[] = [
        ...(packages.length > 0
            ? [[`install Debian's ${packages.join(", ")}`, USUALLY.packages] as const]
            : []),
        ...tools.map(
            ({ tool, source }) =>
                [`get ${tool.name} from ${source.title}`, source.seconds] as const,
        ),
        ...recipes
            .filter((recipe) => !isMade(recipe))
            .map(({ name, usually }) => [`build the image ${name}`, usually] as const),
        ["start a local Kubernetes, and the database on it", USUALLY.start],
    ];
    const total = steps.reduce((sum, [, seconds]) => sum + seconds, 0);
    return [
        `This takes about ${durationOf(total)} on two cores. After an interruption, the same command continues.`,
        ...steps.map(([what, seconds]) => `${durationOf(seconds).padStart(8)}  ${what}`),
        "",
    ].join("\n");
}
