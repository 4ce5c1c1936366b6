// Brings a database along from any PostgreSQL server: a copy of a snapshot, and logical replication from that snapshot on.

import type { Workshop } from "../../../archive/database";
import type { Migration } from "../../../archive/migration/link";
import { copy } from "./copy";
import { opening } from "./fence";
import { PostgresqlLink } from "./link";
import { outsideOf } from "./old-server";

export const migrationOf = (workshop: Workshop): Migration => ({
    copy: (source, data, passwordOf) => copy(workshop, source, data, passwordOf),
    link: (source, cluster) => new PostgresqlLink(workshop, source, cluster),
    reopening: (source) => `${opening(source.database)} (in database ${outsideOf(source)})`,
});
