// The application's login through the Services and through the pooler (pod/agent/logins.ts).

import { addOnServices } from "../../../../plan/names";
import { ATTEMPT_SECONDS, type LoginVerbs, ownServices } from "../../../../pod/agent/logins";
import type { Pod } from "../../../../pod/pod";
import { NETWORK, withSession } from "../network";
import { Pooler } from "../pooler";
import { openSession, WRONG_PASSWORD } from "../session";

const INVALID_AUTHORIZATION = "28000";
/** PgBouncer has one code for all of its errors. */
const REFUSED_BY_POOLER = /^(SASL|password) authentication failed/;

/** The fields of an error that a server has sent. */
interface ServerError {
    readonly severity?: string;
    readonly code?: string;
    readonly routine?: string;
    readonly message: string;
}

export function loginVerbs(pod: Pod): LoginVerbs {
    const { writes, reads } = addOnServices(pod.cluster).pooler;
    const pooler = new Pooler(pod, NETWORK);
    return {
        services: async () => [
            ...ownServices(pod.cluster),
            ...((await pooler.exists()) ? [writes, reads] : []),
        ],
        logIn(service) {
            const { database } = pod.cluster;
            const [host, password] = [pod.serviceHost(service), pod.password("app-password")];
            const account = { database, user: database, password };
            if ([writes, reads].includes(service)) return pooler.logIn(host, account);
            const server = { host, authority: pod.certificate("ca.crt"), seconds: ATTEMPT_SECONDS };
            const login = { to: "member", ...server, ...account } as const;
            // Quorum's own logins wait for a free connection. This one must show the refusal.
            return withSession({ ...NETWORK, open: openSession }, login, (session) =>
                session.rows("SELECT 1"),
            );
        },
        causeOf(error) {
            const { severity, code, routine, message } = error as ServerError;
            if (severity === undefined) return "network";
            if (code === WRONG_PASSWORD || REFUSED_BY_POOLER.test(message)) return "password";
            // A missing line of pg_hba.conf has the same code as NOLOGIN, and the text depends on `lc_messages`.
            const isLocked =
                code === INVALID_AUTHORIZATION && routine === "InitializeSessionUserId";
            return isLocked ? "locked" : "server";
        },
    };
}
