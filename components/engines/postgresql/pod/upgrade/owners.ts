// The code of owners that a major upgrade would run as the superuser. pg_upgrade creates all objects as the superuser, and the server
// evaluates some expressions for that. The update of an extension finds functions by their names.

import { type Code, ownersRefusal } from "../../../../pod/owners";
import { Refused } from "../../../../pod/log";
import type { Allowed } from "../../../../pod/plans";
import type { Tools } from "../../../../pod/pod";
import { type AskNames, DATABASES } from "./databases";
import { commandOf } from "./pg-upgrade";

/** Selects each role that is no superuser, with an object of it. `found` selects these pairs; the role 0 is PUBLIC. */
const ownedIn = (found: string): string =>
    `SELECT DISTINCT json_build_object('owner', coalesce(rolname, 'PUBLIC'), 'what', what)::text AS name
        FROM (${found}) AS found (role, what) LEFT JOIN pg_roles r ON r.oid = role WHERE rolsuper IS NOT TRUE ORDER BY 1`;

/** No dump has temporary objects. */
const isLasting = (schema: string): string => `NOT pg_is_other_temp_schema(${schema})`;

/**
 * Every function counts on which anything depends, except for objects that the server only parses: triggers, views, policies, plain
 * defaults, and owners' functions. So does one with the name of a superuser's function, for which a call in a dump can be taken.
 * The languages 12 and 13 are `internal` and `c`, in which no owner can write.
 */
const FUNCTIONS = `SELECT proowner, 'function ' || p.oid::regprocedure FROM pg_proc p
    WHERE p.oid >= 16384 AND prolang NOT IN (12, 13) AND ${isLasting("pronamespace")} AND (
        EXISTS (SELECT FROM pg_depend WHERE (refclassid, refobjid) = (p.tableoid, p.oid)
            AND classid <> ALL ('{pg_trigger,pg_event_trigger,pg_rewrite,pg_policy}'::regclass[])
            AND NOT EXISTS (SELECT FROM pg_attrdef a JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
                WHERE (a.tableoid, a.oid) = (classid, objid) AND attgenerated = '')
            AND NOT EXISTS (SELECT FROM pg_proc o JOIN pg_roles r ON r.oid = o.proowner WHERE (o.tableoid, o.oid) = (classid, objid) AND NOT rolsuper))
        OR EXISTS (SELECT FROM pg_proc o JOIN pg_roles r ON r.oid = o.proowner WHERE (o.proname, o.pronamespace) = (p.proname, p.pronamespace) AND rolsuper))`;

/** The server checks a domain for each constant of its array type, also in a view. Some of its own functions run a query, or write a file. */
const DOMAINS = String.raw`SELECT typowner, 'domain ' || t.oid::regtype FROM pg_constraint JOIN pg_type t ON t.oid = contypid
    WHERE t.oid >= 16384 AND ${isLasting("typnamespace")} AND EXISTS (
        SELECT FROM regexp_matches(conbin::text, ':(?:op)?funcid (\d+)', 'g') AS called (id) JOIN pg_proc p ON p.oid = id[1]::oid WHERE provolatile <> 'i')`;

const IN_SCHEMA = ownedIn(`${FUNCTIONS} UNION ALL ${DOMAINS}`);

/** Whoever can create something in the schema of an extension or of one that it requires, or has done so. */
const reaching = (extension: number): string =>
    ownedIn(`SELECT CASE role WHEN 'pg_database_owner'::regrole THEN datdba ELSE role END, format('schema %I of extension %I', nspname, e.extname)
        FROM pg_extension e, pg_extension searched JOIN pg_namespace n ON n.oid = searched.extnamespace, pg_database, LATERAL (
            SELECT nspowner UNION SELECT grantee FROM aclexplode(nspacl) WHERE privilege_type = 'CREATE'
            UNION SELECT proowner FROM pg_proc WHERE pronamespace = n.oid UNION SELECT oprowner FROM pg_operator WHERE oprnamespace = n.oid
            UNION SELECT typowner FROM pg_type WHERE typnamespace = n.oid) AS roles (role)
        WHERE e.oid = ${extension} AND datname = current_database()
            AND searched.oid IN (SELECT e.oid UNION SELECT refobjid FROM pg_depend WHERE (classid, objid, refclassid) = (e.tableoid, e.oid, e.tableoid))`);

