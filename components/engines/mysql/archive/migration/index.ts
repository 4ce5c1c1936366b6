// Brings a database along from any MySQL server: a copy of exact values (copy.ts), and then a replication channel on the primary (link.ts).

import type { Workshop } from "../../../archive/database";
import type { Migration } from "../../../archive/migration/link";
import { copy } from "./copy";
import { alteration } from "./fence";
import { MysqlLink } from "./link";

export const migrationOf = (workshop: Workshop): Migration => ({
    copy: (source, data, passwordOf) => copy(workshop, source, data, passwordOf),
    link: (source, cluster) => new MysqlLink(source, cluster, workshop.kind.database),
    reopening: (source) => alteration(source, false),
});
