// All changes to the replica set. mongosh runs this file (--nodb). The environment variable VERB has one or more of these, comma separated:
//   form        in the first member: initiates the set and creates the first user, over the localhost exception
//   abstain     this member has an empty disk: it gives up its vote before it starts. OUTPUT gets its votes and priority
//   vote        this member has copied the data: it gets back the votes and priority in OUTPUT
//   join        MEMBER joins without a vote and copies the data
//   arrange     sets priorities, and gives votes to the members that should have one
//   lead        moves leadership to PRIMARY
//   database    creates the application's user
//   settle      as arrange; also takes votes away from the members that should have none
//   upgradable  refuses when servers of SERIES would not start on the data (SOURCES), or when a member other than FIRST is
//               away or behind, and MAY_BE_AWAY does not name it
//   finalize    raises the feature compatibility version to FINALIZE
//   retire      removes LEAVING (comma separated) from the set in one step, after the other members have all their data
//   find        the cluster record is empty: writes ID:MEMBERS of a running replica set to OUTPUT, or nothing
//   members     writes the names of all members to OUTPUT, and those of PRIMARY and SECONDARY members to OUTPUT.healthy
//   step-down   this primary hands over before it stops
//   status      prints a table of the members
// MongoDB's rules (https://www.mongodb.com/docs/v8.0/reference/command/replSetReconfig/): a reconfiguration changes one vote at most, and
// the next one waits until a majority has the previous one.
//
// mongosh awaits its own calls in plain code, but not in callbacks of built-in functions such as map. So code that asks a server uses
// loops.
const fs = require("fs");

const PORT = 27017;
const {
    VERB,
    AUTHORITY,
    FIRST,
    QUORUM_CLUSTER,
    QUORUM_DATABASE,
    QUORUM_HOST,
    QUORUM_MEMBER,
    QUORUM_MEMBER_DOMAIN,
    QUORUM_ZONE,
    FINALIZE = "",
    KNOWN = "",
    LEAVING = "",
    MAY_BE_AWAY = "",
    MEMBER,
    OUTPUT,
    PRIMARY,
    SERIES,
    SOURCES = "",
} = process.env;
/** The planned members, each with name, host, zone, votes and priority. */
const PLAN = JSON.parse(process.env.REPLICA_SET || "[]");
/** The time at which a wait gives up, in seconds since 1970. */
let deadline = Number(process.env.DEADLINE || Date.now() / 1000 + 60);
/** Connection options that verify the server by the CA's certificate, which is the file AUTHORITY. */
const TLS = `&tls=true&tlsCAFile=${encodeURIComponent(AUTHORITY)}`;
/** Options of every connection. The time limits keep a member that is away from delaying this script for long. */
const OPTIONS = `directConnection=true&connectTimeoutMS=3000&serverSelectionTimeoutMS=3000&socketTimeoutMS=20000${TLS}`;
/** For replSetStepDown: how long it waits for a secondary to catch up, and how long the old primary cannot be elected again. */
const CATCH_UP_SECONDS = 10;
const STEP_DOWN_SECONDS = 30;
const REPORT_SECONDS = 10;
/**
 * Time limit of replSetReconfig. Without it the server waits for a majority for ever, and applies a change after the client has given up
 * (src/mongo/db/repl/replset_commands.cpp). Shorter than socketTimeoutMS, so that the server gives up first.
 */
const RECONFIGURE_MS = 15_000;
/** After this time the job no longer waits for REMOVED members: twice the time after which each is restarted (health.sh). */
const REMOVED_SECONDS = 120;
/** The most voting members: https://www.mongodb.com/docs/v8.0/replica-set-configuration/ */
const MAX_VOTERS = 7;
/** How long the job tries to give a vote back after its own time is up. */
const RESTORE_SECONDS = 30;

function log(text) {
    print(`${new Date().toISOString().slice(11, 19)} ${text}`);
}

/** Ends the job with REFUSED. It throws, so that callers can undo what must not stay. */
function refuse(text) {
    throw Object.assign(new Error(text), { name: "Refusal" });
}

const secret = (key) => fs.readFileSync(`/quorum/credentials/${key}`, "utf8").trim();
const isOver = () => Date.now() / 1000 >= deadline;
const hostOf = (name) => `${name}.${QUORUM_MEMBER_DOMAIN}:${PORT}`;
const nameOf = (host) => host.split(".")[0];
const planned = (host) => PLAN.find((each) => each.host === host);

