// The image of MySQL 9.7, from Debian: the server, its plugins and the client `mysql`, without MySQL Router and MySQL Shell.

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
