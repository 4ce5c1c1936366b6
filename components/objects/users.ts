// The users and databases of a specification: their passwords, the job that gives them to the database (pod/jobs/users.ts), and the
// Secrets for applications.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import { at } from "../specification/input";
import { objectNames } from "../plan/names";
import {
    databasesOf,
    mainDatabase,
    receiversOf,
    type User,
    userSecret,
    usersOf,
} from "../plan/users";
import { ENDING } from "../pod/jobs/passwords";
import type { UsersPlan } from "../pod/plans";
import { jobContainers } from "../engines/containers";
import { recordAccess } from "../engines/shared";
import { progressHooks } from "../running/progress";
import type { Running } from "../running/running";
import { registerAccount } from "./account";
import { bindingAfter, bindingOf, type BindingOutputs, registerBinding } from "./binding";
import type { Cluster } from "./cluster";
import { planHash } from "./files";
import { uidOf } from "./identity";
import { ofUpdate, registerJob } from "./job";

const COMPONENT = "users";
/** Length of a password without its ending. */
const PASSWORD_LENGTH = 32;

/** The keys that need the job. */
const KEYS = ["users", "databases", "logicalDecoding"] as const;

/**
 * Whether the cluster has the job. Without users it may still have some to lock: those of an earlier update or stack, or those in the data
 * of its origin. So a cluster that has had the job keeps it.
 */
function hasJob({ engine, spec }: Cluster, running: Running | undefined): boolean {
    const specifications = [spec, running?.reached?.specification];
    return (
        engine.choices.users !== undefined &&
        (usersOf(spec).length > 0 ||
            specifications.some((each) => KEYS.some((key) => at(each, [key]))) ||
            Boolean(running?.record?.users) ||
            (spec.origin !== undefined && !spec.origin.server))
    );
}

function containersOf({ engine, facts, spec }: Cluster) {
    const plan: Omit<UsersPlan, "own"> = {
        timeout: spec.membershipTimeout,
        users: usersOf(spec).map(({ name, access, rights }) => ({ name, access, rights })),
        databases: databasesOf(spec),
    };
    return jobContainers(engine, facts, COMPONENT, engine.choices.users!.job(facts), plan);
}

/** Hash of the job's plan and of the number of the passwords; empty without the job. The cluster record has the hash of the newest job. */
export const usersHash = (cluster: Cluster, running: Running | undefined): string =>
    hasJob(cluster, running)
        ? planHash([containersOf(cluster)[0]!.env, cluster.spec.credentials])
        : "";

export interface UsersArgs {
    readonly running: Running | undefined;
    /** The UID of the cluster record. */
    readonly record: pulumi.Output<string>;
    /** The certificate of the members' CA. */
    readonly authority: pulumi.Output<string> | undefined;
}

/** Registers the users if the cluster has the job for them. `database` waits for the running database. */
export const registerUsers = (database: Cluster, args: UsersArgs): Users | undefined =>
    hasJob(database, args.running) ? new Users(database, args) : undefined;

/** The users in Pulumi's tree. */
export class Users extends pulumi.ComponentResource {
    /** User -> its binding. The outputs are known once the user has logged in. */
    public readonly bindings: Readonly<Record<string, BindingOutputs>>;
    /** The UID of the Secret with all passwords; left out without users. Another password or user gives it another value. */
    public readonly passwords: pulumi.Output<string> | undefined;

    public constructor(database: Cluster, args: UsersArgs) {
        const { engine, spec, named } = database;
        super(
            "quorum:index:Users",
            named(objectNames(spec).users),
            {},
            { parent: database.parent },
        );
        const cluster = database.below(this);
        const { emptyDatabase, parameters } = engine.choices.users!;
        const users = usersOf(spec).map((user) => [user, passwordOf(cluster, user)] as const);
        this.passwords = users.length > 0 ? uidOf(registerPasswords(cluster, users)) : undefined;
        const afterJob = cluster.after([registerUsersJob(cluster, args, this.passwords)]);

        const bindings = users.map(([user, password]) => {
            const database = mainDatabase(user) ?? emptyDatabase;
            const login = { username: user.name, password, database, parameters };
            const binding = bindingOf(cluster, login, args.authority);
            const secrets = [undefined, ...receiversOf(spec, user)].map((namespace) =>
                registerBinding(afterJob, binding, userSecret(spec, user.name), namespace),
            );
            return [user.name, bindingAfter(binding, secrets)] as const;
        });
        this.bindings = Object.fromEntries(bindings);
        this.registerOutputs();
    }
}

function passwordOf({ spec, named, parent }: Cluster, { name }: User): pulumi.Output<string> {
    const { result } = new random.RandomPassword(
        named(`${userSecret(spec, name)}-password`),
        {
            length: PASSWORD_LENGTH,
            special: false,
            // Another number creates another password.
            ...(spec.credentials && { keepers: { rotate: `${spec.credentials.rotate}` } }),
        },
        { parent },
    );
    return pulumi.secret(pulumi.interpolate`${result}${ENDING}`);
}

/** Registers the Secret from which the job and the pooler take the passwords. */
function registerPasswords(
    { spec, named, metadata, options }: Cluster,
    users: readonly (readonly [User, pulumi.Output<string>])[],
): k8s.core.v1.Secret {
    const name = objectNames(spec).users;
    return new k8s.core.v1.Secret(
        named(name),
        {
            metadata: metadata(name, COMPONENT),
            type: "Opaque",
            // So every change replaces the Secret, whatever the provider's settings are. Nobody can edit a password by hand either.
            immutable: true,
            stringData: Object.fromEntries(users.map(([user, password]) => [user.name, password])),
        },
        options,
    );
}

function registerUsersJob(
    cluster: Cluster,
    { running, record }: UsersArgs,
    passwords: pulumi.Output<string> | undefined,
): k8s.batch.v1.Job {
    const { engine, facts, spec, connection, labels, parent } = cluster;
    const name = objectNames(spec).users;
    return registerJob(cluster, {
        name,
        component: COMPONENT,
        containers: containersOf(cluster),
        env: {
            ...ofUpdate("users", usersHash(cluster, running)),
            RECORD_UID: record,
            ...(passwords && { PASSWORDS_UID: passwords }),
        },
        seconds: spec.membershipTimeout,
        // The program repeats its steps by itself, and prints why it gives up.
        retries: 0,
        account: registerAccount(cluster, cluster.metadata(name, COMPONENT), [
            { apiGroup: "", resource: "secrets", names: [name], verbs: ["get"] },
            { ...recordAccess(facts), verbs: ["get"] },
            ...(engine.choices.users!.access?.(facts) ?? []),
        ]),
        hooks:
            connection &&
            progressHooks({
                connection,
                namespace: spec.namespace,
                labels: labels(COMPONENT),
                placeOf: () => parent,
                keepsLastLine: true,
            }),
    });
}
