// Connections to single members by MongoDB's driver. Each is encrypted, verifies its server, and stays open while it works.

import { MongoClient, type MongoClientOptions } from "mongodb";
import type { Pod } from "../../../pod/pod";
import { within } from "../../../pod/wait";
import { CODES, hasCode, isServerError } from "./answers";
import { PORT } from "./plans";

export interface Target {
    readonly member: string;
    /** Default: `admin`. */
    readonly database?: string;
    /** Whether the command is sent without a login. Default: it is sent as the user `quorum`. */
    readonly isAnonymous?: boolean;
    /** Another login, for this command only. Its account is in the database `source`, by default `admin`. */
    readonly login?: {
        readonly username: string;
        readonly password: string;
        readonly source?: string;
    };
    /** The name for which the server's certificate must be valid. Default: the member's host name. */
    readonly certifiedAs?: string;
}

/** Sends a command. Rejects with the server's error, or if the server does not answer in time. */
export type Send = (target: Target, command: Readonly<Record<string, unknown>>) => Promise<unknown>;

/** Time limits, in seconds. A member that is away must not delay a look at the others for long. */
const CONNECT_SECONDS = 5;
export const COMMAND_SECONDS = 20;

const OPTIONS: MongoClientOptions = {
    directConnection: true,
    tls: true,
    connectTimeoutMS: CONNECT_SECONDS * 1000,
    serverSelectionTimeoutMS: CONNECT_SECONDS * 1000,
    // A direct connection has no server to choose, so it needs no monitoring. By default the driver keeps two connections busy with that.
    serverMonitoringMode: "poll",
    heartbeatFrequencyMS: 3600 * 1000,
};

/**
 * By default each client wakes up ten times a second to look at its pool of connections. The driver also checks a connection before each
 * use. Its constructor does not take this option.
 */
const INTERNAL_OPTIONS = { minPoolSizeCheckFrequencyMS: 60 * 1000 };

function connect(client: MongoClient): Promise<unknown> {
    // After a refused connection the driver would try again until its time is up.
    const opened = new Promise((resolve, reject) => {
        client.once("serverHeartbeatFailed", ({ failure }) => reject(failure));
        client.connect().then(resolve, reject);
    });
    return within(COMMAND_SECONDS, opened);
}

/** Logs in through a Service on a new connection, and closes it. */
export async function logInAsApplication(pod: Pod, service: string): Promise<void> {
    const { database } = pod.cluster;
    const client = new MongoClient(`mongodb://${pod.serviceHost(service)}:${PORT}`, {
        ...OPTIONS,
        ca: pod.certificate("ca.crt"),
        auth: { username: database, password: pod.password("app-password") },
        authSource: database,
    });
    try {
        await connect(client);
        await within(COMMAND_SECONDS, client.db(database).command({ ping: 1 }));
    } finally {
        client.close().catch(() => undefined);
    }
}

/** `authorities` returns the certificates that are trusted now. */
export function sender(pod: Pod, authorities = () => [pod.certificate("ca.crt")]): Send {
    const clients = new Map<string, { client: MongoClient; opened: Promise<unknown> }>();
    const open = ({ member, isAnonymous, login, certifiedAs }: Target) => {
        const client = new MongoClient(`mongodb://${pod.hostOf(member)}:${PORT}`, {
            ...OPTIONS,
            ca: authorities(),
            ...(certifiedAs !== undefined && { servername: certifiedAs }),
            ...(!isAnonymous && {
                auth: login ?? { username: "quorum", password: pod.password("admin-password") },
                authSource: login?.source ?? "admin",
            }),
        });
        Object.assign(client.options, INTERNAL_OPTIONS);
        return { client, opened: connect(client) };
    };
    return async (target, command) => {
        const { member, isAnonymous, login, certifiedAs } = target;
        const key = JSON.stringify([member, isAnonymous, login, certifiedAs]);
        const entry = clients.get(key) ?? open(target);
        clients.set(key, entry);
        const close = () => {
            if (clients.get(key) === entry) clients.delete(key);
            entry.client.close().catch(() => undefined);
        };
        const drop = (error: unknown): never => {
            close();
            throw error;
        };
        await entry.opened.catch(drop);
        const answer = entry.client
            .db(target.database ?? "admin")
            .command(command, { ignoreUndefined: true });
        // A client keeps its password for further connections. After a rotation only a new client has the right one.
        const isUsable = (error: unknown) =>
            isServerError(error) && (isAnonymous ?? !hasCode(error, CODES.AuthenticationFailed));
        return within("hello" in command ? CONNECT_SECONDS : COMMAND_SECONDS, answer)
            .catch((error: unknown) =>
                isUsable(error) ? Promise.reject(error as Error) : drop(error),
            )
            .finally(() => login && close());
    };
}
