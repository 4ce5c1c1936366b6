// The images that the sandbox can build, and those that each engine or add-on needs.

import type { ToolName } from "../tools.js";
import { backup, RCLONE_IMAGE } from "./backup.js";
import { base } from "./base.js";
import { cockroachdb } from "./cockroachdb.js";
import { kaiwudb } from "./kaiwudb.js";
import { kine } from "./kine.js";
import { mongodb } from "./mongodb.js";
import { mongodbExporter, monitoring } from "./monitoring.js";
import { mysql, previousMysql } from "./mysql.js";
import { node, NODE_IMAGE } from "./node.js";
import { olderServers } from "./older-servers.js";
import { pooler } from "./pooler.js";
import { postgresql } from "./postgresql.js";
import type { ImageRecipe } from "./recipe.js";
import { s3Server } from "./s3-server.js";
import { yugabytedb } from "./yugabytedb.js";

export const RECIPES: readonly ImageRecipe[] = [
    base,
    mysql,
    previousMysql,
    postgresql,
    cockroachdb,
    kaiwudb,
    kine,
    mongodb,
    mongodbExporter,
    monitoring,
    node,
    olderServers,
    pooler,
    s3Server,
    yugabytedb,
    backup,
];

/** The images in every sandbox: one for the sandbox's own pods, and one in which Quorum's programs run. */
export const IN_EVERY_SANDBOX: readonly ImageRecipe[] = [base, node];

/** The values of the keys that name images beside the members' own. */
export const HELPER_IMAGES = {
    agentImage: NODE_IMAGE,
    rcloneImage: RCLONE_IMAGE,
} as const;

/** Engine or add-on -> its recipe. Names that are not listed have no sandbox image. */
const RECIPE_OF: Readonly<Record<string, ImageRecipe>> = {
    mysql,
    postgresql,
    cockroachdb,
    kaiwudb,
    kine,
    mongodb,
    monitoring,
    "mongodb-monitoring": mongodbExporter,
    "mysql-monitoring": monitoring,
    "postgresql-monitoring": monitoring,
    pooler,
    yugabytedb,
    backup,
};

/** The add-ons that name their image in a key of their own. */
export const ADDONS = ["kine", "monitoring", "pooler"] as const;

/** The name of an add-on's recipe for this engine. It has the engine in it if the engine decides the image; `undefined` for an engine without an exporter. */
export function addonFor(engine: string, addon: string): string | undefined {
    const name = addon === "monitoring" ? `${engine}-${addon}` : addon;
    return name in RECIPE_OF ? name : undefined;
}

/** The tools whose binaries these recipes copy, and the object store for backups. */
export function toolsFor(recipes: readonly ImageRecipe[]): ToolName[] {
    return [
        ...(recipes.includes(kine) ? (["kine"] as const) : []),
        ...(recipes.includes(backup) ? (["versitygw"] as const) : []),
        ...(recipes.includes(monitoring) ? (["prometheus-operator-crds"] as const) : []),
        ...(recipes.includes(mongodbExporter) ? (["mongodb_exporter"] as const) : []),
        // Simulators contain etcd.
        ...(recipes.some(({ root }) => root.kind === "program") ? (["etcd"] as const) : []),
    ];
}

/** The recipe of an engine or add-on, or undefined. */
export function recipeFor(name: string): ImageRecipe | undefined {
    return RECIPE_OF[name];
}

/** The default image of an engine or add-on in the sandbox, or undefined. */
export function imageFor(name: string): string | undefined {
    return RECIPE_OF[name]?.tags[0]?.reference;
}

/** The recipe that builds this image, or undefined. */
export function recipeOfImage(reference: string): ImageRecipe | undefined {
    return RECIPES.find((recipe) => recipe.tags.some((tag) => tag.reference === reference));
}

/** True if an image contains a simulator in place of a database. Images from outside of the sandbox never do. */
export function isSimulator(reference: string): boolean {
    return recipeOfImage(reference)?.root.kind === "program";
}
