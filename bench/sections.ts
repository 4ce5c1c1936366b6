// The sections of `make bench`, in the order in which they run and stand in docs/benchmarks.md.
import { backup } from "./backup.js";
import { busy } from "./busy.js";
import { forming } from "./forming.js";
import { gaps } from "./gaps.js";
import { kine } from "./kine.js";
import type { Section } from "./measure.js";
import { migration } from "./migration.js";
import { monitoring } from "./monitoring.js";
import { preview } from "./preview.js";
import { rest } from "./rest.js";
import { upgrade } from "./upgrade.js";

export const SECTIONS: readonly Section[] = [
    preview,
    forming,
    rest,
    gaps,
    busy,
    backup,
    migration,
    monitoring,
    upgrade,
    kine,
];
