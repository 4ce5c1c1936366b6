// The users and databases of a specification: their passwords, the jobs that give them to the database (pod/jobs/users.ts), and the
// Secrets for applications.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { at } from "../specification/input";
import { objectNames } from "../plan/names";
import { databasesOf, mainDatabase, receiversOf, userSecret, usersOf } from "../plan/users";
import { ENDING } from "../pod/jobs/passwords";
import { recordAccess } from "../engines/shared";
import { usersContainers } from "../engines/users";
import { progressHooks } from "../running/progress";
import type { Running } from "../running/running";
import { type Account, registerAccount } from "./account";
import { bindingAfter, bindingOf, type BindingOutputs, registerBinding } from "./binding";
import type { Cluster } from "./cluster";
import { inputHash, planHash } from "./files";
import { uidOf } from "./identity";
import { ofUpdate, registerJob } from "./job";
import { registerPassword } from "./password";

const COMPONENT = "users";

/** The time that a job gets for each user and each database. 300 of both have taken 6 minutes on a busy machine. */
const SECONDS_EACH = 3;

/** The keys that need the job. */
const KEYS = ["users", "databases", "logicalDecoding"] as const;

/**
 * Whether the cluster has the job. Without users it may still have some to lock: Kine's, those of an earlier update or stack, or those in the data
 * of its origin. So a cluster that has had the job keeps it.
 */
function hasJob({ engine, spec }: Cluster, running: Running | undefined): boolean {
    const specifications = [spec, running?.reached?.specification];
    const hadKine = [at(specifications[1], ["addons"])].flat().includes("kine");

    return (
        engine.choices.users !== undefined &&
        (usersOf(spec).length > 0 ||
            spec.adopt ||
            specifications.some((each) => KEYS.some((key) => at(each, [key]))) ||
            (hadKine && !spec.addons.includes("kine")) ||
            Boolean(running?.record?.users) ||
            (spec.origin !== undefined && !spec.origin.server))
    );
}

/** Command of each job -> the field of the cluster record that has its hash. */
const FIELDS = { users: "users", "user-passwords": "userPasswords" } as const;
type Command = keyof typeof FIELDS;

/** The hashes of the jobs' input, for the cluster record; empty without the jobs. A rotation changes only the second one. */
export function usersHashes(cluster: Cluster, running: Running | undefined) {
    if (!hasJob(cluster, running)) return { users: "", userPasswords: "" };
    const users = inputHash(usersContainers(cluster.engine, cluster.facts, "users"));
    return { users, userPasswords: planHash([users, cluster.spec.credentials]) };
}

export interface UsersArgs {
    readonly running: Running | undefined;
    /** The UID of the cluster record. */
    readonly record: pulumi.Output<string>;
}

/** Registers the users if the cluster has the job for them. `database` waits for the running database. */
export const registerUsers = (database: Cluster, args: UsersArgs): Users | undefined =>
    hasJob(database, args.running) ? new Users(database, args) : undefined;

/** The users' passwords, once the database has them. */
export interface Logins {
    /** User -> its binding. The outputs are known once the user has its password. */
    readonly bindings: Readonly<Record<string, BindingOutputs>>;
    /**
     * User -> its password. Unlike the bindings, these outputs depend on no Secret. Before Pulumi replaces a Secret, it deletes each
     * Deployment whose pods have an output of that Secret.
     */
    readonly passwords: Readonly<Record<string, pulumi.Output<string>>>;
    /** The job that sets them. */
    readonly job: k8s.batch.v1.Job;
    /** The job, and the Secrets of the bindings. */
    readonly resources: readonly pulumi.Resource[];
}

/** The users in Pulumi's tree. */
export class Users extends pulumi.ComponentResource {
    /** The job for rights and databases. A rotation waits for it, so that its failure leaves all passwords as they are. */
    public readonly job: k8s.batch.v1.Job;
    private readonly account: Account;

