// The image of PgBouncer, from Debian.

import { databaseRoot } from "./debian.js";
import { withRebuild, type ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts } from "./vendor.js";

export const pooler: ImageRecipe = {
    name: "pooler",
    tags: withRebuild("localhost/pgbouncer:1.25", {
        User: "65534:65534",
        Env: asEnv(vendorFacts("pooler").environment),
        Cmd: ["pgbouncer", "/etc/pgbouncer/pgbouncer.ini"],
    }),
    root: databaseRoot({
        user: "postgres",
        home: "/var/lib/postgresql",
        packages: ["pgbouncer"],
        after: [],
    }),
    usually: 40,
};
