// Reads the ConfigMap with the members' reports. Every member may write to it, so nothing in it is used unchecked.

import * as z from "zod";
import { type Description, DESCRIPTION_ANNOTATION } from "../../components/plan/description";
import type { Report } from "../../components/pod/report";
import type { Snapshot } from "./snapshot";

/** A longer text is cut, so that it cannot push the three answers off the screen. */
const LONGEST_TEXT = 1000;

const text = z.string().transform((value) => value.slice(0, LONGEST_TEXT));
const time = z.iso.datetime();
/** Names become parts of requests, and of commands that people copy. */
const name = z.string().regex(/^[a-z0-9-]+$/);

const REPORT: z.ZodType<Report> = z.object({
    at: time,
    server: z
        .object({
            role: z.enum(["primary", "replica", "peer"]).optional(),
            unready: text.optional(),
            acceptsWrites: z.boolean(),
            counts: z.boolean(),
            quorum: z.number(),
            needsManualFailover: z.literal(true).optional(),
            // JSON has `null` for a number that is not finite.
            lagSeconds: z.number().optional().catch(undefined),
            version: text.optional(),
        })
        .optional(),
    silence: text.optional(),
    waiting: z.object({ reason: text, remedy: text.optional() }).optional(),
    standing: z
        .object({
            role: z.enum(["primary", "replica"]).optional(),
            work: z.array(
                z.object({
                    kind: z.enum(["schema change", "gives a copy", "gets a copy"]),
                    what: text,
                    seconds: z.number().optional(),
                    percent: z.number().optional(),
                }),
            ),
            delay: text.optional(),
            mayBeChosen: z.boolean().optional(),
        })
        .optional(),
    failedLogins: z
        .array(
            z.object({
                service: name,
                cause: z.enum(["password", "server", "network"]),
                message: text,
            }),
        )
        .optional(),
    disk: z.object({ free: z.number(), size: z.number(), isFull: z.boolean() }).optional(),
    growth: z
        .object({
            limit: z.number(),
            requested: z.number(),
            capacity: z.number(),
            pendingSince: z.number().optional(),
        })
        .optional(),
    certificates: z.object({ member: time, authority: time }).optional(),
    problems: z.array(
        z.object({ what: text, remedy: text, forbidsRestart: z.literal(true).optional() }),
    ),
});

const DESCRIPTION: z.ZodType<Description> = z.object({
    title: text,
    container: name,
    port: z.int(),
    consolePort: z.int().optional(),
    followsRecord: z.boolean(),
    services: z.array(name),
    members: z.array(
        z.object({ name, role: name, zone: text, isRemote: z.boolean(), podHash: name.optional() }),
    ),
    disks: z.object({ canGrow: z.boolean(), isBoundAtOnce: z.boolean() }),

    backup: z
        .object({
            hasDumps: z.boolean(),
            periods: z.object({ base: z.number(), verification: z.number() }),
        })
        .optional(),
    migration: z.object({ host: text, database: text, clusterDomain: text }).optional(),
});

function parsed<T>(schema: z.ZodType<T>, json = ""): T | undefined {
    try {
        return schema.parse(JSON.parse(json));
    } catch {
        return undefined;
    }
}

/** A member's last report, however old it is. `undefined` if there is none, or if it is malformed. */
export const reportOf = ({ reports }: Snapshot, member: string): Report | undefined =>
    parsed(REPORT, reports?.data?.[member]);

export const descriptionOf = ({ reports }: Pick<Snapshot, "reports">): Description | undefined =>
    parsed(DESCRIPTION, reports?.metadata.annotations?.[DESCRIPTION_ANNOTATION]);
