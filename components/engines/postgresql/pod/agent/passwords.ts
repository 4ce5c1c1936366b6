// Gives the accounts the passwords of a rotation.

import { existsSync, readFileSync } from "node:fs";
import { ADMIN, HIDE_ALL_STATEMENTS, verifierOf } from "../accounts";
import { quoteName } from "../sql";
import type { Context } from "./context";

const STATEMENT_SECONDS = 30;

export class Passwords {
    /** The term and the number of quorum:credentials.rotate for which it was done. */
    private given = "";

    public constructor(private readonly context: Context) {}

    /**
     * A primary does this before it takes writes: its confirmers may only have the new passwords. It waits until this pod's files have the
     * number that the newest update wants, which takes the kubelet a minute or two. A role that does not exist yet gets its password when it
     * is created.
     */
    public async round(): Promise<void> {
        const { member, server, rounds } = this.context;
        const {
            pod,
            record: { rotate },
        } = member;
        const seen = rounds.seen?.server;
        if (seen?.is !== "primary" || !seen.followers) return;
        const wanted = `${seen.term} ${rotate}`;
        if (rotate === "" || wanted === this.given) return;
        const mounted = `${pod.paths.credentials}/rotated`;
        if (!existsSync(mounted) || readFileSync(mounted, "utf8").trim() !== rotate) return;
        const keys = new Map([
            ["postgres", "superuser"],
            ["replication", "replication"],
            ["rewind", "rewind"],
            [ADMIN, "admin"],
            [pod.cluster.database, "app"],
        ]);
        const roles = await server.rows<{ name: string }>(
            "SELECT rolname AS name FROM pg_roles WHERE rolname = ANY($1)",
            [...keys.keys()],
        );
        const changes = roles.map(({ name }) => {
            const verifier = verifierOf(pod.password(`${keys.get(name)!}-password`));
            return `ALTER ROLE ${quoteName(name)} PASSWORD '${verifier}'`;
        });
        // Without followers a commit would wait for ever. The next leader sets the passwords again.
        const settings = [HIDE_ALL_STATEMENTS, "SET synchronous_commit = local"];
        await server.run(STATEMENT_SECONDS, [...settings, "BEGIN", ...changes, "COMMIT"]);
        this.given = wanted;
        member.log(
            `the accounts have the passwords of number ${rotate} (quorum:credentials.rotate)`,
        );
    }
}
