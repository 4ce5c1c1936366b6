// The cluster's Secret, as the job for new passwords reads and writes it (quorum:credentials.rotate).
//
// Each password is in the Secret twice (objects/credentials.ts): `servers.KEY` is what the servers have, and people may edit `KEY`. The key
// `rotated` has the number for which the passwords were made. One write changes all of them, so a job that died can run again.

import { randomInt } from "node:crypto";
import { SERVERS } from "../credentials";
import { decoded, encoded, type KubernetesObject } from "../kubernetes";
import { keepSecret } from "../log";
import type { RotationPlan } from "../plans";
import type { Job } from "./job";

/** Key, such as `app-password` -> password. */
export type PasswordSet = Readonly<Record<string, string>>;

/** Passwords are letters and digits, because they are written into option files, URLs and SQL. */
const CHARACTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
/** The end of a password, for servers that require one character of each kind (MySQL's validate_password). */
export const ENDING = "-Aa1";

export class Passwords {
    private constructor(
        private readonly job: Job<RotationPlan>,
        private secret: KubernetesObject<"secrets">,
    ) {}

    /** Reads the Secret itself. The copy that pods mount may be out of date. */
    public static async read(job: Job<RotationPlan>): Promise<Passwords> {
        const { home, names } = job.pod;
        const read = () => home.get("secrets", names.credentials);
        return new Passwords(
            job,
            await job.retry(`Secret ${names.credentials} cannot be read`, read),
        );
    }

    /** Whether the Secret has the passwords that the plan asks for. */
    public get areRotated(): boolean {
        return decoded(this.secret)["rotated"] === this.job.plan.number;
    }

    /** The passwords that pods and applications get. */
    public get current(): PasswordSet {
        const passwords = this.stored(SERVERS);
        if (!passwords)
            throw new Error(
                `Secret ${this.job.pod.names.credentials} lacks a password: put it back from your copy of the Secret`,
            );
        return passwords;
    }

    /** The passwords that {@link storeNext} has stored; `undefined` if there are none. */
    public get next(): PasswordSet | undefined {
        return this.stored("next-");
    }

    public generate(): PasswordSet {
        const character = () => CHARACTERS[randomInt(CHARACTERS.length)];
        return Object.fromEntries(
            Object.entries(this.job.plan.lengths).map(([key, length]) => [
                key,
                keepSecret(
                    Array.from({ length: length - ENDING.length }, character).join("") + ENDING,
                ),
            ]),
        );
    }

    /** Stores passwords that no pod uses yet, before a server gets them. Rejects if the Secret has changed since it was read. */
    public storeNext(passwords: PasswordSet): Promise<void> {
        return this.write(prefixed("next-", passwords));
    }

    /** Gives pods and applications these passwords. Rejects if the Secret has changed since it was read. */
    public storeCurrent(passwords: PasswordSet): Promise<void> {
        return this.write({
            ...passwords,
            ...prefixed(SERVERS, passwords),
            ...Object.fromEntries(Object.keys(passwords).map((key) => [`next-${key}`, undefined])),
            rotated: this.job.plan.number,
        });
    }

    private stored(prefix: string): PasswordSet | undefined {
        const values = decoded(this.secret);
        const keys = Object.keys(this.job.plan.lengths);
        if (!keys.every((key) => values[prefix + key])) return undefined;
        return Object.fromEntries(keys.map((key) => [key, keepSecret(values[prefix + key]!)]));
    }

    private async write(values: Partial<PasswordSet>): Promise<void> {
        const { home, names } = this.job.pod;
        await this.job.readRecord();
        this.secret = await home.patch("secrets", names.credentials, {
            metadata: { resourceVersion: this.secret.metadata.resourceVersion },
            data: encoded(values),
        });
    }
}

const prefixed = (prefix: string, passwords: PasswordSet): PasswordSet =>
    Object.fromEntries(Object.entries(passwords).map(([key, value]) => [prefix + key, value]));
