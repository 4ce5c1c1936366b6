// The settings of mongod that quorum:settings accepts. Their names are those of its configuration file, with dots
// (https://www.mongodb.com/docs/manual/reference/configuration-options/). A setting is accepted when it is known to be harmless. Others need
// an entry in `allowChanges`, and those that Quorum depends on are always refused.

import { allowance, unknownSetting } from "../../specification/allowances";
import { nearest } from "../../specification/nearest";
import { GIB, parseQuantity } from "../../specification/quantity";
import type { CompleteSpec } from "../../specification/spec";
import { COMPRESSOR } from "./pod/plans";

/** The values of a setting. mongod does not start with others. */
interface Values {
    readonly has: (value: string, spec: CompleteSpec) => boolean;
    /** Follows "must be". */
    readonly text: string;
}

const oneOf = (...words: readonly string[]): Values => ({
    has: (value) => words.includes(value),
    text: `one of ${words.join(", ")}`,
});
const BOOLEAN = oneOf("true", "false");
const MOST_INT = 2 ** 31 - 1;

const number = (least: number, most: number, form = /^\d+(\.\d+)?$/): Values => ({
    has: (value) => form.test(value) && Number(value) >= least && Number(value) <= most,
    text: `a number from ${least} to ${most}`,
});
const whole = (least: number, most = MOST_INT): Values => ({
    ...number(least, most, /^(0|[1-9]\d*)$/),
    text: `a whole number from ${least} to ${most}`,
});

const COMPRESSORS = ["snappy", "zstd", "zlib"];
/** mongod needs memory beside its cache, and "avoid increasing the cache size above 80 %" (the manual, cacheSizePct). */
const MOST_CACHE_SHARE = 0.8;

/** With these, members go on replicating and hold the same documents, and no data on disk is at risk. All are in 7.0 to 8.3. */
export const HARMLESS: Readonly<Record<string, Values>> = {
    "net.compression.compressors": {
        has: (value) =>
            value === "disabled" || value.split(",").every((each) => COMPRESSORS.includes(each)),
        text: `disabled, or some of ${COMPRESSORS.join(",")}`,
    },
    "operationProfiling.mode": oneOf("off", "slowOp", "all"),
    "operationProfiling.slowOpSampleRate": number(0, 1),
    "operationProfiling.slowOpThresholdMs": whole(0),
    "security.javascriptEnabled": BOOLEAN,
    "setParameter.allowDiskUseByDefault": BOOLEAN,
    "setParameter.cursorTimeoutMillis": whole(10_000),
    "setParameter.maxIndexBuildMemoryUsageMegabytes": whole(50),
    "setParameter.maxTransactionLockRequestTimeoutMillis": whole(0),
    "setParameter.minSnapshotHistoryWindowInSeconds": whole(0),
    "setParameter.transactionLifetimeLimitSeconds": whole(1),
    "setParameter.ttlMonitorEnabled": BOOLEAN,
    "storage.oplogMinRetentionHours": number(0, 24 * 365),
    [COMPRESSOR.name]: oneOf("none", ...COMPRESSORS),
    "storage.wiredTiger.engineConfig.cacheSizeGB": {
        has: (value, spec) =>
            number(0.25, (parseQuantity(spec.resources.memory) * MOST_CACHE_SHARE) / GIB).has(
                value,
                spec,
            ),
        text: `a number from 0.25 to ${MOST_CACHE_SHARE * 100} % of quorum:resources.memory, in GiB`,
    },
    "storage.wiredTiger.indexConfig.prefixCompression": BOOLEAN,
    "systemLog.quiet": BOOLEAN,
    "systemLog.verbosity": whole(0, 5),
};

const words = (text: string): string[] => text.split(/\s+/);

/** Settings that are always refused, with all names below them. */
const REFUSED: readonly (readonly [names: readonly string[], why: string])[] = [
    [
        words(`config configExpand net.bindIp net.bindIpAll net.ipv6 net.port net.ssl net.tls net.unixDomainSocket processManagement
            replication security setParameter.authenticationMechanisms setParameter.clusterAuthMode setParameter.enableLocalhostAuthBypass
            setParameter.sslMode setParameter.suppressNoTLSPeerCertificateWarning setParameter.tlsMode sharding storage.dbPath storage.engine
            systemLog.destination systemLog.path`),
        "is Quorum's to set: its guarantees, or the start of a member, depend on it. Remove it",
    ],
    [
        words("storage.directoryPerDB storage.wiredTiger.engineConfig.directoryForIndexes"),
        "changes where the data is on the disk: no member would start on its data, or on a restored copy. Remove it",
    ],
    [
        words(`setParameter.enableTestCommands setParameter.recoverFromOplogAsStandalone storage.journal.enabled storage.syncPeriodSecs
            storage.wiredTiger.engineConfig.configString`),
        "can lose acknowledged writes, and is for MongoDB's own tests and repairs. Remove it",
    ],
];

/** Without it, mongod accepts connections until its memory ends. */
export const CONNECTION_LIMIT = "net.maxIncomingConnections";

/** mongod can exempt addresses from the limit, and no accounts. Other members, jobs and the archive have addresses like any application. */
function limitRefusal(spec: CompleteSpec, value: string): string | undefined {
    const [values, entry] = [whole(100), allowance("setting", CONNECTION_LIMIT)];
    if (!values.has(value, spec)) return `must be ${values.text}`;
    if (spec.allowChanges.includes(entry)) return undefined;
    return (
        "lets applications use up the connections that other members, jobs and the archive need. Remove it, and limit the applications' maxPoolSize. " +
        `To use it at your own risk, keep this entry for as long as the setting: quorum:allowChanges ["${entry}"]`
    );
}

const isBelow = (name: string, other: string): boolean => `${name}.`.startsWith(`${other}.`);

/** Why a setting is refused; `undefined` when it is accepted. */
export function settingRefusal(spec: CompleteSpec, name: string, value: string) {
    if (name === CONNECTION_LIMIT) return limitRefusal(spec, value);
    if (Object.hasOwn(HARMLESS, name)) {
        const values = HARMLESS[name]!;
        return values.has(value, spec) ? undefined : `must be ${values.text}`;
    }
    const related = (other: string) => isBelow(name, other) || isBelow(other, name);
    const refused = REFUSED.find(([names]) => names.some(related));
    if (refused) return refused[1];
    const known = [...Object.keys(HARMLESS), CONNECTION_LIMIT];
    const clash = [...known, ...Object.keys(spec.settings ?? {})].find(
        (other) => other !== name && related(other),
    );
    if (clash !== undefined) return `cannot stand beside ${clash}: write a setting's whole name`;
    const near = known.find((each) => each.endsWith(`.${name}`)) ?? nearest(known, name);
    return unknownSetting(name, near, spec.allowChanges);
}
