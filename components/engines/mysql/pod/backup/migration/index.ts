// Brings a database along from any MySQL server: a copy of exact values (copy.ts), and then a replication channel on the primary (link.ts).

import type { BackupContext } from "../../../../../pod/backup/database";
import type { Migration } from "../../../../../pod/backup/migration/link";
import { copy } from "./copy";
import { alteration } from "./fence";
import { MysqlLink } from "./link";

export const migrationOf = (context: BackupContext): Migration => ({
    copy: (source, data, passwordOf) => copy(context, source, data, passwordOf),
    link: (source, cluster) => new MysqlLink(context.clock, source, cluster, context.kind.database),
    reopening: (source) => alteration(source, false),
});
