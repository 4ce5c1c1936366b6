// The registry of add-ons and their rules.

import type { AddonName } from "../../specification/spec";
import type { AddOn } from "./addon";
import { backup } from "./backup";
import { kine } from "./kine";
import { monitoring } from "./monitoring";
import { pooler } from "./pooler";

/** The rules of each add-on. */
export const ADDONS = { backup, kine, monitoring, pooler } satisfies Readonly<
    Record<AddonName, AddOn>
>;
