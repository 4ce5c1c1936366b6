// The job that changes the passwords of a running database (`credentials.rotate`). It sets them in the servers, and writes them into the
// Secret that pods mount. Pulumi writes into that Secret only when it creates it (credentials.ts), and reads it again after the job.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { objectNames } from "../plan/names";
import type { RotationPlan } from "../pod/plans";
import { jobContainers } from "../engines/containers";
import type { RotationPart } from "../engines/engine";
import { recordAccess } from "../engines/shared";
import { unknownText } from "../running/update";
import { registerAccount } from "./account";
import type { Cluster } from "./cluster";
import { contentOf } from "./credentials";
import { rotatedBy } from "./credentials-volume";
import { idAfter } from "./identity";
import { ofUpdate, registerJob } from "./job";

/** Registers the rotation if the specification asks for one. With `isSecretNew`, this update creates the Secret, so a preview cannot read it. */
export function registerRotation(database: Cluster, isSecretNew: boolean): Rotation | undefined {
    const { engine, spec } = database;
    const part = engine.choices.credentials;
    return (
        part &&
        spec.credentials &&
        new Rotation(database, part, spec.credentials.rotate, isSecretNew)
    );
}

/** The rotation in Pulumi's tree. It runs after all members are ready. */
class Rotation extends pulumi.ComponentResource {
    /** The content of the Secret after the job; a secret. */
    public readonly values: pulumi.Output<Record<string, string>>;

    public readonly job: k8s.batch.v1.Job;

    public constructor(
        database: Cluster,
        part: RotationPart,
        number: number,
        isSecretNew: boolean,
    ) {
        const { engine, facts, spec, named } = database;
        const { rotation: name, credentials } = objectNames(spec);
        super("quorum:index:Rotation", named(name), {}, { parent: database.parent });
        const cluster = database.below(this);
        const component = "rotation";
        const plan: Omit<RotationPlan, "own"> = {
            timeout: spec.membershipTimeout,
            number: `${number}`,
            lengths: Object.fromEntries(rotatedBy(engine).map(({ key, length }) => [key, length])),
        };
        this.job = registerJob(cluster, {
            name,
            component,
            containers: jobContainers(engine, facts, component, part.job(facts), plan),
            env: ofUpdate("rotate", plan.number),
            seconds: spec.membershipTimeout,
            // Every step can run twice.
            retries: 2,
            account: registerAccount(cluster, cluster.metadata(name, component), [
                {
                    apiGroup: "",
                    resource: "secrets",
                    names: [credentials],
                    verbs: ["get", "patch"],
                },
                { ...recordAccess(facts), verbs: ["get"] },
            ]),
        });
        const id = idAfter(this.job, { namespace: spec.namespace, name: credentials });
        const secret = k8s.core.v1.Secret.get(
            named(`${credentials}-rotated`),
            isSecretNew && pulumi.runtime.isDryRun() ? id.apply(unknownText) : id,
            { parent: this },
        );
        this.values = contentOf(secret);
        this.registerOutputs();
    }
}
