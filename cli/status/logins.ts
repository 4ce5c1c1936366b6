// The Services through which the application's user cannot log in, as the members' agents have tried it. Pure.

import { addOnServices, objectNames } from "../../components/plan/names";
import type { FailedLogin } from "../../components/pod/report";
import type { Situation } from "./members";
import { kubectl, quorum } from "./remedies";
import { isMigrating } from "./sections";
import type { Problem } from "./status";

/** A login counts as failed only if it fails for every member that takes part. So one member's node or old password decides nothing. */
export function failedLogins(situation: Situation): FailedLogin[] {
    const { description, services, members } = situation;
    // The cluster opens for applications at the cutover.
    if (isMigrating(situation)) return [];
    const [first, ...others] = members
        .filter(({ isRemote, state, report }) => {
            return !isRemote && state !== "stopping" && report?.server?.counts;
        })
        .map(({ report }) => report!.failedLogins ?? []);
    return (first ?? []).filter(({ service, cause }) => {
        const exists =
            description?.services.includes(service) &&
            services.some(({ name }) => name === service);
        // Some network plugins lead no pod to itself through a Service.
        const mayBeHairpin =
            cause === "network" && others.length === 0 && !isPooler(situation, service);
        const isCommon = others.every((ofOther) =>
            ofOther.some((each) => each.service === service && each.cause === cause),
        );
        return exists && isCommon && !mayBeHairpin;
    });
}

export const isPooler = (situation: Situation, service: string): boolean =>
    Object.values(addOnServices(situation).pooler).includes(service);

export function loginProblem(situation: Situation, login: FailedLogin): Required<Problem> {
    const { service, cause, message } = login;
    const { name } = situation;
    const logOf = (words: string) => kubectl(situation, `logs deployment/${name}-pooler ${words}`);
    if (cause === "password" && service === name) {
        return {
            what: `The database refuses the application's password in Secret ${objectNames(situation).credentials}: ${message}`,
            remedy: "Give every account a new password: raise quorum:credentials.rotate, and run pulumi up",
        };
    }
    if (cause === "password" && isPooler(situation, service)) {
        return {
            what: `Service ${service} refuses the application's password, which the database accepts`,
            remedy: `This says why the pooler has not taken it: ${logOf("--container follow")}`,
        };
    }
    const what = `The application cannot log in through Service ${service}: ${message}`;
    if (isPooler(situation, service))
        return { what, remedy: `Read the pooler's log: ${logOf("--all-containers")}` };
    return {
        what,
        remedy:
            cause === "network"
                ? `Look at its endpoints, and at the network policies: ${kubectl(situation, `describe service ${service}`)}; ${kubectl(situation, "get networkpolicies")}`
                : `Read the servers' logs: ${quorum(situation, "logs")}`,
    };
}
