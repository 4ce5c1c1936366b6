// Runs replica-set.js without mongosh: the script gets everything that mongosh provides, and its servers answer as a test wants.
// Sleeping only moves the clock, so waiting takes no time.
import { readFileSync } from "node:fs";
import path from "node:path";
import { checkChange, type SetConfig } from "./mongodb-set-config.js";
import type { CommandFailure } from "./mongodb-wire.js";

const SCRIPT = path.resolve(
    import.meta.dirname,
    "../../components/engines/mongodb/scripts/replica-set.js",
);
const DOMAIN = "orders.svc.cluster.local:27017";

export type Document = Record<string, unknown>;

export interface SetMember {
    readonly _id: number;
    readonly host: string;
    readonly votes: number;
    readonly priority: number;
    readonly tags: Document;
}

/** The error that mongosh throws for a server's answer. */
export const serverError = (code: number, message: string, codeName?: string): Error =>
    Object.assign(new Error(message), { name: "MongoServerError", code, codeName });

/** An error of the driver. */
export const driverError = (name: string, message = "no answer"): Error =>
    Object.assign(new Error(message), { name });

/** The time of an operation: the second, and its number within that second. */
export const optime = (t: number, i = 1) => ({ ts: { t, i }, t: 1 });

export const hostOf = (member: string): string => `${member}.${DOMAIN}`;

/** A replica set that carries out its commands, except those that a test answers. */
export class FakeSet {
    public members: SetMember[];
    public status: Document[];
    public version = 1;
    public committed = true;
    public compatibility: Document = { version: "8.0" };
    public primary: string;
    public setName: string | undefined = "orders";
    public readonly asked: Document[] = [];
    private readonly scripted: { name: string; answer: (command: Document) => unknown }[] = [];

    public constructor(names: readonly string[], votes: readonly number[] = names.map(() => 1)) {
        this.members = names.map((name, _id) => ({
            _id,
            host: hostOf(name),
            votes: votes[_id]!,
            priority: votes[_id]!,
            tags: { zone: name.split("-")[1] },
        }));
        this.primary = hostOf(names[0]!);
        this.status = names.map((name, index) => ({
            name: hostOf(name),
            health: 1,
            stateStr: index === 0 ? "PRIMARY" : "SECONDARY",
            optime: optime(100),
            optimeDate: new Date(0),
        }));
    }

    /** Answers the next command of this name so. An Error is thrown. */
    public once(name: string, answer: unknown): this {
        this.scripted.push({ name, answer: () => answer });
        return this;
    }

    /** Answers all commands of this name so from now on. */
    public always(name: string, answer: (command: Document, host: string) => unknown): this {
        this.commands[name] = answer;
        return this;
    }

    public votes(): Record<string, number> {
        return Object.fromEntries(
            this.members.map(({ host, votes }) => [host.split(".")[0]!, votes]),
        );
    }

    private readonly commands: Record<string, (command: Document, host: string) => unknown> = {
        hello: (_, host) => ({
            isWritablePrimary: host === this.primary,
            secondary: host !== this.primary,
            setName: this.setName,
        }),
        replSetGetConfig: (command) => ({
            config: {
                _id: "orders",
                version: this.version,
                members: this.members,
                settings: { replicaSetId: "0123456789abcdef01234567" },
            },
            ...(command["commitmentStatus"] === true && { commitmentStatus: this.committed }),
        }),
        replSetGetStatus: () => ({ set: "orders", members: this.status }),
        replSetReconfig: ({ replSetReconfig }) => {
            const next = replSetReconfig as { version: number; members: SetMember[] };
            const { version, members } = this;
            try {
                const whole = { _id: "orders", term: 1, settings: { replicaSetId: "" } };
                checkChange(
                    { ...whole, version, members } as SetConfig,
                    { ...whole, ...next } as SetConfig,
                    this.primary,
                );
            } catch (error) {
                const { code, message, codeName } = error as CommandFailure;
                return serverError(code, message, codeName);
            }
            this.version = next.version;
            this.members = next.members;
            return {};
        },
        replSetInitiate: () => ({}),
        replSetStepDown: () => {
            const others = this.members.filter(({ host }) => host !== this.primary);
            this.primary = others.sort((a, b) => b.priority - a.priority)[0]!.host;
            return {};
        },
        createUser: () => ({}),
        usersInfo: () => ({ users: [] }),
        buildInfo: () => ({ version: "8.0.26" }),
        getParameter: () => ({ featureCompatibilityVersion: this.compatibility }),
        setFeatureCompatibilityVersion: ({ setFeatureCompatibilityVersion: version }) => {
            this.compatibility = { version };
            return {};
        },
    };

