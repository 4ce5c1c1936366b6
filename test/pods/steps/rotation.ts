// Steps that renew passwords and certificates. The outages later in a journey show that members also start and rejoin with the new ones.
import { execa } from "execa";
import { X509Certificate } from "node:crypto";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect } from "vitest";
import { type CertificatesPlan, PLAN_ANNOTATION } from "../../../components/pod/plans.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { apply, eventually } from "../../harness/pods/kubernetes.js";
import { isAllowed, type Login, runAs } from "../../harness/pods/logins.js";
import { loginOf, podsOf, readOf } from "./users.js";

/** Checks that no write fails and no member restarts while `work` runs. */
async function unnoticed(journey: Journey, work: () => Promise<unknown>): Promise<void> {
    const pods = await podsOf(journey);
    await journey.acceptsWrites();
    await work();
    expect((await journey.acceptsWrites()).failures).toEqual([]);
    expect(await podsOf(journey)).toEqual(pods);
}

/** The change that gives every account a new password. */
export function nextRotation({ config }: Journey) {
    const { rotate = 0 } = (config["credentials"] ?? {}) as { rotate?: number };
    return { credentials: { rotate: rotate + 1 } };
}

export const newPasswords: Step = {
    title: "no write fails while every account gets a new password",
    run: async (journey) => {
        const logins = () => Promise.all(["app", "reports"].map((user) => loginOf(journey, user)));
        const works = (login: Login) => isAllowed(runAs(login, "app", readOf(login)));
        const before = await logins();
        // After a failover in an earlier step, the update would also move leadership back.
        const primary = await journey.leader();
        const poolers = async () =>
            [...(await journey.namespace.uids("replicasets")).keys()].filter((each) =>
                each.startsWith(`${journey.name}-pooler`),
            );
        const instances = await poolers();
        await unnoticed(journey, async () => {
            const { output } = await journey.up({ ...nextRotation(journey), primary });
            expect(output).toMatch(
                /done: compared .*the passwords of these users are accepted: app, .*reports/,
            );
        });
        // The last job has logged in through the pooler, which was not replaced.
        expect(await poolers()).toEqual(instances);
        // The writer has kept its connections, but its next one needs the new password.
        await journey.withoutWriter(async () => {
            const outputs = JSON.stringify(await journey.outputs());
            for (const [at, login] of (await logins()).entries()) {
                expect(login.password).not.toBe(before[at]!.password);
                expect(outputs).toContain(login.password);
                expect(await works(login)).toBe(true);
                // Only MySQL can have two passwords for an account.
                expect(await works(before[at]!)).toBe(login.type === "mysql");
            }
        });
    },
};

/** OpenSSL's options that begin TLS in each engine's protocol. */
const START_TLS: Readonly<Record<string, readonly string[]>> = {
    postgresql: ["-starttls", "postgres"],
    mysql: ["-starttls", "mysql"],
    mongodb: [],
};

/** The serial numbers of the certificates that the members show. Rejects if this CA does not verify one. */
async function serialNumbers({ namespace, subject }: Journey, login: Login): Promise<string[]> {
    using folder = mkdtempDisposableSync(path.join(tmpdir(), "quorum-ca-"));
    const authority = path.join(folder.path, "ca.crt");
    writeFileSync(authority, login["ca.crt"]);
    const numbers: string[] = [];
    for (const { status } of (await namespace.members()).values()) {
        const server = [
            "-connect",
            `${status.podIP!}:${login.port}`,
            ...START_TLS[subject.engine]!,
        ];
        const options = ["s_client", "-verify_return_error", "-CAfile", authority, ...server];
        const { stdout } = await execa("openssl", options, { input: "" });
        numbers.push(new X509Certificate(stdout).serialNumber);
    }
    return numbers;
}

interface Job {
    spec: { template: { metadata: { annotations: Record<string, string> } } };
}

/** Runs the weekly job now, and with a longer lifetime of certificates. The present one has less than a third of that left. */
async function renew({ name, namespace }: Journey): Promise<void> {
    const creation = ["create", "job", "renewal", `--from=cronjob/${name}-certificates`];
    const text = await namespace.kubectl(...creation, "--dry-run=client", "--output=json");
    const job = JSON.parse(text) as Job;
    const { annotations } = job.spec.template.metadata;
    const plan = JSON.parse(annotations[PLAN_ANNOTATION]!) as CertificatesPlan;
    annotations[PLAN_ANNOTATION] = JSON.stringify({ ...plan, days: 2000 });
    await apply({ ...job, metadata: { name: "renewal", namespace: namespace.name } });
}

export const newCertificate: Step = {
    title: "no write fails while the weekly job renews the members' certificate",
    run: async (journey) => {
        const login = await loginOf(journey, "app");
        const [old] = await serialNumbers(journey, login);
        await unnoticed(journey, async () => {
            await renew(journey);
            await eventually("every member to show the new certificate", 240, async () => {
                const shown = new Set(await serialNumbers(journey, login));
                return shown.size === 1 && !shown.has(old!);
            });
        });
        await journey.namespace.kubectl("delete", "job", "renewal", "--ignore-not-found");
    },
};