const EXTENSIONS = `SELECT json_build_object('id', oid::bigint, 'name', extname, 'version', extversion)::text AS name FROM pg_extension ORDER BY oid`;

const parsed = <Row>(rows: readonly string[]): Row[] => rows.map((row) => JSON.parse(row) as Row);

/** An extension of which the new version has another release. */
export interface Update {
    readonly name: string;
    /** What its update could run. Nothing for a trusted extension: its makers have written the scripts for a hostile owner. */
    readonly code: readonly Code[];
}

/** Finds owners' code, for an upgrade to one major version. A server of any version may answer. */
export class OwnersCode {
    private shared: Promise<string> | undefined;
    private readonly controls = new Map<string, Promise<string>>();

    public constructor(
        private readonly tools: Tools,
        private readonly major: string,
        /** The owners that quorum:allowChanges names. */
        private readonly allowed: Allowed,
    ) {}

    /** All that the upgrade could run in one database. */
    public async in(ask: AskNames, database: string): Promise<Code[]> {
        const updates = await this.updatesIn(ask, database);
        return [
            ...(await this.find(ask, database, IN_SCHEMA)),
            ...updates.flatMap(({ code }) => code),
        ];
    }

    public async updatesIn(ask: AskNames, database: string): Promise<Update[]> {
        const updates: Update[] = [];
        type Installed = Record<"name" | "version", string> & { id: number };
        for (const { id, name, version } of parsed<Installed>(await ask(database, EXTENSIONS))) {
            const control = await this.controlOf(name);
            const valueOf = (key: string) =>
                new RegExp(`^\\s*${key}\\s*=?\\s*'?([^'\\s#]+)`, "m").exec(control)?.[1];
            if ((valueOf("default_version") ?? version) === version) continue;
            const isTrusted = /^(true|on|yes|1)$/i.test(valueOf("trusted") ?? "");
            updates.push({
                name,
                code: isTrusted ? [] : await this.find(ask, database, reaching(id)),
            });
        }
        return updates;
    }

    /** Why that code may not run, with the remedy; `undefined` if it may. */
    public refusalOf(code: readonly Code[]): string | undefined {
        const remedy =
            "Remove that use of the function or domain, or move the extension to a schema of the superuser";
        return ownersRefusal(code, this.allowed, remedy);
    }

    /** @throws Refused unless that code may run. */
    public refuse(code: readonly Code[]): void {
        const refusal = this.refusalOf(code);
        if (refusal !== undefined) throw new Refused(refusal);
    }

    /** The same for all databases of a server. No client may be connected, because an owner could add code afterwards. */
    public async refuseAny(ask: AskNames): Promise<void> {
        const found: Code[] = [];
        for (const database of await ask("postgres", DATABASES))
            found.push(...(await this.in(ask, database)));
        this.refuse(found);
    }

    private async find(ask: AskNames, database: string, query: string): Promise<Code[]> {
        return parsed<Code>(await ask(database, query)).map(({ owner, what }) => ({
            owner,
            what: `${what} in database ${JSON.stringify(database)}`,
        }));
    }

    /** Empty for an extension that the new version lacks. Other checks refuse that. */
    private controlOf(name: string): Promise<string> {
        const { tools, major, controls } = this;
        const read = async () => {
            this.shared ??= tools.run(commandOf(major, "pg_config", "--sharedir"));
            const file = `${(await this.shared).trim()}/extension/${name}.control`;
            return tools.run(["bash", "-c", '[[ ! -e $0 ]] || cat "$0"', file]);
        };
        if (!controls.has(name)) controls.set(name, read());
        return controls.get(name)!;
    }
}
