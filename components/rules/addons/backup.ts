// Rules for the add-on `backup`.

import { allowance } from "../../specification/allowances";
import { at } from "../../specification/input";
import { backupSchema } from "../../specification/keys/backup";
import type { Problem } from "../../specification/problems";
import type { CompleteSpec } from "../../specification/spec";
import { periodOf } from "../../plan/backup";
import { engineOf } from "../../engines";
import { quorumCommand } from "../../plan/commands";
import { ENCRYPTION_KEY } from "../../pod/backup/store";
import { urlOf } from "../../pod/backup/task";
import { DAY, formatDuration, now, SECOND } from "../../pod/backup/time";
import type { Engine } from "../../engines/engine";
import { announced, changeOf, found, type Rule, type RulesOf } from "../rule";
import type { AddOn } from "./addon";

/** Without keys, rclone looks only for Amazon's credentials (backend/s3/s3.go), which Google does not accept. */
const keylessStores = (input: unknown): Problem[] =>
    ["backup", "origin"].flatMap((key) => {
        const [endpoint, secret] = ["endpoint", "secret"].map((name) =>
            at(input, [key, "store", name]),
        );
        const isGoogle =
            typeof endpoint === "string" && /\.googleapis\.com(:\d+)?\/?$/.test(endpoint);
        const reason =
            "Google Cloud Storage takes no identity of pods or nodes for its S3 protocol. Create HMAC keys (gcloud storage hmac create), " +
            "and name a Secret that has them as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
        return isGoogle && secret === undefined
            ? [{ path: `${key}.store.secret`, value: undefined, reason }]
            : [];
    });

function problems(input: unknown, isNamed: boolean): Problem[] {
    const part = at(input, ["backup"]);
    if (part === undefined) {
        const reason =
            "the add-on backup needs a bucket: pulumi config set --path quorum:backup.store.bucket NAME";
        return isNamed ? [{ path: "backup.store.bucket", value: undefined, reason }] : [];
    }
    if (!isNamed) {
        const reason =
            'belongs to the add-on backup: add it (quorum:addons ["backup"]), or remove this key. To restore without the add-on, move its store to quorum:origin.store';
        return [{ path: "backup", value: part, reason }];
    }
    return ["backup.schedule", "backup.verify.schedule"].flatMap((path) => {
        const value = at(input, path.split("."));
        const { data: schedule } = backupSchema.shape.schedule.safeParse(value);
        // Kubernetes knows Sunday only as 0.
        const isOne = (text: string) =>
            periodOf(text) !== undefined && !/ \S*(?<!\/)7\S*$/.test(text);
        const reason =
            "has a value that its field does not take, or never comes. The fields: minute, hour, day, month, weekday (0 to 6), as in 17 2 * * *";
        return schedule === undefined || isOne(schedule) ? [] : [{ path, value, reason }];
    });
}

function engineProblems(spec: CompleteSpec, engine: Engine): Problem[] {
    const value = spec.backup?.verify.query;
    const reason = `is not available for ${engine.title}, whose verification runs no query: remove it`;
    return engine.backup.dumps && value !== undefined
        ? [{ path: "backup.verify.query", value, reason }]
        : [];
}

/** The word for a copy of all data. */
const copyOf = ({ engine }: Pick<CompleteSpec, "engine">): string =>
    engineOf(engine).backup.dumps ? "dump" : "base backup";

export const SHARED_KEYS =
    "The members use the store by themselves, so they get its keys: use keys that reach only this prefix.";

/** What an archive of dumps is good for, for preview; empty for an engine whose log is archived. */
export function dumpsOf({ engine, backup, name }: CompleteSpec): string[] {
    const dumps = engineOf(engine).backup.dumps;
    if (!backup || !dumps) return [];
    const period = formatDuration(periodOf(backup.schedule)! * SECOND);
    const text =
        `stores ${dumps.means} in ${urlOf(backup.store, name)}, on the schedule "${backup.schedule}". No log is archived: ` +
        `a restore loses the writes since the last dump, those of up to ${period}.`;
    return [dumps.isDirect ? `${text} ${SHARED_KEYS}` : text];
}

