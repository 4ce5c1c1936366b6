// The image of a real MongoDB, for the test of its dumps. Debian has no MongoDB. The server and the database tools are conda-forge's
// builds, and mongosh is MongoDB's own npm package. It needs micromamba on the machine, so it is built only when it is asked for.

import { installCommand } from "../conda.js";
import { databaseRoot } from "./debian.js";
import type { ImageRecipe } from "./recipe.js";

export const MONGODB_SERVER = { version: "8.0.23", image: "localhost/mongo:8.0.23" } as const;

const PACKAGES = [`mongodb=${MONGODB_SERVER.version}`, "mongo-tools=100.13.0"];
const MONGOSH = "mongosh@2.12.0";
const PREFIX = "/opt/mongodb";

export const mongodbServer: ImageRecipe = {
    name: "mongodb-server",
    tags: [
        {
            reference: MONGODB_SERVER.image,
            config: { Env: [`PATH=/usr/local/bin:/usr/bin:/bin:${PREFIX}/bin`, "LANG=C.UTF-8"] },
        },
    ],
    root: databaseRoot({
        user: "mongodb",
        home: "/tmp",
        packages: ["nodejs"],
        after: [
            installCommand(`"$1"${PREFIX}`, PACKAGES).join(" "),
            `rm -rf "$1"${PREFIX}/{include,share,man,bin/{mongos,mongoexport,mongofiles,mongoimport,mongostat,mongotop,bsondump}}`,
            `npm install --prefix "$1"/opt/mongosh --ignore-scripts --omit=optional --no-audit --no-fund ${MONGOSH}`,
            'ln -s /opt/mongosh/node_modules/.bin/mongosh "$1"/usr/local/bin/mongosh',
        ],
    }),
    usually: "3 min",
    isOnRequest: true,
};