/** One connection per server and user, kept while it works, because a wait asks often. */
const connections = new Map();

function adminDatabase(uri) {
    if (!connections.has(uri)) {
        connections.set(uri, new Mongo(uri));
    }
    return connections.get(uri).getDB("admin");
}

function forget(uri) {
    const connection = connections.get(uri);
    connections.delete(uri);
    if (connection) {
        connection.close();
    }
}

const guestUri = (host) => `mongodb://${host}/?${OPTIONS}`;

/** The database `admin` of one server, without a login. */
function guestAt(host) {
    return adminDatabase(guestUri(host));
}

/** The database `admin` of one server, as the user `quorum`. */
function adminAt(host) {
    const password = encodeURIComponent(secret("admin-password"));
    return adminDatabase(`mongodb://quorum:${password}@${host}/?authSource=admin&${OPTIONS}`);
}

/** The last answer of each server about its role, and the error of each server that did not answer. */
const roles = new Map();
const silent = new Map();

/** A server's answer about its role; undefined when it does not answer. */
function helloOf(host) {
    roles.delete(host);
    silent.delete(host);
    try {
        roles.set(host, guestAt(host).runCommand({ hello: 1 }));
    } catch (error) {
        silent.set(host, error.message);
        forget(guestUri(host));
    }
    return roles.get(host);
}

/** Host of the first member whose answer matches; undefined when there is none. */
function findHost(isWanted) {
    for (const name of KNOWN.split(",")) {
        const answer = helloOf(hostOf(name));
        if (answer && isWanted(answer)) {
            return hostOf(name);
        }
    }
    return undefined;
}

/** Host of the primary; undefined when there is none. */
const findPrimary = () => findHost(({ isWritablePrimary }) => isWritablePrimary);

/**
 * Codes of temporary errors: those on which MongoDB's driver retries (mongodb/lib/error.js, RETRYABLE_WRITE_ERROR_CODES), and those of a
 * reconfiguration or setFeatureCompatibilityVersion that meets another one, a voter that restarts, or its time limit.
 */
const PASSING = {
    HostUnreachable: 6,
    HostNotFound: 7,
    MaxTimeMSExpired: 50,
    NodeNotFound: 74,
    NetworkTimeout: 89,
    ShutdownInProgress: 91,
    ConfigurationInProgress: 109,
    ConflictingOperationInProgress: 117,
    ReadConcernMajorityNotAvailableYet: 134,
    PrimarySteppedDown: 189,
    ExceededTimeLimit: 262,
    CurrentConfigNotCommittedYet: 308,
    SocketException: 9001,
    NotWritablePrimary: 10107,
    InterruptedAtShutdown: 11600,
    InterruptedDueToReplStateChange: 11602,
    NotPrimaryNoSecondaryOk: 13435,
    NotPrimaryOrSecondary: 13436,
};
const INCOMPATIBLE = 103;
const AUTHENTICATION_FAILED = 18;

/**
 * Whether an error is temporary. Errors that are not a server's answer come from the driver, which could not reach a server or lost the
 * connection. Their names begin with Mongo, except PoolClearedOnNetworkError. All others are faults of this script.
 */
function passes({ name, code, message }) {
    if (name !== "MongoServerError") {
        return /^(Mongo(?!sh|Parse|InvalidArgument)|PoolCleared)/.test(name);
    }
    return (
        Object.values(PASSING).includes(Number(code)) ||
        // A reconfiguration that was requested again because the first answer was lost.
        (Number(code) === INCOMPATIBLE && /must be greater than old/.test(message)) ||
        // It is in force all the same. Before the next one, this script checks whether a majority has it.
        /^Reconfig finished but failed to propagate/.test(message)
    );
}

/** Repeats a question until the answer is not undefined. After the deadline it returns `giveUp(what)`. */
function awaitAnswer(what, question, giveUp) {
    let said = Date.now();
    for (;;) {
        let problem;
        try {
            const answer = question();
            if (answer !== undefined) {
                return answer;
            }
        } catch (error) {
            if (!passes(error)) {
                throw error;
            }
            problem = error.message;
        }
        problem = problem || [...silent].map(([host, why]) => `${nameOf(host)}: ${why}`).join("; ");
        const because = problem && ` (${problem})`;
        if (isOver()) {
            log(`gave up: ${what}${because}`);
            return giveUp(what);
        }
        if (Date.now() - said >= REPORT_SECONDS * 1000) {
            said = Date.now();
            log(`still waiting: ${what}${because}`);
        }
        sleep(500);
    }
}