    public answer(host: string, command: Document): unknown {
        const [name = ""] = Object.keys(command);
        this.asked.push(command);
        const at = this.scripted.findIndex((each) => each.name === name);
        const answer =
            at >= 0
                ? this.scripted.splice(at, 1)[0]!.answer(command)
                : this.commands[name]!(command, host);
        if (answer instanceof Error) throw answer;
        return answer;
    }
}

/** How a run ended. */
export interface Outcome {
    /** `undefined` if the script ran to its end. Otherwise its exit status, or the error that mongosh would print as uncaught. */
    readonly end: number | Error | undefined;
    readonly output: string;
    readonly files: Readonly<Record<string, string>>;
    /** The connection strings that the script used. */
    readonly uris: readonly string[];
    /** The seconds that the script waited. */
    readonly took: number;
}

class Quit extends Error {
    public override readonly name = "Quit";
    public constructor(public readonly status: number) {
        super(`quit ${status}`);
    }
}

/** Runs the script with these variables in its environment. */
export function runScript(
    set: FakeSet,
    env: Readonly<Record<string, string>>,
    {
        password = "secret",
        seconds = 60,
        files: given = {},
    }: { password?: string; seconds?: number; files?: Readonly<Record<string, string>> } = {},
): Outcome {
    const lines: string[] = [];
    const files: Record<string, string> = { ...given };
    const uris: string[] = [];
    const begin = Date.now();
    let now = begin;
    class Clock extends Date {
        public constructor(...args: [] | [string | number | Date]) {
            super(...((args.length === 0 ? [now] : args) as [number]));
        }
        public static override now(): number {
            return now;
        }
    }
    const database = (host: string): Document => ({
        runCommand: (command: Document) => set.answer(host, command),
        getSiblingDB: () => database(host),
    });
    class Mongo {
        public constructor(private readonly uri: string) {
            uris.push(uri);
        }
        public getDB(): Document {
            return database(/^mongodb:\/\/(?:[^@]*@)?([^/]*)/.exec(this.uri)![1]!);
        }
        public close(): void {
            // Nothing is open.
        }
    }
    const process = {
        env: {
            AUTHORITY: "/quorum/certificates/ca.crt",
            QUORUM_CLUSTER: "orders",
            QUORUM_NAMESPACE: "orders",
            QUORUM_CLUSTER_DOMAIN: "cluster.local",
            QUORUM_MEMBER_DOMAIN: "orders.svc.cluster.local",
            QUORUM_DATABASE: "app",
            QUORUM_HOST: set.primary,
            QUORUM_MEMBER: "orders-a-0",
            QUORUM_ZONE: "a",
            OUTPUT: "output",
            KNOWN: set.members.map(({ host }) => host.split(".")[0]).join(","),
            DEADLINE: `${begin / 1000 + seconds}`,
            ...env,
        },
    };
    const fs = {
        readFileSync: (file: string) => files[file] ?? `${password}\n`,
        writeFileSync: (file: string, text: string) => (files[file] = text),
    };
    const scope = {
        require: () => fs,
        process,
        Mongo,
        Date: Clock,
        print: (line: string) => lines.push(line),
        sleep: (milliseconds: number) => (now += milliseconds),
        quit: (status: number) => {
            throw new Quit(status);
        },
    };
    let end: Outcome["end"];
    try {
        // eslint-disable-next-line @typescript-eslint/no-implied-eval -- it is no module: mongosh loads it as a script
        const script = new Function(...Object.keys(scope), readFileSync(SCRIPT, "utf8"));
        Reflect.apply(script, undefined, Object.values(scope));
    } catch (error) {
        end = error instanceof Quit ? error.status : (error as Error);
    }
    return { end, output: lines.join("\n"), files, uris, took: (now - begin) / 1000 };
}
