// The application's login through the Services (pod/agent/logins.ts).

import { ATTEMPT_SECONDS, type LoginVerbs, ownServices } from "../../../../pod/agent/logins";
import type { Pod } from "../../../../pod/pod";
import { NETWORK } from "../connection";
import { SQL_PORT } from "../plans";
import { isDenied } from "../servers";
import { ACCOUNT_LOCKED, errorNumber } from "../sql";

export const loginVerbs = (pod: Pod): LoginVerbs => ({
    services: () => Promise.resolve(ownServices(pod.cluster)),
    async logIn(service) {
        const authority = pod.certificate("ca.crt");
        const to = { host: pod.serviceHost(service), port: SQL_PORT, authority };
        const login = { user: pod.cluster.database, password: pod.password("app-password") };
        (await NETWORK.open(to, login, "DO 0", ATTEMPT_SECONDS)).close();
    },
    causeOf(error) {
        if (isDenied(error)) return "password";
        const number = errorNumber(error);
        return number === undefined ? "network" : number === ACCOUNT_LOCKED ? "locked" : "server";
    },
});