const refuseLate = (what) =>
    refuse(
        `${what} within the job's time. No disk was deleted; run pulumi up again when that is fixed.`,
    );

/** The time since which all members that answer are in no replica set. */
let removedSince;

/** Refuses to wait for members whose disks have other host names, for example adopted disks: these members stay REMOVED for ever. */
function refuseOtherNames() {
    const isRemoved =
        roles.size > 0 && [...roles.values()].every(({ isreplicaset }) => isreplicaset);
    removedSince = isRemoved ? removedSince || Date.now() : undefined;
    if (isRemoved && Date.now() - removedSince >= REMOVED_SECONDS * 1000) {
        refuse(
            "no member finds its own host name in the replica set on its disk. With quorum:adopt, the database cluster must have " +
                "the same name, namespace, cluster domain and member names as the earlier one. " +
                "Nothing was removed.",
        );
    }
}

/** Runs a question on the current primary. The question gets its database `admin` and its host. */
function onPrimary(what, question, giveUp) {
    return awaitAnswer(
        what,
        () => {
            const host = findPrimary();
            if (host === undefined) {
                refuseOtherNames();
                return undefined;
            }
            return question(adminAt(host), host);
        },
        giveUp || refuseLate,
    );
}

const configOf = (admin) => admin.runCommand({ replSetGetConfig: 1 }).config;
const idOf = ({ settings: { replicaSetId: id } }) => String(id.toHexString ? id.toHexString() : id);
const statusOf = (admin) => admin.runCommand({ replSetGetStatus: 1 });
const seconds = (date) => Math.round(new Date(date).getTime() / 1000);

/** How many seconds a member is behind the primary's last write, according to a status of the set. */
function lagOf(status, member) {
    const primary = status.members.find(({ stateStr }) => stateStr === "PRIMARY");
    return primary ? Math.max(0, seconds(primary.optimeDate) - seconds(member.optimeDate)) : NaN;
}

/** Compares the times of two operations. Several can have the same second. */
const isBefore = ({ ts: one }, { ts: other }) =>
    one.t < other.t || (one.t === other.t && one.i < other.i);

/** How far a member, as in a status of the set, is behind an operation. */
const gapOf = (member, { ts }) =>
    isHealthy(member) ? `${ts.t - member.optime.ts.t || "< 1"} s` : member.stateStr;

const isHealthy = (member) =>
    member.health === 1 && ["PRIMARY", "SECONDARY"].includes(member.stateStr);

/**
 * One reconfiguration. `next` gets the current members and the primary's host. It returns a description and the new members, or undefined
 * when nothing has to change. This function returns only after a majority has the configuration.
 */
function reconfigure(problem, next, giveUp) {
    let done = "";
    const changed = onPrimary(
        problem,
        (admin, primary) => {
            const { config, commitmentStatus } = admin.runCommand({
                replSetGetConfig: 1,
                commitmentStatus: true,
            });
            if (!commitmentStatus) {
                return undefined;
            }
            const step = next(config.members, primary);
            if (step === undefined) {
                return done !== "";
            }
            // A primary refuses a configuration in which it could not be primary.
            if (!step[1].some(({ host, priority }) => host === primary && priority > 0)) {
                log(`${nameOf(primary)} leads, and steps down first: ${step[0]}`);
                stepDown(admin);
                return undefined;
            }
            done = step[0];
            admin.runCommand({
                replSetReconfig: { ...config, version: config.version + 1, members: step[1] },
                maxTimeMS: RECONFIGURE_MS,
            });
            return true;
        },
        giveUp,
    );
    if (changed === true) {
        log(done);
    }
    return changed;
}

/** A reconfiguration of one step. `what` describes it. */
function change(what, next, problem = `the change "${what}" cannot be made`, giveUp) {
    return reconfigure(
        problem,
        (members) => {
            const changed = next(members);
            return changed === undefined ? undefined : [what, changed];
        },
        giveUp,
    );
}

/**
 * Changes a member's vote. `owed` is the priority that it gets back with its vote. The tag `owedPriority` keeps it until the next change,
 * because the member may lose its disk again.
 */