/** What preview says about a new archive. It does not read the store's Secret, so it cannot tell whether that has a key. */
export function encryptionOf({ engine, backup }: CompleteSpec): string[] {
    if (!backup) return [];
    const { secret } = backup.store;
    const clear =
        "Quorum stores the archive unencrypted, so whoever can read the bucket has all data";
    if (engineOf(engine).backup.dumps?.isDirect) return [`${clear}.`];
    return [
        secret === undefined
            ? `${clear}. To encrypt it, name a Secret with ${ENCRYPTION_KEY} in quorum:backup.store.secret before the first backup.`
            : `unless Secret ${secret} has ${ENCRYPTION_KEY} before the first backup, ${clear}.`,
    ];
}

const storeRule = announced("backup.store", ({ backup: before, name }, wanted) => {
    const after = wanted.backup;
    if (!after) return undefined;
    const url = urlOf(after.store, name);
    if (!before) {
        const [dumps] = dumpsOf(wanted);
        const begins =
            dumps === undefined
                ? `the log is archived in ${url} from now on, and the update waits for the first base backup.`
                : `the add-on ${dumps} The update waits for the first dump.`;
        return `${begins} No member restarts. ${encryptionOf(wanted)[0]!.replace(/^unless/, "Unless")}`;
    }
    return url === urlOf(before.store, name) && after.store.endpoint === before.store.endpoint
        ? undefined
        : `a new archive begins in ${url}. The previous one stays as it is, and nothing in it expires any more.`;
});

const keepRule: Rule = (old, wanted) => {
    const [before, after] = [old.backup?.keepDays ?? 0, wanted.backup?.keepDays ?? Infinity];
    return found(
        after < before &&
            changeOf("backup.keepDays", [old, wanted], {
                severity: "refused",
                reason: `the next ${copyOf(wanted)} deletes everything in the archive that only times before the last ${after} days need.`,
                override: allowance("backup", `${before}->${after}`),
            }),
    );
};

/** Refuses an upgrade without a recent base. An upgrade cannot always be taken back, and then the way back is a restore. */
export const recentBaseRule: Rule = (old, wanted, { running }) => {
    if (!running?.backup || !old.backup || !wanted.backup) return [];
    if (old.version === wanted.version && old.image === wanted.image) return [];
    const time = running.backup.receiver?.lastBase?.time;
    const age = time === undefined ? Infinity : now() - time;
    const state =
        time === undefined
            ? `the archive has no ${copyOf(wanted)}`
            : `the newest ${copyOf(wanted)} is ${formatDuration(age)} old`;
    const key = old.version === wanted.version ? "image" : "version";
    return found(
        age > DAY &&
            changeOf(key, [old, wanted], {
                severity: "refused",
                reason: `${state}, and an upgrade needs one of the last day. Take one first: ${quorumCommand("backup", wanted)}.`,
                override: allowance("backup", wanted[key]),
            }),
    );
};

const changes: RulesOf<`backup.${keyof NonNullable<CompleteSpec["backup"]>}`> = {
    "backup.store": [
        "another bucket or prefix begins a new archive; the previous one stays",
        storeRule,
    ],
    "backup.schedule": ["takes effect at once"],
    "backup.keepDays": ["a lower number is refused until it is allowed", keepRule],
    "backup.verify": ["takes effect with the next verification"],
    "backup.scratch": ["takes effect with the next base backup or verification"],
};

/** The add-on `backup`. */
export const backup = {
    problems: (input, isNamed) => [...problems(input, isNamed), ...keylessStores(input)],
    engineProblems,
    changes,
    removal:
        "Backups end: NO LATER WRITE CAN BE RESTORED. The archive stays in the store, and nothing in it expires any more.",
} satisfies AddOn & { changes: unknown };
