// The image of PostgreSQL 18 from Debian, with Spilo's release of Patroni from PyPI.

import { DATABASE_USER_ID, databaseRoot } from "./debian.js";
import { withRebuild, type ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts, withoutLacking } from "./vendor.js";

const VENDOR = vendorFacts("postgresql");
const PYTHON = '"$1"/usr/lib/python3/dist-packages';

export const postgresql: ImageRecipe = {
    name: "postgresql",
    tags: withRebuild("localhost/postgresql:18", {
        User: `${DATABASE_USER_ID}:${DATABASE_USER_ID}`,
        Env: asEnv(VENDOR.environment),
        Cmd: ["patroni"],
    }),
    root: databaseRoot({
        user: "postgres",
        home: "/var/lib/postgresql",
        // curl is for `make bench`, which runs Patroni without Quorum. Quorum's own scripts bring their own curl.
        packages: ["postgresql-18", "postgresql-client-18", "patroni", "curl", "locales"],
        before: [
            // Otherwise Debian would create a database cluster inside the image.
            'mkdir -p "$1"/etc/postgresql-common && echo create_main_cluster=false > "$1"/etc/postgresql-common/createcluster.conf',
        ],
        after: [
            ...withoutLacking(VENDOR),
            'chroot "$1" localedef --inputfile=en_US --charmap=UTF-8 en_US.UTF-8',
            // Debian's package brings the dependencies and the commands.
            `pip3 install --quiet --no-deps --no-compile --target "$1"/tmp/pip patroni==${VENDOR.versions.patroni!}`,
            `rm -r ${PYTHON}/patroni`,
            `mv "$1"/tmp/pip/patroni ${PYTHON}`,
            'chroot "$1" /usr/bin/python3 -m compileall -q /usr/lib/python3/dist-packages/patroni',
            'install -d -o 999 -g 999 "$1"/var/lib/postgresql "$1"/run/postgresql',
        ],
    }),
    usually: 90,
};
