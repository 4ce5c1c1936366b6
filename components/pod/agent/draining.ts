// A member that is about to leave gets no new clients (jobs/procedure.ts). For databases whose members serve while their data moves away.

import type { Member } from "./member";

/** The age at which the record is read again, in seconds. */
const RECORD_SECONDS = 3;

/** Why the member is not ready, if it is about to leave. The probe does not wait for the API server. */
export function whyDraining(member: Member): string | undefined {
    if (member.pod.clock.now() - member.recordReadAt >= RECORD_SECONDS)
        void member.readRecord().catch(() => undefined);
    return member.record.draining.includes(member.name) ? "it is leaving the cluster" : undefined;
}
