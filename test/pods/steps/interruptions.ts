// Steps in which Pulumi stops halfway, or has to wait.
import { expect } from "vitest";
import {
    isClosed,
    lastMark,
    parseTransactions,
} from "../../../components/engines/mysql/pod/transactions.js";
import type { Step } from "../../harness/pods/journey.js";
import { eventually, MEMBERS } from "../../harness/pods/kubernetes.js";
import type { Config } from "../../harness/pods/stack.js";
import { sleep } from "../../harness/pods/workload.js";

/** A change that runs the membership job, and does nothing else. */
export const anotherJob = ({ config }: { config: Config }): Config => ({
    membershipTimeout: config["membershipTimeout"] === 420 ? 421 : 420,
});

export const killedUpdate: Step = {
    title: "the next update continues one that was killed after it had created a StatefulSet",
    isCalm: true,
    run: async (journey) => {
        const { namespace, stack, subject } = journey;
        const replicas = subject.scale.again;
        const added = journey.member("a", 1);
        // Pulumi stores a StatefulSet only when its pod is ready.
        await journey.killed({ replicas }, async () =>
            (await namespace.names("statefulsets", MEMBERS)).includes(added),
        );
        const stored = (await stack.state()).deployment
            .resources!.filter(({ type }) => type.endsWith(":StatefulSet"))
            .map(({ id }) => id);
        expect(stored).toContain(`${namespace.name}/${journey.member("a")}`);
        expect(stored).not.toContain(`${namespace.name}/${added}`);
        const created = (await namespace.uids("statefulsets")).get(added);
        await journey.scale(replicas);
        expect((await namespace.uids("statefulsets")).get(added)).toBe(created);
    },
};

/** kubectl makes the state that `pulumi destroy` leaves: the database is closed and its members are gone, but the record is still there. */
export const interruptedDestroy: Step = {
    title: "the update after an interrupted destroy opens MySQL on every member",
    run: async (journey) => {
        const { namespace } = journey;
        await namespace.kubectl("delete", "cronjobs,jobs", "--all");
        await namespace.kubectl("delete", "statefulsets", "-l", MEMBERS, "--cascade=foreground");
        expect(await namespace.kubectl("get", "endpointslices", "-o", "yaml")).toContain(
            "quorum.dev/closing",
        );
        expect((await journey.stack.refresh()).exitCode).toBe(0);
        await journey.up();
        await journey.ready();
        await journey.check();
        for (const member of (await namespace.members()).keys()) {
            const query = ["--execute", "SELECT @@global.gtid_executed"];
            const text = await journey.admin(member, "--skip-column-names", "--raw", ...query);
            const executed = parseTransactions(text.trim());
            expect(lastMark(executed)).toBeGreaterThan(0);
            expect(isClosed(executed)).toBe(false);
        }
    },
};

export const fullQuota: Step = {
    title: "an update names the quota that refuses its job's pod, and continues when that is lifted",
    isCalm: true,
    run: async (journey) => {
        const { namespace } = journey;
        const refusals = ["events", "--field-selector=reason=FailedCreate"];
        await namespace.kubectl("delete", ...refusals);
        await namespace.kubectl("create", "quota", "full", "--hard=pods=3");
        await eventually("the quota to be counted", 60, async () => {
            const used = ["get", "quota/full", "--output=jsonpath={.status.used.pods}"];
            return Number(await namespace.kubectl(...used)) >= 3;
        });
        const lifting = eventually("a job's pod to be refused", 180, async () =>
            /job\/.*exceeded quota: full/.test(await namespace.kubectl("get", ...refusals)),
        )
            // The update looks for such a refusal every 10 s.
            .then(() => sleep(15_000))
            .finally(() => namespace.kubectl("delete", "quota", "full"));
        const [{ output }] = await Promise.all([journey.up(anotherJob(journey)), lifting]);
        expect(output).toMatch(/Kubernetes creates no pod for Job \S+: exceeded quota: full/);
    },
};