    public constructor(
        database: Cluster,
        private readonly args: UsersArgs,
    ) {
        const { engine, facts, spec, named, metadata } = database;
        const name = objectNames(spec).users;
        // Pulumi passes an alias on only to a child whose name begins with its parent's: here `-users` and `-user-NAME`.
        super("quorum:index:Users", named(`${spec.name}-user`), {}, { parent: database.parent });
        this.account = registerAccount(database.below(this), metadata(name, COMPONENT), [
            { apiGroup: "", resource: "secrets", names: [name], verbs: ["get"] },
            { ...recordAccess(facts), verbs: ["get"] },
            ...(engine.choices.users!.access?.(facts) ?? []),
        ]);
        this.job = this.registerJob(database.below(this), "users");
        this.registerOutputs();
    }

    /** Registers the passwords and the bindings, if there are users. `database` also waits for a rotation of Quorum's own passwords. */
    public registerLogins(
        database: Cluster,
        authority?: pulumi.Output<string>,
    ): Logins | undefined {
        const cluster = database.below(this);
        const { engine, spec } = cluster;
        const { emptyDatabase, parameters } = engine.choices.users!;
        const users = usersOf(spec).map(
            (user) =>
                [user, registerPassword(cluster, userSecret(spec, user.name), ENDING)] as const,
        );
        if (users.length === 0) return undefined;
        const passwords = Object.fromEntries(users.map(([{ name }, password]) => [name, password]));
        const uid = uidOf(registerPasswords(cluster, passwords));
        // The first job can lock a user, and only this one unlocks it. So it follows every run of the first, also back to an earlier plan.
        const triggers = { PASSWORDS_UID: uid, RIGHTS_UID: uidOf(this.job) };
        const job = this.registerJob(cluster, "user-passwords", triggers);
        const resources: pulumi.Resource[] = [job];
        const bindings = users.map(([user, password]) => {
            const database = mainDatabase(user) ?? emptyDatabase;
            const login = { username: user.name, password, database, parameters };
            const binding = bindingOf(cluster, login, authority);
            const secrets = [undefined, ...receiversOf(spec, user)].map((namespace) =>
                registerBinding(
                    cluster.after([job]),
                    binding,
                    userSecret(spec, user.name),
                    namespace,
                ),
            );
            resources.push(...secrets);
            return [user.name, bindingAfter(binding, secrets)] as const;
        });
        return { bindings: Object.fromEntries(bindings), passwords, job, resources };
    }

    private registerJob(cluster: Cluster, command: Command, env = {}): k8s.batch.v1.Job {
        const { engine, facts, spec, connection, labels } = cluster;
        const { running, record } = this.args;
        const field = FIELDS[command];
        return registerJob(cluster, {
            name: `${spec.name}-${command}`,
            component: command,
            containers: usersContainers(engine, facts, command),
            env: {
                ...ofUpdate(field, usersHashes(cluster, running)[field]),
                RECORD_UID: record,
                ...env,
            },
            seconds:
                spec.membershipTimeout +
                SECONDS_EACH * (usersOf(spec).length + databasesOf(spec).length),
            // The program repeats its steps by itself, and prints why it gives up.
            retries: 0,
            account: this.account,
            hooks:
                connection &&
                progressHooks({
                    connection,
                    namespace: spec.namespace,
                    labels: labels(command),
                    placeOf: () => this,
                    keepsLastLine: true,
                }),
        });
    }
}

/** Registers the Secret from which the job takes the passwords. */
function registerPasswords(
    { spec, named, metadata, options }: Cluster,
    passwords: Logins["passwords"],
): k8s.core.v1.Secret {
    const name = objectNames(spec).users;
    return new k8s.core.v1.Secret(
        named(name),
        {
            metadata: metadata(name, COMPONENT),
            type: "Opaque",
            // So every change replaces the Secret, whatever the provider's settings are. Nobody can edit a password by hand either.
            immutable: true,
            stringData: passwords,
        },
        // The provider chooses this order anyway. leftovers.ts must know it.
        { ...options, deleteBeforeReplace: true },
    );
}