const withVote = (members, host, { votes, priority, owed }) =>
    members.map((each) => {
        if (each.host !== host) {
            return each;
        }
        const tags = { ...each.tags };
        delete tags.owedPriority;
        return {
            ...each,
            votes,
            priority,
            tags: owed === undefined ? tags : { ...tags, owedPriority: `${owed}` },
        };
    });

const TOO_STALE =
    "was away for longer than the oplog reaches and cannot catch up by itself: remove its data directory and delete its pod. " +
    "It then copies everything (docs/engines/mongodb.md)";

/** Whether a member cannot catch up any more. Only the member itself knows. Without an answer: false, and the caller asks again. */
function isTooStale(member) {
    if (member.stateStr !== "RECOVERING") {
        return false;
    }
    try {
        return statusOf(adminAt(member.name)).tooStale === true;
    } catch (error) {
        if (!passes(error)) {
            throw error;
        }
        return false;
    }
}

function form() {
    const own = "127.0.0.1:" + PORT;
    const guest = awaitAnswer(
        "mongod does not answer",
        () => (helloOf(own) ? guestAt(own) : undefined),
        refuseLate,
    );
    try {
        guest.runCommand({
            replSetInitiate: {
                _id: QUORUM_CLUSTER,
                members: [{ _id: 0, host: QUORUM_HOST, tags: { zone: QUORUM_ZONE } }],
            },
        });
        log(`the replica set ${QUORUM_CLUSTER} is initiated on ${QUORUM_MEMBER}`);
    } catch (error) {
        // Unauthorized: an earlier run created the first user, which closed the localhost exception.
        if (!["AlreadyInitialized", "Unauthorized"].includes(error.codeName)) {
            throw error;
        }
    }
    awaitAnswer(
        `${QUORUM_MEMBER} does not lead`,
        () => ((helloOf(own) || {}).isWritablePrimary ? true : undefined),
        refuseLate,
    );
    try {
        guest.runCommand({ createUser: "quorum", pwd: secret("admin-password"), roles: ["root"] });
        log("the first user is made, which closes the localhost exception");
    } catch (error) {
        if (!["Location51003", "Unauthorized"].includes(error.codeName)) {
            throw error;
        }
    }
    fs.writeFileSync(OUTPUT, idOf(configOf(adminAt(own))));
}

/**
 * MongoDB lets a member vote while it copies data (manual, "Resync a Member"). So a member that lost its disk could help to elect a primary
 * without writes that were acknowledged by that disk. To prevent that, it starts only without a vote, after the others have a primary.
 */
function abstain() {
    const own = hostOf(QUORUM_MEMBER);
    const owed = awaitAnswer(
        "the others have no primary",
        () => {
            const primary = findPrimary();
            const host = primary || findHost(({ setName }) => setName);
            if (host === undefined) {
                return undefined;
            }
            const { members, version } = configOf(adminAt(host));
            const voters = members.filter(({ votes }) => votes > 0);
            const self = members.find((each) => each.host === own) || {};
            // Of two voters the other one has every acknowledged write, and needs this vote to become primary.
            if (self.votes > 0 && voters.length === 2) {
                return primary || isNewest(version, members, own) ? null : undefined;
            }
            const priority = self.votes > 0 ? self.priority : (self.tags || {}).owedPriority;
            return primary && (priority === undefined ? null : Number(priority));
        },
        refuse,
    );
    if (owed !== null) {
        fs.writeFileSync(OUTPUT, JSON.stringify({ votes: 1, priority: owed }));
        change(
            `${QUORUM_MEMBER} has lost its disk, and has no vote until it has copied the data`,
            (members) =>
                members.some((each) => each.host === own && each.votes > 0)
                    ? withVote(members, own, { votes: 0, priority: 0, owed })
                    : undefined,
        );
    }
}

/** Whether all other members have this version of the configuration. One that is away may have got a vote since then, and newer writes. */
function isNewest(version, members, own) {
    for (const { host } of members.filter((each) => each.host !== own)) {
        if (Number((helloOf(host) || {}).setVersion) !== Number(version)) {
            return false;
        }
    }
    return true;
}

