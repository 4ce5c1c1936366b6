// PgBouncer's list of users, in the pooler's pod. PgBouncer reads that file again on RELOAD, and its clients stay connected.
//
// A Secret gets new passwords before the server does, and an update can fail in between. So the list takes them when the primary accepts
// them. It needs no later step of the update.

import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { passwordIn } from "../../../../pod/credentials";
import { decoded } from "../../../../pod/kubernetes";
import { keepSecret, messageOf, onCode, RoundLog } from "../../../../pod/log";
import type { Pod } from "../../../../pod/pod";
import { ADMIN, verifierOf } from "../accounts";
import { type Network, withSession } from "../network";
import { POOLER_PORTS } from "../plans";
import { TOO_MANY_CONNECTIONS } from "../sql";

const ROUND_SECONDS = 2;
/** The most logins in one round. A single user may be locked, or may have changed its password. */
const MOST_TRIES = 3;

/** User -> its password. PgBouncer needs the passwords themselves to log in at members. */
type List = Readonly<Record<string, string>>;

/** Writes the first list. */
export async function writePoolerUsers(pod: Pod, file: string): Promise<void> {
    write(file, { ...(await usersOf(pod)), ...ownList(pod, await credentialsOf(pod)) });
}

/** Keeps the list current until the pod ends. */
export async function followPasswords(pod: Pod, file: string, network: Network): Promise<never> {
    const log = new RoundLog(pod.log);
    /** Port -> the list that its process has read. */
    const loaded = new Map<number, string>();
    for (;;) {
        for (const follow of [followOwn, followUsers]) {
            await follow(pod, file, network).catch((error: unknown) =>
                log.say(`the passwords stay as they are: ${messageOf(error)}`),
            );
        }
        const text = readFileSync(file, "utf8");
        for (const port of Object.values(POOLER_PORTS)) {
            if (loaded.get(port) === text) continue;
            await reload(network, dirname(file), port).then(
                () => loaded.set(port, text),
                (error: unknown) =>
                    log.say(`PgBouncer has not read the list yet: ${messageOf(error)}`),
            );
        }
        await pod.clock.sleep(ROUND_SECONDS);
        log.endRound();
    }
}

/** On its socket, PgBouncer lets a process with its own user ID into the console without a password. */
const reload = (network: Network, host: string, port: number) =>
    withSession(
        network,
        {
            to: "socket",
            host,
            port,
            database: "pgbouncer",
            user: "pgbouncer",
            options: "",
            seconds: 5,
        },
        (session) => session.rows("RELOAD"),
    );

/** The leader changes all of Quorum's accounts in one transaction (agent/leader.ts). The application's may be locked. */
async function followOwn(pod: Pod, file: string, network: Network): Promise<void> {
    const [list, passwordOf] = [read(file), await credentialsOf(pod)];
    if (list[pod.cluster.database] === passwordOf("app")) return;
    await logIn(pod, network, ADMIN, passwordOf("admin"));
    write(file, { ...list, ...ownList(pod, passwordOf) });
    pod.log("the application has its new password");
}

/** The job changes all users in one transaction, so one login stands for all. An added or removed user replaces the instance. */
async function followUsers(pod: Pod, file: string, network: Network): Promise<void> {
    const [list, users] = [read(file), await usersOf(pod)];
    const changed = Object.entries(users).filter(([user, password]) => list[user] !== password);
    if (changed.length === 0) return;
    const first = Math.floor(Math.random() * changed.length);
    const tried = [...changed.slice(first), ...changed.slice(0, first)].slice(0, MOST_TRIES);
    await Promise.any(tried.map(([user, password]) => logIn(pod, network, user, password))).catch(
        (error: unknown) => {
            throw (error as AggregateError).errors[0];
        },
    );
    write(file, { ...list, ...users });
    pod.log("the users have their new passwords");
}

async function logIn(pod: Pod, network: Network, user: string, password: string): Promise<void> {
    const { data } = await pod.home.get("configmaps", pod.names.certificates);
    const server = { host: pod.serviceHost(), authority: data?.["ca.crt"] ?? "", seconds: 5 };
    const login = { to: "member", ...server, database: "postgres", user, password } as const;
    await withSession(network, login, () => Promise.resolve()).catch(onCode(TOO_MANY_CONNECTIONS));
}

/** Reads the Secret itself, because a mounted copy can be two minutes late. */
async function credentialsOf({ home, names }: Pod) {
    const values = decoded(await home.get("secrets", names.credentials));
    return (account: string) => {
        const password = passwordIn(values, account);
        if (password) return keepSecret(password.trimEnd());
        throw new Error(`Secret ${names.credentials} lacks ${account}-password`);
    };
}

/** The Secret is missing in a cluster without users, and while Pulumi replaces it. */
async function usersOf({ home, names }: Pod): Promise<List> {
    const secret = await home.find("secrets", names.users);
    return secret ? (decoded(secret) as List) : {};
}

/** Of the console's password PgBouncer gets only the verifier. */
const ownList = (pod: Pod, passwordOf: (account: string) => string): List => ({
    [pod.cluster.database]: passwordOf("app"),
    [ADMIN]: verifierOf(passwordOf("patroni")),
});

function read(file: string): List {
    const text = readFileSync(file, "utf8");
    return Object.fromEntries(
        [...text.matchAll(/^"([^"]*)" "(.*)"$/gm)].map(([, user, password]) => [
            user!,
            password!.replaceAll('""', '"'),
        ]),
    );
}

function write(file: string, list: List): void {
    const lines = Object.entries(list).map(
        ([user, password]) => `"${user}" "${password.replaceAll('"', '""')}"\n`,
    );
    writeFileSync(`${file}.new`, lines.join(""));
    renameSync(`${file}.new`, file);
}
