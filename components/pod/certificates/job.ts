// The job for certificates, of the members or of an add-on. Certificates that are missing, end soon or lack a name are made, and all others
// stay as they are. The CA's key is never replaced, because every client trusts it.
//
// That key has a Secret of its own, which no pod mounts: a node may read the whole Secret that one of its pods mounts, even if the pod sees
// only some of the files (https://kubernetes.io/docs/reference/access-authn-authz/node/).

import { lookup } from "node:dns/promises";
import type { Job } from "../jobs/job";
import { decoded, encoded } from "../kubernetes";
import { Refused } from "../log";
import type { CertificatesPlan, WantedCertificate } from "../plans";
import * as authority from "./authority";

type CertificatesJob = Job<CertificatesPlan>;
type Files = Partial<Record<string, string>>;

/** A Secret as it was read, and the files that must be written into it. */
class Store {
    public readonly changed: Files = {};

    private constructor(
        private readonly job: CertificatesJob,
        public readonly name: string,
        private readonly version: string | undefined,
        private readonly found: Files,
    ) {}

    public static async read(job: CertificatesJob, name: string): Promise<Store> {
        const read = () => job.pod.home.get("secrets", name);
        const secret = await job.retry(`Secret ${name} cannot be read`, read);
        return new Store(job, name, secret.metadata.resourceVersion, decoded(secret));
    }

    public file(name: string): string | undefined {
        return this.changed[name] ?? (this.found[name] || undefined);
    }

    /** Rejects if the Secret has changed since it was read. */
    public async write(): Promise<void> {
        if (Object.keys(this.changed).length === 0) return;
        await this.job.pod.home.patch("secrets", this.name, {
            metadata: { resourceVersion: this.version },
            data: encoded(this.changed),
        });
    }
}

/** @param outside names and addresses by which clients outside of Kubernetes reach members. */
export async function makeCertificates(
    job: CertificatesJob,
    outside: readonly string[],
    resolve = async (host: string) => (await lookup(host)).address,
): Promise<void> {
    const { plan } = job;
    const [store, keyStore] = [
        await Store.read(job, plan.secret),
        await Store.read(job, plan.keySecret),
    ];
    await ensureAuthority(job, store, keyStore);
    for (const [at, wanted] of plan.certificates.entries()) {
        const ofServices = await namesOfServices(job, wanted, resolve);
        const names = [...(wanted.names ?? []), ...ofServices, ...(at === 0 ? outside : [])];
        await ensureCertificate(job, { ...wanted, names: [...new Set(names)] }, store, keyStore);
    }
    // The CA is written first, with its key and its certificate: if the job dies between the two writes, the next job finds a complete CA.
    await keyStore.write();
    await store.write();
    // Clients read this copy, because the Secret also has the server's key.
    await job.pod.home.patch("configmaps", store.name, {
        data: { "ca.crt": store.file("ca.crt") },
    });
    if (plan.ofMembers) await publish(job, store, keyStore);
    const changed = Object.keys(store.changed);
    job.log(changed.length > 0 ? `done: stored ${changed.join(" ")}` : "done: nothing was missing");
}

async function ensureAuthority(job: CertificatesJob, store: Store, keyStore: Store): Promise<void> {
    const certificate = store.file("ca.crt") ?? keyStore.file("ca.crt");
    const key = keyStore.file("ca.key");
    if (certificate === undefined) {
        if (key !== undefined) {
            throw new Refused(
                `Secret ${keyStore.name} has ca.key and no ca.crt. Restore ca.crt, or remove ca.key and every certificate of that CA.`,
            );
        }
        await job.step("make a CA");
        const made = authority.newAuthority(job.plan.authority, job.plan.keys);
        store.changed["ca.crt"] = keyStore.changed["ca.crt"] = made.certificate;
        keyStore.changed["ca.key"] = made.key;
        return;
    }
    const end = authority.endOf(certificate).toISOString();
    job.log(`the CA exists, and is valid until ${end}`);
    if (store.file("ca.crt") === undefined) store.changed["ca.crt"] = certificate;
    if (key === undefined || !authority.endsSoon(certificate, authority.AUTHORITY_DAYS)) return;
    const renewed = authority.renewedAuthority(signerOf(store, keyStore, "ca", "ends soon"));
    store.changed["ca.crt"] = keyStore.changed["ca.crt"] = renewed;
    job.log(`clients that have a copy of ca.crt need the new one before ${end}`);
}

