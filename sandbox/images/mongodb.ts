// The images of MongoDB. Debian has none, so the servers and the database tools are conda-forge's builds. mongosh is MongoDB's own npm
// package. All series share one root, and their tags differ in PATH.

import { seriesOf } from "../../components/specification/series.js";
import { installCommand } from "../conda.js";
import { databaseRoot } from "./debian.js";
import { withRebuild, type ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts, withBash, withoutLacking } from "./vendor.js";

const VENDOR = vendorFacts("mongodb");
/** The first is of the default series. */
export const RELEASES = ["8.0.23", "7.0.34", "8.3.7"];

export const mongodbImage = (version: string): string => `localhost/mongo:${seriesOf(version)}`;

/** The folders with the programs of a release. */
export const mongodbPrograms = (release = RELEASES[0]!): string[] => [
    `/opt/${release}/bin`,
    "/opt/tools/bin",
    "/opt/mongosh/node_modules/.bin",
];

export const mongodb: ImageRecipe = {
    name: "mongodb",
    tags: RELEASES.flatMap((release) => {
        const PATH = [VENDOR.environment.PATH, ...mongodbPrograms(release)].join(":");
        return withRebuild(mongodbImage(release), { Env: asEnv({ ...VENDOR.environment, PATH }) });
    }),
    root: databaseRoot({
        user: "mongodb",
        home: "/data/db",
        packages: ["nodejs"],
        after: [
            ...RELEASES.map((release) =>
                installCommand(`"$1"/opt/${release}`, [`mongodb=${release}`]).join(" "),
            ),
            installCommand('"$1"/opt/tools', ["mongo-tools=100.13.0"]).join(" "),
            'rm -rf "$1"/opt/*/{include,share,man,lib/*.a,bin/{mongos,mongoexport,mongofiles,mongoimport,mongostat,mongotop,bsondump}}',
            'npm install --prefix "$1"/opt/mongosh --ignore-scripts --omit=optional --no-audit --no-fund mongosh@2.12.0',
            // Each node gets a link to every file.
            'find "$1"/opt/mongosh -type f "(" -name "*.map" -o -name "*.ts" -o -name "*.md" ")" -delete',
            ...withoutLacking(VENDOR),
            ...withBash(VENDOR),
        ],
    }),
    usually: 180,
    needsMicromamba: true,
};
