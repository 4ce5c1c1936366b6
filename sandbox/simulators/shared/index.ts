// The common part of all simulated databases. A simulator answers the commands of the real database by its real rules, so that Quorum's
// orchestration can be tested on real Kubernetes. It is not the database, and says so in every log and version.
//
// The simulator of an engine is a folder next to this one, with a main.ts:
//
//     import { run } from "../shared/index.js";
//     await run(async ([command, ...args]) => { ... });      // see command.ts: "ERROR: message" and exit code 1
//
// It also needs an image: sandbox/images/<engine>.ts, made by `simulatorImage` and registered in sandbox/images/index.ts. The image's
// `commands` map the paths of the real programs to the first arguments of main.ts. The environment variable SIMULATED_VERSION has the
// version of the image's tag.
//
// A server keeps all data that the real one replicates in a `Store` (store.ts): a real etcd on the member's disk.
//
//     if (Store.exists(options)) store = await Store.open(options);          // after a restart, etcd knows its group
//     else                       wait until the member may create or join a group, as the real database does:
//       create:                  store = await Store.form(options, clusterId);
//       join:                    const grant = await ask<Grant>(member, "/join", { name, host, port }); // calls its store.admit()
//                                store = await Store.join(options, grant);
//     await store.settle((id) => ask(member, "/promote", { id }));                                    // calls its store.promote()
//
// admit() adds a learner, which has no vote. settle() returns when the member votes. expel() removes a member permanently: its etcd ends,
// and `ended` is called. Requests without a quorum fail with NoQuorumError. For databases with one primary, status() returns the leader,
// and moveLeader() transfers the leadership.
//
// The identity of a member is JSON on its disk (identity.ts). On the ports of the real database it speaks HTTP with JSON (server.ts), with
// TLS if there are certificates. The port for other members also accepts the store's traffic (peer-port.ts). rows.ts has the few SQL
// statements of tests.

export { CommandError, commandLine, log, run, standardInput, type CommandLine } from "./command.js";
export { atomicJson, readJson } from "./identity.js";
export { postgresWire } from "./postgres-wire.js";
export { listen, otherwise, toStore } from "./peer-port.js";
export { done, rowsOf, runStatement, type Table } from "./rows.js";
export {
    ask,
    Refusal,
    serve,
    serverOf,
    UnreachableError,
    type Call,
    type Certificates,
    type Destination,
    type Routes,
} from "./server.js";
export { NoQuorumError, Store, type Entry, type Grant, type StoreOptions } from "./store.js";
