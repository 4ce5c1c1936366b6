// Describes the old and the new database for the comparison.
//
// A server prints views, conditions and defaults from their parsed form. That text differs between releases, and can change by a dump. So
// the copy records each pair of such texts that differ although one was made from the other. Later a pair counts as equal only while both
// texts are as recorded.

import { createHash } from "node:crypto";
import type { Both, Descriptions } from "../../../archive/migration/link";
import { about } from "../../../archive/migration/source";
import { majorOfServer } from "./obstacles";
import { relations } from "./relations";
import {
    describeRoles,
    FOLLOWER,
    newName,
    notesOnRoles,
    planRoles,
    rolesOf,
    withoutOwn,
} from "./roles";
import { propertiesOf } from "./schema";
import type { Session } from "./session";
import { describeSettings } from "./settings";

/** The table with the hashes of these pairs, in the new cluster's database `postgres`. */
export const PAIRS = `public.${FOLLOWER}_pairs`;

/** `isRecorded` says whether the pair of printed texts with this hash counts as equal. */
export async function describe(
    sessions: Both<Session>,
    application: string,
    isRecorded: (pair: string) => boolean,
): Promise<Descriptions> {
    const roles = {
        old: await rolesOf(sessions.old),
        new: withoutOwn(await rolesOf(sessions.new)),
    };
    const hasMaintain = (await majorOfServer(sessions.old)) >= 17;
    const names = Object.fromEntries(roles.old.map(({ name }) => [name, newName(name)]));
    const [before, after] = await Promise.all([
        propertiesOf(sessions.old, { names, hasMaintain }),
        propertiesOf(sessions.new, { names: {}, hasMaintain }),
    ]);
    const settings = await describeSettings(sessions);
    const current = new Map([
        ...after.map(({ key, value }) => [key, value] as const),
        ...describeRoles(roles.new, (name) => name),
        ...settings.new,
    ]);
    const translated = before.map(({ key, value, isPrinted }) => {
        const other = current.get(key);
        const isPair = isPrinted && other !== undefined && other !== value;
        const hash = () =>
            createHash("sha256")
                .update(JSON.stringify([key, value, other]))
                .digest("hex");
        return [key, isPair && isRecorded(hash()) ? other : value] as const;
    });
    const notes = [
        ...notesOnRoles(roles.old, roles.new, application),
        ...(await notesOnData(sessions.old)),
    ];
    return {
        old: new Map([
            ...translated,
            ...describeRoles(planRoles(roles.old, application), newName),
            ...settings.old,
        ]),
        new: current,
        notes: notes.filter((note) => typeof note === "string"),
    };
}

/** Tables with a stored column that a function of the database computes. COPY cannot read such a column. */
const COMPUTED = `relkind = 'r' AND EXISTS (SELECT FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
    WHERE adrelid = c.oid AND attgenerated = 's' AND EXISTS (SELECT FROM pg_depend WHERE refclassid = 'pg_proc'::regclass AND refobjid >= 16384
        AND (objid = pg_attrdef.oid OR (objid, objsubid) = (c.oid, attnum::int))))`;

async function notesOnData(old: Session) {
    return [
        about(
            await relations(old, "relkind = 'm' AND relispopulated"),
            (names) =>
                `the materialized views ${names} have the rows of the copy, and are not compared: refresh them`,
        ),
        about(
            await relations(old, COMPUTED),
            (names) =>
                `the generated columns of ${names} are computed again, and their values are not compared`,
        ),
        about(
            await old.column("SELECT unnest(extconfig)::regclass::text FROM pg_extension"),
            (names) =>
                `${names} belong to extensions: they have the rows of the copy, and are not followed or compared`,
        ),
        about(
            await old.column(`SELECT pubname::text FROM pg_publication WHERE pubname !~ '^quorum_'
                UNION SELECT subname::text FROM pg_subscription WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())`),
            (names) =>
                `the publications and subscriptions ${names} do not come along: create them after the cutover`,
        ),
    ];
}
