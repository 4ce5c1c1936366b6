// The images for the add-on monitoring: Debian's Prometheus, Alertmanager and exporters, and MongoDB's exporter from its source. Each
// exporter has the path that it has in its maker's image.

import { binary, toolVersion } from "../tools.js";
import { SLIM } from "./debian.js";
import type { ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts } from "./vendor.js";

export const PROMETHEUS_IMAGE = "localhost/prometheus:sid";

const config = {
    User: "65534:65534",
    Env: asEnv(vendorFacts("postgresql-monitoring").environment),
};

export const monitoring: ImageRecipe = {
    name: "monitoring",
    tags: [
        { reference: "localhost/exporters:sid", config },
        { reference: PROMETHEUS_IMAGE, config },
    ],
    root: {
        kind: "debian",
        suite: "sid",
        packages: ["", "-alertmanager", "-mysqld-exporter", "-postgres-exporter"].map(
            (suffix) => `prometheus${suffix}`,
        ),
        before: [],
        after: [
            'ln -s prometheus-mysqld-exporter "$1"/usr/bin/mysqld_exporter',
            'ln -s prometheus-postgres-exporter "$1"/usr/bin/postgres_exporter',
            'rm -f "$1"/usr/bin/{promtool,amtool}',
            ...SLIM,
        ],
    },
    usually: 60,
};

export const mongodbExporter: ImageRecipe = {
    name: "mongodb-exporter",
    tags: [
        {
            reference: `localhost/mongodb_exporter:${toolVersion("mongodb_exporter")}`,
            config: { User: "65535:65535", Entrypoint: ["/mongodb_exporter"] },
        },
    ],
    root: {
        kind: "files",
        files: { "/mongodb_exporter": binary("mongodb_exporter") },
        programs: [],
        folders: [],
        links: {},
    },
    usually: 2,
};
