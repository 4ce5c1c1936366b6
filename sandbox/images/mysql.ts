// The image of MySQL 9.7, from Debian: the server, its plugins and the client `mysql`, without MySQL Router and MySQL Shell. And
// the image of 8.4, from which tests upgrade.

import { installCommand } from "../conda.js";
import { DATABASE_USER_ID, databaseRoot } from "./debian.js";
import { withRebuild, type ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts, withBash, withoutLacking } from "./vendor.js";

const VENDOR = vendorFacts("mysql");

/** Each contains a copy of the client library: 100 MB that no member uses. */
const UNUSED_PROGRAMS = [
    "ibd2sdi",
    "innochecksum",
    "my_print_defaults",
    "myisam*",
    "mysql_config_editor",
    "mysql_migrate_keyring",
    "mysql_secure_installation",
    "mysqlimport",
    "mysqlshow",
    "mysqlslap",
    "perror",
];

export const mysql: ImageRecipe = {
    name: "mysql",
    tags: withRebuild("localhost/mysql:9.7", {
        User: `${DATABASE_USER_ID}:${DATABASE_USER_ID}`,
        Env: asEnv(VENDOR.environment),
        Cmd: ["mysqld"],
    }),
    root: databaseRoot({
        user: "mysql",
        home: "/var/lib/mysql",
        packages: ["mysql-server-core", "mysql-client-core", "tzdata"],
        after: [
            ...withoutLacking(VENDOR),
            ...withBash(VENDOR),
            // The server would read Debian's defaults before ours.
            'rm -rf "$1"/etc/mysql "$1"/usr/share/mysql-test',
            `rm -f ${UNUSED_PROGRAMS.map((name) => `"$1"/usr/bin/${name}`).join(" ")}`,
            // Only the packages' own scripts need these, and they are of no use in a container.
            'rm -rf "$1"/usr/share/perl "$1"/usr/lib/*/perl "$1"/usr/lib/*/libperl.so*',
            'install -d -o 999 -g 999 "$1"/var/lib/mysql "$1"/run/mysqld',
        ],
    }),
    usually: 60,
};

export const PREVIOUS_MYSQL = { version: "8.4.2", image: "localhost/mysql:8.4" } as const;
const PREFIX = "/opt/mysql";

/** Debian has no 8.4, so this is conda-forge's build. */
export const previousMysql: ImageRecipe = {
    name: "mysql-8.4",
    tags: [
        {
            reference: PREVIOUS_MYSQL.image,
            config: {
                User: `${DATABASE_USER_ID}:${DATABASE_USER_ID}`,
                Env: [`PATH=${PREFIX}/bin:/usr/bin:/bin`],
            },
        },
    ],
    root: databaseRoot({
        user: "mysql",
        home: "/var/lib/mysql",
        packages: ["tzdata"],
        after: [
            [
                ...installCommand(
                    `"$1"${PREFIX}`,
                    ["server", "client"].map((part) => `mysql-${part}=${PREVIOUS_MYSQL.version}`),
                ),
                // The programs contain the path at which they will be.
                `--relocate-prefix ${PREFIX}`,
            ].join(" "),
            `rm -rf "$1"${PREFIX}/{include,man,share/doc,lib/*.a}`,
            // The output of this build begins with some random bytes. So servers of this image have no named time zones.
            `rm "$1"${PREFIX}/bin/mysql_tzinfo_to_sql`,
        ],
    }),
    usually: 90,
    isOnRequest: true,
    needsMicromamba: true,
};