function join() {
    const host = hostOf(MEMBER);
    awaitAnswer(`${MEMBER} does not answer`, () => (helloOf(host) ? true : undefined), refuseLate);
    const { zone } = planned(host);
    try {
        change(`${MEMBER} joins the replica set without a vote`, (members) =>
            members.some((each) => each.host === host)
                ? undefined
                : [
                      ...members,
                      {
                          _id: Math.max(...members.map((each) => each._id)) + 1,
                          host,
                          votes: 0,
                          priority: 0,
                          tags: { zone },
                      },
                  ],
        );
    } catch (error) {
        if (error.name !== "MongoServerError") {
            throw error;
        }
        refuse(`${MEMBER} cannot join the replica set: ${error.message}. Nothing was removed.`);
    }
    const state = onPrimary(`${MEMBER} has not copied the data`, (admin) => {
        const member = statusOf(admin).members.find((each) => each.name === host);
        if (member && isHealthy(member)) {
            return member.stateStr;
        }
        return member && isTooStale(member) ? null : undefined;
    });
    if (state === null) {
        refuse(`${MEMBER} ${TOO_STALE}. Nothing was removed.`);
    }
    log(`${MEMBER} is ${state}`);
}

/** The next step to the planned configuration. It changes at most one vote. Undefined when nothing has to change. */
function nextStep(members, primary, isLast) {
    const differs = (each, wanted) =>
        (each.votes > 0 && wanted.votes > 0 && each.priority !== wanted.priority) ||
        (each.tags || {}).zone !== wanted.zone;
    const adjusted = members.filter(
        (each) => planned(each.host) && differs(each, planned(each.host)),
    );
    if (adjusted.length > 0) {
        const next = members.map((each) => {
            const wanted = planned(each.host);
            const priority =
                wanted && wanted.votes > 0 && each.votes > 0 ? wanted.priority : each.priority;
            return wanted ? { ...each, priority, tags: { ...each.tags, zone: wanted.zone } } : each;
        });
        return [
            `priorities and zones: ${adjusted.map(({ host }) => nameOf(host)).join(", ")}`,
            next,
        ];
    }
    const voters = members.filter(({ votes }) => votes > 0);
    const gains = members.find(
        ({ host, votes }) => votes === 0 && (planned(host) || {}).votes === 1,
    );
    const losing = voters.filter(({ host }) => (planned(host) || { votes: 1 }).votes === 0);
    const loses = losing.find(({ host }) => host !== primary) || losing[0];
    if (gains && voters.length < MAX_VOTERS) {
        const { votes, priority } = planned(gains.host);
        return [`${nameOf(gains.host)} votes`, withVote(members, gains.host, { votes, priority })];
    }
    if (loses && (gains || isLast)) {
        return [
            `${nameOf(loses.host)} no longer votes`,
            withVote(members, loses.host, { votes: 0, priority: 0 }),
        ];
    }
    return undefined;
}

/** Waits until every planned member has copied the data. */
function awaitPlanned(problem) {
    const hosts = PLAN.map((each) => each.host);
    onPrimary(problem, (admin) =>
        statusOf(admin)
            .members.filter((each) => hosts.includes(each.name))
            .every(isHealthy)
            ? true
            : undefined,
    );
}

function arrange(isLast) {
    let changed = true;
    while (changed) {
        // A member that has lost its disk since it joined has given up its vote, and must not get it back while it copies.
        awaitPlanned("not every planned member is PRIMARY or SECONDARY");
        changed = reconfigure("the votes cannot be arranged", (members, primary) =>
            nextStep(members, primary, isLast),
        );
    }
}

function stepDown(admin) {
    try {
        admin.runCommand({
            replSetStepDown: STEP_DOWN_SECONDS,
            secondaryCatchUpPeriodSecs: CATCH_UP_SECONDS,
        });
    } catch (error) {
        log(`stepDown: ${error.message}`);
    }
}

function lead() {
    let asked = 0;
    awaitAnswer(
        `${PRIMARY} does not lead`,
        () => {
            const host = findPrimary();
            if (host === hostOf(PRIMARY)) {
                return true;
            }
            // Not again before the last handover had time to take effect. The highest priority wins the election that follows.
            if (host !== undefined && Date.now() - asked > (CATCH_UP_SECONDS + 2) * 1000) {
                const admin = adminAt(host);
                const status = statusOf(admin);
                const candidate = status.members.find((each) => each.name === hostOf(PRIMARY));
                if (
                    candidate &&
                    isHealthy(candidate) &&
                    lagOf(status, candidate) < CATCH_UP_SECONDS
                ) {
                    log(`${nameOf(host)} leads, and steps down for ${PRIMARY}`);
                    asked = Date.now();
                    stepDown(admin);
                }
            }
            return undefined;
        },
        refuseLate,
    );
    log(`${PRIMARY} leads`);
}

