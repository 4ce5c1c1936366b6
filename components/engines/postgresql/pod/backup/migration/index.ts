// Brings a database along from any PostgreSQL server: a copy of a snapshot, and logical replication from that snapshot on.

import type { BackupContext } from "../../../../../pod/backup/database";
import type { Migration } from "../../../../../pod/backup/migration/link";
import { copy } from "./copy";
import { opening } from "./fence";
import { PostgresqlLink } from "./link";
import { outsideOf } from "./old-server";

export const migrationOf = (context: BackupContext): Migration => ({
    copy: (source, data, passwordOf) => copy(context, source, data, passwordOf),
    link: (source, cluster) => new PostgresqlLink(context, source, cluster),
    reopening: (source) => `${opening(source.database)} (in database ${outsideOf(source)})`,
});
