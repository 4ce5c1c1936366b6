// The application's login through the Services (pod/agent/logins.ts).

import { type LoginVerbs, ownServices } from "../../../../pod/agent/logins";
import type { Pod } from "../../../../pod/pod";
import { CODES, hasCode, isServerError } from "../answers";
import { logInAsApplication } from "../connections";

export const loginVerbs = (pod: Pod): LoginVerbs => ({
    services: () => Promise.resolve(ownServices(pod.cluster)),
    logIn: (service) => logInAsApplication(pod, service),
    causeOf(error) {
        if (hasCode(error, CODES.AuthenticationFailed)) return "password";
        return isServerError(error) ? "server" : "network";
    },
});