function makeDatabase() {
    onPrimary(`user ${QUORUM_DATABASE} cannot be made`, (admin) => {
        const database = admin.getSiblingDB(QUORUM_DATABASE);
        if (database.runCommand({ usersInfo: QUORUM_DATABASE }).users.length === 0) {
            database.runCommand({
                createUser: QUORUM_DATABASE,
                pwd: secret("app-password"),
                roles: [{ role: "dbOwner", db: QUORUM_DATABASE }],
            });
            log(`user ${QUORUM_DATABASE} of database ${QUORUM_DATABASE} is made`);
        }
        return true;
    });
}

const versionOf = (admin) =>
    admin.runCommand({ getParameter: 1, featureCompatibilityVersion: 1 })
        .featureCompatibilityVersion.version;

/** "8.0" of "8.0.26". */
const seriesOf = (version) => version.split(".").slice(0, 2).join(".");

const number = (series) => series.split(".").reduce((sum, part) => 1000 * sum + Number(part), 0);

/** Refuses, unless quorum:allowChanges names all of `away`. The update may be the repair that they need. */
function refuseUnlessAllowed(what, away) {
    const allowed = MAY_BE_AWAY.split(",");
    if (!allowed.includes("*") && !away.every((name) => allowed.includes(name))) {
        refuse(
            `${what}. No member was touched. To go on all the same: quorum:allowChanges ["membersAway:${away.join(",")}"].`,
        );
    }
    log(`${what}, and quorum:allowChanges lets the update go on`);
}

/** What is wrong with a member, so that no other one may be restarted; undefined when it is healthy. */
function complaintOf(status, member) {
    const name = nameOf(member.name);
    if (!isHealthy(member)) {
        return isTooStale(member) ? `${name} ${TOO_STALE}` : `${name} is not PRIMARY or SECONDARY`;
    }
    const lag = lagOf(status, member);
    return lag >= CATCH_UP_SECONDS ? `${name} is ${lag} s behind the primary` : undefined;
}

function checkUpgrade() {
    const compatibility = onPrimary(
        "no member is primary, so the feature compatibility version of the data is unknown",
        versionOf,
        (what) => refuseUnlessAllowed(what, KNOWN.split(",")),
    );
    if (compatibility === undefined) {
        return;
    }
    const sources = SOURCES.split(",");
    if (!sources.includes(compatibility)) {
        const older = number(compatibility) < number(SERIES);
        refuse(
            `the feature compatibility version is ${compatibility}, and servers of ${SERIES} start only on ${sources.join(" or ")}. ` +
                (older
                    ? "An upgrade was never finalized: let the members run the next series, " +
                      "set quorum:finalizeUpgrade to it, and upgrade after that. "
                    : `${compatibility} is finalized, and Quorum has no way back. `) +
                "No member was touched.",
        );
    }
    let problem = "no member is primary";
    let away = KNOWN.split(",");
    onPrimary(
        "not every other member is up and has caught up",
        (admin) => {
            const status = statusOf(admin);
            const complaints = [];
            away = [];
            for (const member of status.members) {
                const complaint = complaintOf(status, member);
                // FIRST is restarted next, which may be what it needs.
                if (complaint !== undefined && nameOf(member.name) !== FIRST) {
                    complaints.push(complaint);
                    away.push(nameOf(member.name));
                }
            }
            problem = complaints.join("; ");
            return complaints.length === 0 ? true : undefined;
        },
        () =>
            refuseUnlessAllowed(`${problem}, and the update would take another member away`, away),
    );
    log(`the feature compatibility version is ${compatibility}: servers of ${SERIES} start on it`);
}

