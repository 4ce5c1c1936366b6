// The steps that only MySQL has, with both ways of replication.
import { expect } from "vitest";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually } from "../../harness/pods/kubernetes.js";

/** Runs statements on a member, as the administrator. Resolves to the rows. */
export const sql = (journey: Journey, member: string, statements: string): Promise<string> =>
    journey.admin(member, "--batch", "--skip-column-names", "--execute", statements);

/** Runs statements with all privileges. */
export const asRoot = (journey: Journey, member: string, statements: string): Promise<string> =>
    journey.admin(member, "--root", "--execute", `SET transaction_read_only = OFF; ${statements}`);

/** Waits until a member gives this answer to a query. */
export const answers = (journey: Journey, member: string, query: string, answer: string) =>
    eventually(`${member} to answer ${answer} to ${query}`, 240, async () => {
        return (await sql(journey, member, query)) === answer;
    });

export const scheduledEvents: Step = {
    title: "scheduled events run on the next primary, and disabled ones stay disabled",
    run: async (journey) => {
        const old = await journey.leader();
        await sql(
            journey,
            old,
            `CREATE TABLE app.ticks (id INT AUTO_INCREMENT PRIMARY KEY, server BIGINT);
            CREATE DEFINER=app@'%' EVENT app.tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.ticks (server) VALUES (@@server_id);
            CREATE DEFINER=app@'%' EVENT app.never ON SCHEDULE EVERY 1 SECOND DISABLE DO DROP TABLE app.ticks`,
        );
        await answers(journey, old, "SELECT event_name FROM quorum.disabled_events", "never");
        await journey.namespace.deletePod(old);
        await eventually("another primary", 120, async () => (await journey.leader()) !== old);
        const next = await journey.leader();
        await answers(journey, next, "SELECT MAX(server = @@server_id) FROM app.ticks", "1");
        const events =
            "SELECT event_name, status, definer FROM information_schema.events WHERE event_schema = 'app' ORDER BY 1";
        expect(await sql(journey, next, events)).toBe(
            "never\tDISABLED\tapp@%\ntick\tENABLED\tapp@%",
        );
        await sql(journey, next, "DROP EVENT app.tick; DROP EVENT app.never; DROP TABLE app.ticks");
    },
};

export const missingRow: Step = {
    title: "a member that lacks a row is copied again",
    isCalm: true,
    run: async (journey) => {
        const [primary, member] = [await journey.leader(), (await journey.followers())[0]!];
        const value = "SELECT value FROM app.lacking";
        await sql(
            journey,
            primary,
            "CREATE TABLE app.lacking (id INT PRIMARY KEY, value INT); INSERT INTO app.lacking VALUES (1, 0)",
        );
        await answers(journey, member, value, "0");
        await asRoot(
            journey,
            member,
            "SET sql_log_bin = 0; SET GLOBAL super_read_only = OFF; DELETE FROM app.lacking; SET GLOBAL super_read_only = ON",
        );
        await sql(journey, primary, "UPDATE app.lacking SET value = 77");
        await answers(journey, member, value, "77");
        expect(await journey.namespace.kubectl("logs", `${member}-0`, "-c", "agent")).toMatch(
            /has failed twice at transaction .* it is copied again/,
        );
        await sql(journey, primary, "DROP TABLE app.lacking");
    },
};
