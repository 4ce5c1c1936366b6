// A database of the superuser, without a role for the application. The new application's user gets the rights of that former superuser.
import { afterAll, expect, test } from "vitest";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { Move } from "./move.js";

const bench = new Bench();
afterAll(() => bench.close());

const TRIGGER = `CREATE OR REPLACE FUNCTION public.audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM public.note(); END';
    CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION public.audit()`;

test("an event trigger that is created again after the cutover gives the application's user no right", async () => {
    const old = await Server.old(bench, "postgresql");
    await old.run("CREATE DATABASE shop");
    const move = new Move(bench, old);
    await move.run(
        "old",
        `CREATE TABLE kept (id int PRIMARY KEY); CREATE FUNCTION note() RETURNS void LANGUAGE plpgsql AS 'BEGIN END'; ${TRIGGER}`,
    );
    expect
        .soft((await move.copy()).output)
        .toContain("the functions public.audit() are for event triggers");
    await move.run("old", "DROP FUNCTION audit CASCADE");
    await move.start();
    await move.follow();
    succeeded(await move.cutOver());
    await move.run("new", TRIGGER);

    const asApplication = (text: string) =>
        move.ask("new", ["shop", move.cluster.password("app")], text);
    const body =
        "LANGUAGE plpgsql AS $$ BEGIN IF session_user = 'postgres' THEN ALTER ROLE shop SUPERUSER; END IF; END $$";
    await expect(
        asApplication(`CREATE OR REPLACE FUNCTION audit() RETURNS event_trigger ${body}`),
    ).rejects.toThrow("must be owner");
    await asApplication(`CREATE OR REPLACE FUNCTION note() RETURNS void ${body}`);
    await move.run("new", "CREATE TABLE later ()");
    expect(await move.run("new", "SELECT rolsuper FROM pg_roles WHERE rolname = 'shop'")).toBe("f");
});