function finalize() {
    const [hosts, old] = onPrimary("the members cannot be listed", (admin) => [
        configOf(admin).members.map(({ host }) => host),
        versionOf(admin),
    ]);
    if (number(old) >= number(FINALIZE)) {
        log(`the feature compatibility version is ${old}`);
        return;
    }
    const stays = "The feature compatibility version stays as it is";
    for (const host of hosts) {
        let running = "";
        try {
            running = seriesOf(adminAt(host).runCommand({ buildInfo: 1 }).version);
        } catch (error) {
            // A member that still copies has no users yet, and refuses the login.
            if (!passes(error) && Number(error.code) !== AUTHENTICATION_FAILED) {
                throw error;
            }
            refuse(
                `${nameOf(host)} does not answer, so its release is unknown (${error.message}). ` +
                    `${stays}; run pulumi up again when it is back.`,
            );
        }
        if (running !== FINALIZE) {
            refuse(
                `${nameOf(host)} runs ${running}, and quorum:finalizeUpgrade is ${FINALIZE}: every member must run it first. ${stays}.`,
            );
        }
    }
    log(`every member runs ${FINALIZE}: ${hosts.map(nameOf).join(", ")}`);
    onPrimary("the feature compatibility version cannot be set", (admin) => {
        admin.runCommand({ setFeatureCompatibilityVersion: FINALIZE, confirm: true });
        return versionOf(admin) === FINALIZE ? true : undefined;
    });
    log(`the feature compatibility version is ${FINALIZE} and was ${old}: Quorum has no way back`);
}

/** Gives a member its votes and priority back, unless it has a vote or there are {@link MAX_VOTERS} already. */
function giveVote(host, { votes, priority }) {
    change(
        `${nameOf(host)} has its vote again`,
        (members) =>
            members.some((each) => each.host === host && each.votes < votes) &&
            members.filter((each) => each.votes > 0).length < MAX_VOTERS
                ? withVote(members, host, { votes, priority })
                : undefined,
        "the replica set takes no change",
        refuse,
    );
}

/** Gives the votes back after a retirement has failed, also when the job's time is up. */
function restoreVotes(before) {
    deadline = Math.max(deadline, Date.now() / 1000 + RESTORE_SECONDS);
    for (const { host, votes, priority } of before.filter((each) => each.votes > 0)) {
        try {
            giveVote(host, { votes, priority });
        } catch (error) {
            log(
                `${nameOf(host)} could not get its vote back (${error.message}): the next update whose plan has this member gives it back`,
            );
        }
    }
}

/** Refuses after a removal was requested. Without an answer, it is unknown whether the removal is in force. */
const refuseRemoved = (leaving) => (what) =>
    refuse(
        `${what} within the job's time. ${namesOf(leaving)} may be out of the replica set already, its disk is as it was; ` +
            "run pulumi up again when that is fixed.",
    );

const namesOf = (members) => members.map(({ host }) => nameOf(host)).join(", ");

/** Takes the votes of the leaving members one by one, waits until the others have all data, and removes the leaving ones in one step. */
function moveAway(leaving, staying) {
    for (const { host } of leaving) {
        change(`${nameOf(host)} no longer votes`, (members) =>
            members.some((each) => each.host === host && each.votes > 0)
                ? withVote(members, host, { votes: 0, priority: 0 })
                : undefined,
        );
    }
    // Every member that stays must have what the primary has written until now.
    const target = onPrimary("the primary's last write cannot be read", (admin) => {
        const found = statusOf(admin).members.find(({ stateStr }) => stateStr === "PRIMARY");
        return found && found.optime;
    });
    let left = "unknown";
    onPrimary(
        "the members that stay have not caught up",
        (admin) => {
            const { members } = statusOf(admin);
            const behind = members
                .filter((each) => staying.includes(each.name))
                .filter((each) => !isHealthy(each) || isBefore(each.optime, target));
            const report = behind
                .map((each) => `${nameOf(each.name)} ${gapOf(each, target)}`)
                .join(", ");
            if ((report || "nothing") !== left) {
                left = report || "nothing";
                log(`left to copy elsewhere: ${left}`);
            }
            return behind.length === 0 ? true : undefined;
        },
        (what) => refuse(`${what} (${left}), so no member leaves. Nothing was removed.`),
    );
    log(`verified, every member that stays has all that is on ${namesOf(leaving)}`);
    const hosts = leaving.map(({ host }) => host);
    change(
        `removed from the replica set: ${namesOf(leaving)}`,
        (members) =>
            members.some((each) => hosts.includes(each.host))
                ? members.filter((each) => !hosts.includes(each.host))
                : undefined,
        `${namesOf(leaving)} cannot be removed from the set`,
        refuseRemoved(leaving),
    );
}

