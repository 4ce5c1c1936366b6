// The application's login through the Services and through the pooler (pod/agent/logins.ts).

import { addOnServices } from "../../../../plan/names";
import { ATTEMPT_SECONDS, type LoginVerbs, ownServices } from "../../../../pod/agent/logins";
import type { Pod } from "../../../../pod/pod";
import { type Network, networkOf, withSession } from "../network";
import { Pooler } from "../pooler";
import type { Login } from "../session";

const INVALID_PASSWORD = "28P01";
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

export function loginVerbs(pod: Pod, network: Network = networkOf(pod)): LoginVerbs {
    const { writes, reads } = addOnServices(pod.cluster).pooler;
    const pooler = new Pooler(pod, network);
    return {
        services: async () => [
            ...ownServices(pod.cluster),
            ...((await pooler.exists()) ? [writes, reads] : []),
        ],
        logIn(service) {
            const { database } = pod.cluster;
            const common = {
                ...{ host: pod.serviceHost(service), database, user: database },
                ...{ password: pod.password("app-password"), seconds: ATTEMPT_SECONDS },
            };
            const login: Login = [writes, reads].includes(service)
                ? { to: "pooler", ...common }
                : { to: "member", ...common, authority: pod.certificate("ca.crt") };
            // PgBouncer turns to a server only for a statement.
            return withSession(network, login, (session) => session.rows("SELECT 1"));
        },
        causeOf(error) {
            const { severity, code, routine, message } = error as ServerError;
            if (severity === undefined) return "network";
            if (code === INVALID_PASSWORD || REFUSED_BY_POOLER.test(message)) return "password";
            // A missing line of pg_hba.conf has the same code as NOLOGIN, and the text depends on `lc_messages`.
            const isLocked =
                code === INVALID_AUTHORIZATION && routine === "InitializeSessionUserId";
            return isLocked ? "locked" : "server";
        },
    };
}
