// Removes a rehearsal's copy. It asks only Kubernetes, and no stack. So it works the same at the end, after Ctrl-C and after a crash.

import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { Failure } from "../../cli/failure";
import {
    falseIfAway,
    type Kind,
    type Kubernetes,
    type Metadata,
    type Resource,
    unless,
} from "../../cli/kubernetes";
import { COPY_NAME, COPY_PREFIX, objectNames } from "../../components/plan/names";
import { readerAnnotation } from "../../components/plan/reads";
import { sleep, waitFor } from "../../components/pod/wait";
import { HEARTBEAT, HEARTBEAT_SECONDS, ORIGINAL_NAMESPACE, PART_OF } from "./namespace";

const OURS = { labelSelector: Object.entries(PART_OF)[0]!.join("=") };

/** The kinds that a copy has outside of its namespace, in the order of their deletion. The last is that of the driver `local`. */
const OUTSIDE = [
    ...["rolebindings", "roles", "networkpolicies"],
    ...["validatingadmissionpolicybindings", "validatingadmissionpolicies"],
    ...["persistentvolumes", "storageclasses", "namespaces"],
] as const satisfies Kind[];
const IN_ORIGINAL: readonly Kind[] = OUTSIDE.slice(0, 3);

/** How long Kubernetes may take for one step of a removal, in seconds. */
const PATIENCE = { seconds: 300, every: 1 };

/** The beginning of the names of the jobs that delete directories. */
const UNDOING = "remove-";

/** The folder of the copy's stack. */
export const backendOf = (copy: string): string => join(tmpdir(), copy);

/** Finds and removes the copies in one Kubernetes cluster. */
export class Copies {
    /** `home` is the namespace of the original. */
    public constructor(
        private readonly kubernetes: Kubernetes,
        private readonly home: string,
    ) {}

    /** The copies whose rehearsal has ended without removing them. A recent heartbeat is watched until it is renewed or too old. */
    public async leftOver(onWait: (copy: string) => void, signal?: AbortSignal): Promise<string[]> {
        const names = [
            ...(await this.outside()).map(({ metadata }) => metadata.name),
            ...(await this.secrets(this.home)).flatMap(({ annotations = {} }) =>
                Object.keys(annotations),
            ),
        ];
        const copies = [...new Set(names.flatMap((name) => COPY_NAME.exec(name)?.[0] ?? []))];
        const isLeft = async (name: string) => {
            const first = await this.heartbeatOf(name);
            // No rehearsal has created this namespace.
            if (Number.isNaN(first)) return false;
            for (let last = first, looks = 0; last === first; last = await this.heartbeatOf(name)) {
                if (this.kubernetes.now - last > HEARTBEAT_SECONDS.stale * 1000) return true;
                // A heartbeat from the future must not stop every rehearsal.
                if (++looks > 2 * HEARTBEAT_SECONDS.stale) return false;
                if (looks === 2 * HEARTBEAT_SECONDS.every) onWait(name);
                signal?.throwIfAborted();
                await sleep(1);
            }
            return false;
        };
        const answers = await Promise.all(copies.map(isLeft));
        return copies.filter((_, at) => answers[at]);
    }

    /** Every step can be repeated, also by two processes at once. */
    public async remove(copy: string): Promise<void> {
        let { home } = this;
        const deleteAll = async (kinds?: readonly Kind[]) => {
            const left = await this.outside(copy, home, kinds);
            for (const { kind, metadata } of left) await this.kubernetes.delete(kind, metadata);
            return left.length === 0;
        };
        const steps = {
            "its access to the original": async () => {
                const found = await this.kubernetes.find("namespaces", { name: copy });
                home = found?.metadata.labels?.[ORIGINAL_NAMESPACE] ?? home;
                await this.withdrawConsent(copy, home);
                return deleteAll(IN_ORIGINAL);
            },
            // The volumes are marked first. Without the namespace, nothing might lead the next rehearsal to them.
            "its namespace": () => this.deleteVolumes(copy).then(() => this.deleteNamespace(copy)),
            "its volumes": () => this.deleteVolumes(copy),
            "its directories on the nodes": () => this.deleteDirectories(copy),
            "its other objects": deleteAll,
        };
        for (const [what, step] of Object.entries(steps)) {
            if (await waitFor(PATIENCE, () => falseIfAway(step()))) continue;
            throw new Failure(
                `Of the copy ${copy}, Kubernetes has not deleted ${what} within ${PATIENCE.seconds} s. Check its nodes: the next rehearsal tries again.`,
            );
        }
        await rm(backendOf(copy), { recursive: true, force: true });
    }

    /** In milliseconds since 1970; 0 if the namespace is gone, and NaN if it has no heartbeat. */
    private async heartbeatOf(name: string): Promise<number> {
        const found = await this.kubernetes.find("namespaces", { name });
        return found ? Date.parse(found.metadata.annotations?.[HEARTBEAT] ?? "") : 0;
    }

