// New passwords and a new certificate on real pods, while two clients write all the time. One of them stays connected. The other connects
// again and again, and reads the password each time. No write may fail, and no member may restart. Then the pod of every member is deleted
// once: each must rejoin with the new passwords, and replication must continue.
import { execa } from "execa";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import type { CertificatesPlan } from "../../../components/pod/plans.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { LOCAL_STORAGE } from "../../harness/pods/stack.js";
import { mysqlAsync, mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { openTrial, type Trial } from "../../harness/pods/trial.js";
import { compare, Workload, type EngineClient, type Hosts } from "../../harness/pods/workload.js";

/** Time limit until a changed Secret is in the pods. The kubelets need up to two minutes. */
const ARRIVAL_SECONDS = 240;

const secretOf = (trial: Trial, name: string, key: string): Promise<string> =>
    trial.namespace.secret(`${trial.name}-${name}`, key);

/** Clusters of the tested engines. Default: one. The whole list names all (../lists.ts). */
const ROTATED = (process.env["QUORUM_ROTATED"] ?? "new-group").split(",");
const ENGINES = [
    { subject: mysqlGroup, cluster: "new-group", keepsOld: true, speaks: ["mysql", 3306] },
    { subject: mysqlAsync, cluster: "new-async", keepsOld: true, speaks: ["mysql", 3306] },
    { subject: postgresql, cluster: "new-pgsql", keepsOld: false, speaks: ["postgres", 5432] },
] as const;

describe.each(ENGINES.filter(({ cluster }) => ROTATED.includes(cluster)))(
    "$subject.title",
    ({ subject, cluster, keepsOld, speaks: [protocol, port] }) => {
        const trial = openTrial({
            cluster,
            images: [subject.engine],
            container: subject.container,
            config: {
                ...subject.config,
                engine: subject.engine,
                image: subject.image,
                storage: LOCAL_STORAGE,
            },
        });
        const clientOf = (password: string): EngineClient => subject.client(password);
        /** A client that reads the password before each connection, like an application that mounts the Secret of the binding. */
        const reading: EngineClient = {
            connect: async (host) =>
                clientOf(await secretOf(trial, "binding", "password")).connect(host),
            prepare: async (host) =>
                clientOf(await secretOf(trial, "binding", "password")).prepare(host),
        };
        let hosts: Hosts;
        const uids = async () =>
            [...(await trial.namespace.members()).values()]
                .map(({ metadata }) => metadata.uid)
                .sort();
        const refused = (password: string) =>
            clientOf(password)
                .connect(hosts.write)
                .then((session) => session.close().then(() => false))
                .catch(() => true);

        beforeAll(async () => {
            await trial.up();
            hosts = {
                write: await trial.namespace.serviceIp(cluster),
                read: await trial.namespace.serviceIp(`${cluster}-read`),
            };
            await reading.prepare(hosts.write);
        });

        /** There are two rotations, because only the second one ends the passwords from before the first. */
        test("no write fails while every account gets a new password, twice", async () => {
            const first = await secretOf(trial, "binding", "password");
            const before = await uids();
            const staying = Workload.start(clientOf(first), hosts);
            for (const rotate of [1, 2]) {
                const old = await secretOf(trial, "binding", "password");
                await trial.up({ credentials: { rotate } });
                const next = await secretOf(trial, "binding", "password");
                expect(next).not.toBe(old);
                expect(next).toBe(await secretOf(trial, "credentials", "app-password"));
                expect(JSON.stringify(await trial.outputs())).toContain(next);
                expect(await refused(next)).toBe(false);
                expect(await refused(old)).toBe(!keepsOld);
                const anew = await Workload.during(reading, hosts, () => Promise.resolve());
                expect(anew.failures).toEqual([]);
            }
            expect(await refused(first)).toBe(true);
            const report = await staying.stop();
            expect(report.failures).toEqual([]);
            expect(await compare(reading, hosts.write, report.ids)).toEqual({
                lost: [],
                doubled: [],
            });
            expect(await uids()).toEqual(before);
        });

        /**
         * The test sets a longer lifetime of certificates in the CronJob. The current certificate then has less than a third of it left, so
         * it is renewed.
         */
        test("no write fails while the CronJob renews the members' certificate", async () => {
            const { namespace } = trial;
            const before = await uids();
            const addresses = [...(await namespace.members()).values()].map(
                (pod) => pod.status.podIP!,
            );
            const folder = mkdtempSync(path.join(tmpdir(), "quorum-ca-"));
            const ca = path.join(folder, "ca.crt");
            writeFileSync(ca, await secretOf(trial, "certificates", "ca.crt"));
            /** Serial number of the certificate on a new connection. Throws if the certificate cannot be verified. */
            const shown = async (address: string): Promise<string> => {
                const { stdout } = await execa(
                    "openssl",
                    [
                        ...["s_client", "-starttls", protocol, "-verify_return_error"],
                        ...["-connect", `${address}:${port}`, "-CAfile", ca],
                    ],
                    { input: "" },
                );
                return new X509Certificate(stdout).serialNumber;
            };
            const serials = () => Promise.all(addresses.map(shown));
            const [old] = await serials();
            expect(await serials()).toEqual([old, old, old]);

            const variable = 'containers[0].env[?(@.name=="QUORUM_PLAN")].value';
            const plan = JSON.parse(
                await namespace.kubectl(
                    ...["get", "cronjob", `${cluster}-certificates`, "--output"],
                    `jsonpath={.spec.jobTemplate.spec.template.spec.${variable}}`,
                ),
            ) as CertificatesPlan;
            const value = JSON.stringify({ ...plan, days: 2000 } satisfies CertificatesPlan);
            const container = { name: "certificates", env: [{ name: "QUORUM_PLAN", value }] };
            const template = { spec: { containers: [container] } };
            const renewing = { schedule: "* * * * *", jobTemplate: { spec: { template } } };
            const patch = (spec: object) =>
                namespace.kubectl(
                    ...["patch", "cronjob", `${cluster}-certificates`, "--type=strategic"],
                    ...["--patch", JSON.stringify({ spec })],
                );
            const report = await Workload.during(reading, hosts, async () => {
                await patch(renewing);
                await eventually(
                    "every member to show another certificate",
                    2 * ARRIVAL_SECONDS,
                    () => serials().then((now) => !now.includes(old!)),
                );
                await patch({ suspend: true });
            });
            expect(report.failures).toEqual([]);
            expect(new Set(await serials()).size).toBe(1);
            expect(await subject.allIn(namespace, 3)).toBe(true);
            expect(await uids()).toEqual(before);
            rmSync(folder, { recursive: true });
        });

        test("replication continues after the pod of every member was deleted once", async () => {
            for (const member of [...(await trial.namespace.members()).keys()].sort()) {
                await trial.namespace.kubectl("delete", "pod", `${member}-0`);
                await eventually(
                    `${member} and the others to have joined`,
                    ARRIVAL_SECONDS,
                    async () => {
                        await trial.namespace.ready(3);
                        return subject.allIn(trial.namespace, 3);
                    },
                );
            }
            const report = await Workload.during(reading, hosts, () => Promise.resolve());
            expect(report.failures).toEqual([]);
            for (const host of [hosts.write, hosts.read]) {
                await eventually("every write to be there", 30, async () => {
                    const { lost, doubled } = await compare(reading, host, report.ids);
                    return lost.length + doubled.length === 0;
                });
            }
        });

        test("no password changes while `credentials.rotate` stays the same", async () => {
            const password = await secretOf(trial, "credentials", "app-password");
            await trial.up({ replicas: 3 });
            expect(await secretOf(trial, "credentials", "app-password")).toBe(password);
        });
    },
);