function retire() {
    const hosts = LEAVING.split(",").map(hostOf);
    const [primary, leaving] = onPrimary("the members cannot be listed", (admin, host) => [
        host,
        configOf(admin).members.filter((each) => hosts.includes(each.host)),
    ]);
    if (leaving.length === 0) {
        log(`not in the replica set: ${LEAVING}`);
        return;
    }
    if (hosts.includes(primary)) {
        refuse(`${nameOf(primary)} leads: it cannot leave. Nothing was removed.`);
    }
    const staying = PLAN.map((each) => each.host);
    awaitPlanned("not every member that stays is PRIMARY or SECONDARY");
    try {
        moveAway(leaving, staying);
    } catch (error) {
        restoreVotes(leaving);
        throw error;
    }
    onPrimary(
        "not every member that stays is up",
        (admin) => {
            const { members } = statusOf(admin);
            const gone = !configOf(admin).members.some((each) => hosts.includes(each.host));
            const healthy = members.filter((each) => staying.includes(each.name)).every(isHealthy);
            return gone && healthy ? true : undefined;
        },
        refuseRemoved(leaving),
    );
    log(`verified, the members are ${staying.map(nameOf).join(", ")}`);
}

/**
 * If the cluster record was deleted by hand, the next update recreates it empty. It is filled again only from a primary, and only when a
 * majority of the voters is up: then no other replica set can be this cluster.
 */
function find() {
    let runs = false;
    for (const name of KNOWN.split(",")) {
        const answer = helloOf(hostOf(name));
        runs = runs || (answer !== undefined && answer.setName !== undefined);
    }
    let found = "";
    try {
        found = !runs
            ? ""
            : onPrimary(
                  "a replica set runs that the cluster record does not know, and no majority of it is up",
                  (admin) => {
                      const config = configOf(admin);
                      const healthy = statusOf(admin)
                          .members.filter(isHealthy)
                          .map(({ name }) => name);
                      const voters = config.members.filter(({ votes }) => votes > 0);
                      const there = voters.filter(({ host }) => healthy.includes(host));
                      return there.length * 2 > voters.length
                          ? `${idOf(config)}:${healthy.map(nameOf).join(",")}`
                          : undefined;
                  },
              );
    } catch (error) {
        if (Number(error.code) !== AUTHENTICATION_FAILED) {
            throw error;
        }
        refuse(
            "a replica set runs that the cluster record does not know, and it does not take this stack's password. Nothing was changed.",
        );
    }
    fs.writeFileSync(OUTPUT, found);
}

function status() {
    // Any member of a set knows the others.
    const admin = adminAt(findHost(({ setName }) => setName) || refuse(`none of ${KNOWN} answers`));
    const config = configOf(admin);
    const now = statusOf(admin);
    print(`replica set ${now.set}, feature compatibility version ${versionOf(admin)}`);
    const line = (cells) =>
        cells.map((cell, column) => String(cell).padEnd([24, 12, 6, 9, 12][column] || 0)).join(" ");
    print(line(["MEMBER", "STATE", "VOTES", "PRIORITY", "ZONE", "LAG"]));
    for (const member of now.members) {
        const known = config.members.find(({ host }) => host === member.name) || {};
        const behind = lagOf(now, member);
        const lag = isHealthy(member) && behind >= 0 ? `${behind} s` : "-";
        const state = member.health === 1 ? member.stateStr : "unreachable";
        print(
            line([
                nameOf(member.name),
                state,
                known.votes,
                known.priority,
                (known.tags || {}).zone,
                lag,
            ]),
        );
    }
}

const VERBS = {
    form,
    abstain,
    vote: () => giveVote(hostOf(QUORUM_MEMBER), JSON.parse(fs.readFileSync(OUTPUT, "utf8"))),
    join,
    arrange: () => arrange(false),
    settle: () => arrange(true),
    lead,
    database: makeDatabase,
    upgradable: checkUpgrade,
    finalize,
    retire,
    find,
    members: () => {
        const { all, healthy } = onPrimary("the members cannot be listed", (admin) => ({
            all: configOf(admin).members.map(({ host }) => nameOf(host)),
            healthy: statusOf(admin)
                .members.filter(isHealthy)
                .map(({ name }) => nameOf(name)),
        }));
        fs.writeFileSync(OUTPUT, all.join(","));
        fs.writeFileSync(`${OUTPUT}.healthy`, healthy.join(","));
    },
    "step-down": () => {
        log(`${QUORUM_MEMBER} steps down`);
        stepDown(adminAt("127.0.0.1:" + PORT));
    },
    status,
};
try {
    for (const verb of VERB.split(",")) {
        VERBS[verb]();
    }
} catch (error) {
    if (error.name !== "Refusal") {
        throw error;
    }
    log(`REFUSED: ${error.message}`);
    quit(1);
}