    /** A login that may not list a kind has not created it either. Kubernetes before 1.30 has no admission policies. */
    private async outside(copy = COPY_PREFIX, home = this.home, kinds: readonly Kind[] = OUTSIDE) {
        const found: { kind: Kind; metadata: Metadata }[] = [];
        for (const kind of kinds) {
            const place = { namespace: IN_ORIGINAL.includes(kind) ? home : undefined };
            const all = await unless([403, 404], this.kubernetes.listMetadata(kind, place, OURS));
            const own = (all ?? []).filter(({ name }) => name.includes(copy));
            found.push(...own.map((metadata) => ({ kind, metadata })));
        }
        return found;
    }

    private async secrets(namespace: string): Promise<Metadata[]> {
        return (
            (await unless([403], this.kubernetes.listMetadata("secrets", { namespace }, OURS))) ??
            []
        );
    }

    private async withdrawConsent(copy: string, home: string): Promise<void> {
        const consent = readerAnnotation(copy);
        for (const { name, annotations } of await this.secrets(home)) {
            if (annotations?.[consent] === undefined) continue;
            const patch = { metadata: { annotations: { [consent]: null } } };
            await this.kubernetes.patch("secrets", { namespace: home, name }, patch);
        }
    }

    /** This method and the next ones resolve to whether nothing is left. The data is thrown away, so members get no time to hand over. */
    private async deleteNamespace(name: string): Promise<boolean> {
        const { kubernetes } = this;
        const { metadata } = (await kubernetes.find("namespaces", { name })) ?? {};
        if (!metadata) return true;
        if (!metadata.deletionTimestamp) await kubernetes.delete("namespaces", metadata);
        for (const pod of await kubernetes.listMetadata("pods", { namespace: name }, {})) {
            if ((pod.deletionGracePeriodSeconds ?? Infinity) > 1)
                await kubernetes.delete("pods", pod, 1);
        }
        return false;
    }

    /** A StorageClass with the policy `Retain` would keep the disks that it has provisioned. */
    private async deleteVolumes(copy: string): Promise<boolean> {
        const all = await unless([403], this.kubernetes.list("persistentvolumes", {}, {}));
        const left = (all ?? []).filter(
            ({ metadata, spec }) =>
                spec?.claimRef?.namespace === copy &&
                metadata.annotations?.["pv.kubernetes.io/provisioned-by"] !== undefined,
        );
        for (const { metadata, spec } of left) {
            if (spec?.persistentVolumeReclaimPolicy === "Delete") continue;
            const patch = { spec: { persistentVolumeReclaimPolicy: "Delete" } };
            await unless([404], this.kubernetes.patch("persistentvolumes", metadata, patch));
        }
        return left.length === 0;
    }

    /** Kubernetes never deletes the content of a local volume. Each job that has created a directory gets one that deletes it. */
    private async deleteDirectories(copy: string): Promise<boolean> {
        const { kubernetes } = this;
        const place = { namespace: objectNames({ name: "", namespace: copy }).storageNamespace };
        const namespace = await kubernetes.find("namespaces", { name: place.namespace });
        if (!namespace || namespace.metadata.deletionTimestamp) return true;
        const jobs = await kubernetes.list("jobs", place, {});
        const wanted = jobs
            .filter(({ metadata }) => !metadata.name.startsWith(UNDOING))
            .map((job) => undoing(job, copy));
        const done = wanted.map(async (job) => {
            const found = jobs.find(({ metadata }) => metadata.name === job.metadata.name);
            // Another process may have created it, or have finished.
            if (!found) await unless([403, 404, 409], kubernetes.create("jobs", place, job));
            if (found?.status?.failed) await kubernetes.delete("jobs", found.metadata);
            return Boolean(found?.status?.succeeded);
        });
        return (await Promise.all(done)).every(Boolean);
    }
}

/** The job that deletes what a job of components/storage/local.ts has created: `PATH/NAMESPACE/MEMBER`. */
function undoing({ metadata, spec }: Resource<"jobs">, copy: string) {
    const pod = spec!.template.spec!;
    const [container, disk] = [pod.containers[0]!, pod.volumes![0]!];
    const path = posix.join(disk.hostPath!.path, "../..");
    const command = ["rm", "-rf", `${container.volumeMounts![0]!.mountPath}/${copy}`];
    const template = {
        metadata: {
            annotations: spec!.template.metadata?.annotations,
            labels: ownLabels(spec!.template),
        },
        spec: {
            ...pod,
            containers: [{ ...container, command }],
            volumes: [{ ...disk, hostPath: { ...disk.hostPath, path } }],
        },
    };
    return { metadata: { name: UNDOING + metadata.uid! }, spec: { backoffLimit: 0, template } };
}

/** The labels of a job's pods, without those that Kubernetes has added for that job. */
const ownLabels = ({ metadata }: { metadata?: { labels?: Readonly<Record<string, string>> } }) =>
    Object.fromEntries(
        Object.entries(metadata?.labels ?? {}).filter(
            ([name]) => !/(controller-uid|job-name)$/.test(name),
        ),
    );