/** The CA, to sign a successor of `file`.crt, which has this flaw. */
function signerOf(store: Store, keyStore: Store, file: string, flaw: string): authority.Pair {
    const [certificate, key] = [store.file("ca.crt")!, keyStore.file("ca.key")];
    if (key !== undefined && authority.isKeyOf({ certificate, key })) return { certificate, key };
    throw new Refused(
        `${file}.crt ${flaw}, and Secret ${keyStore.name} has no ca.key${key === undefined ? "" : " that belongs to ca.crt"}. ` +
            `Put the key there, or a ${file}.crt and ${file}.key of this CA.`,
    );
}

/** The certificate also has the Services' IP addresses: a client outside of Kubernetes may not be able to resolve their names. */
async function namesOfServices(
    job: CertificatesJob,
    { services = [] }: WantedCertificate,
    resolve: (host: string) => Promise<string>,
): Promise<string[]> {
    const names: string[] = [];
    for (const service of services) {
        const [short, host] = [
            `${service}.${job.pod.cluster.namespace}`,
            job.pod.serviceHost(service),
        ];
        const address = await job.await(`the Service ${service} has no name yet`, () =>
            resolve(host),
        );
        names.push(service, short, `${short}.svc`, host, address);
    }
    return names;
}

/** While some members still use the previous certificate, all trust one another, because one CA signed both. */
async function ensureCertificate(
    job: CertificatesJob,
    wanted: WantedCertificate,
    store: Store,
    keyStore: Store,
): Promise<void> {
    const [file, keyFile] = [`${wanted.file}.crt`, `${wanted.file}.key`];
    const [certificate, key] = [store.file(file), store.file(keyFile)];
    const flaw =
        certificate && key
            ? flawOf({ certificate, key }, store.file("ca.crt")!, wanted, job.plan.days)
            : "is missing";
    if (flaw === undefined) {
        job.log(
            `${file} exists, and is valid until ${authority.endOf(certificate!).toISOString()}`,
        );
        return;
    }
    const signer = signerOf(store, keyStore, wanted.file, flaw);
    await job.step(`make ${file}, which ${flaw}`);
    const made = authority.issue(signer, wanted, job.plan);
    Object.assign(store.changed, { [file]: made.certificate, [keyFile]: made.key });
}

function flawOf(
    pair: authority.Pair,
    authorityCertificate: string,
    { names = [] }: WantedCertificate,
    days: number,
): string | undefined {
    try {
        if (!authority.isSignedBy(pair.certificate, authorityCertificate))
            return "is signed by another CA";
        if (!authority.isKeyOf(pair)) return "has another key";
        if (authority.endsSoon(pair.certificate, days)) return "ends soon";
        const lacking = authority.lackingNames(pair.certificate, names);
        return lacking.length > 0 ? `lacks ${lacking.join(", ")}` : undefined;
    } catch {
        return "cannot be read";
    }
}

/** Copies the members' certificates into the other Kubernetes clusters. The CA's key goes nowhere. */
async function publish(job: CertificatesJob, store: Store, keyStore: Store): Promise<void> {
    const { pod, plan } = job;
    const files = [
        "ca.crt",
        ...plan.certificates.flatMap(({ file }) => [`${file}.crt`, `${file}.key`]),
    ];
    const data = encoded(Object.fromEntries(files.map((file) => [file, store.file(file)])));
    for (const [zone, kubernetes] of pod.remotes) {
        await job.retry(
            `the Kubernetes cluster of zone ${zone} does not take the certificates`,
            () => kubernetes.patch("secrets", store.name, { data }),
        );
        job.log(`the Kubernetes cluster of zone ${zone} has the certificates`);
    }
    if ("ca.key" in keyStore.changed && job.record.clusterId && !plan.ofMembers?.areReloaded) {
        const { name, namespace } = pod.cluster;
        job.log(
            "the CA is a new one. Members that run already keep the old one, and trust no member with the new one: restart all of them at once " +
                `(kubectl --namespace ${namespace} delete pod --selector app.kubernetes.io/instance=${name},app.kubernetes.io/component=member).`,
        );
    }
}
