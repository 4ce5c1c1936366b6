// The client of the tests, as it runs in a pod of the cluster. It is bundled to one file, called for each question, and answers with one
// line of JSON. It runs in the cluster because private nodes cannot be reached from elsewhere. Besides, failures of the network outside
// would count as failures of the database.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { clientOf as mongodbClient } from "../../harness/pods/mongodb-client.js";
import { mysqlClient } from "../../harness/pods/mysql-client.js";
import { postgresqlClient } from "../../harness/pods/postgresql-client.js";
import { simulatorSqlClient } from "../../harness/pods/simulator-client.js";
import {
    countingHere,
    sleep,
    Workload,
    type EngineClient,
    type Hosts,
} from "../../harness/pods/workload.js";

/** The database and the login. They are in a file, because every user of a machine can read arguments. */
export interface ClientSettings {
    /** The protocol of the database. Simulators of SQL databases have a protocol of their own. */
    readonly protocol: "mongodb" | "mysql" | "postgresql" | "simulator";
    readonly port: number;
    /** Name of the cluster, and of the replica set. */
    readonly cluster: string;
    /** Addresses of the cluster's Services. All other addresses belong to members. */
    readonly services: readonly string[];
    readonly password: string;
    /** The CA certificate, for MongoDB's client, which verifies the server. */
    readonly authority?: string;
}

const CLIENTS: Readonly<
    Record<ClientSettings["protocol"], (settings: ClientSettings) => EngineClient>
> = {
    mongodb: ({ cluster, services, password, authority = "" }) =>
        mongodbClient(
            password,
            () => Promise.resolve(authority),
            { replicaSet: cluster },
            (host) => Promise.resolve(services.includes(host)),
        ),
    mysql: ({ password }) => mysqlClient(password),
    postgresql: ({ password, port }) =>
        postgresqlClient(password, undefined, undefined, undefined, port),
    simulator: ({ password, port }) => simulatorSqlClient(port, password),
};

/** The questions that the client answers. */
export type Question =
    | { readonly ask: "prepare" | "ids"; readonly host: string }
    | { readonly ask: "write"; readonly host: string; readonly id: number }
    /** Writes all the time. It answers the files `<name>/1.lap`, `<name>/2.lap` and so on with `1.json`, and ends after a file `.stop`. */
    | {
          readonly ask: "load";
          readonly name: string;
          readonly hosts: Hosts;
          readonly firstId: number;
          readonly resumeSeconds: number;
      };

/** A refusal of the database is an answer, too. Only calls with a broken connection are repeated. */
export type Answer = { readonly value: unknown } | { readonly refusal: string };

const answerOf = (work: Promise<unknown>): Promise<Answer> =>
    work.then(
        (value) => ({ value }),
        (error: unknown) => ({ refusal: error instanceof Error ? error.message : String(error) }),
    );

async function load(
    client: EngineClient,
    { name, hosts, firstId, resumeSeconds }: Question & { ask: "load" },
) {
    let id = firstId;
    const workload = Workload.start(client, hosts, () => id++);
    writeFileSync(`${name}.began`, "");
    for (let number = 1; ; number++) {
        const file = `${name}/${number}`;
        while (!existsSync(`${file}.lap`) && !existsSync(`${file}.stop`)) await sleep(100);
        const isLast = existsSync(`${file}.stop`);
        const report = isLast ? workload.stop() : workload.lap(resumeSeconds);
        writeFileSync(`${file}.part`, JSON.stringify(await answerOf(report)));
        renameSync(`${file}.part`, `${file}.json`);
        if (isLast) return;
    }
}

async function answer(question: Question): Promise<unknown> {
    const settings = JSON.parse(readFileSync("settings.json", "utf8")) as ClientSettings;
    const client = CLIENTS[settings.protocol](settings);
    const counting = countingHere(client);
    switch (question.ask) {
        case "prepare":
            return counting.prepare(question.host);
        case "ids":
            return counting.ids(question.host);
        case "write":
            return counting.write(question.host, question.id);
        case "load":
            return load(client, question);
    }
}

const said = await answerOf(answer(JSON.parse(process.argv[2]!) as Question));
process.stdout.write(JSON.stringify(said), () => process.exit(0));
