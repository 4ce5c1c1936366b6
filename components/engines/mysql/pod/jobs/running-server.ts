// A server that sends an error is not lost. On a disk without free space, or without a free connection, it fails a job's queries and may go
// on taking writes.

import { messageOf, Refused } from "../../../../pod/log";
import type { Pod } from "../../../../pod/pod";
import { isDenied } from "../servers";
import { errorNumber } from "../sql";

const SHUTDOWN_IN_PROGRESS = 1053;

/** For the error of a member that would be given up. @throws Refused if its server has sent that error, whatever `allowChanges` says. */
export function refuseIfRunning({ cluster, names }: Pod, member: string, error: unknown): void {
    if (isDenied(error)) {
        throw new Refused(
            `${member} runs, and does not take the passwords in Secret ${names.credentials}: somebody has replaced the Secret. ` +
                "Its data is not lost. Restore the Secret from a backup, or from a pod that started before: show-passwords (docs/day-2.md).",
        );
    }
    if (error === undefined || [undefined, SHUTDOWN_IN_PROGRESS].includes(errorNumber(error)))
        return;
    throw new Refused(
        `${member} runs, and fails a query: ${messageOf(error)}. So it is not given up. Correct that, and run pulumi up again. ` +
            `If it cannot be repaired, stop it first: kubectl --namespace ${cluster.namespace} scale statefulset ${member} --replicas=0`,
    );
}
