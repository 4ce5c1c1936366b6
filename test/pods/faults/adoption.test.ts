// A new stack adopts the kept data of a removed database. Its members may have stopped and may start in any order.
import { adoption } from "../../harness/pods/adoption.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { mongodb, mysqlAsync, mysqlGroup, postgresql } from "../../harness/pods/subjects.js";

/** Numbers of rounds. Default: one adoption on one engine. The whole list sets more (../lists.ts). */
const adoptions = Number(process.env["QUORUM_ADOPTIONS"] ?? 1);
const lostStates = Number(process.env["QUORUM_LOST_STATES"] ?? 0);
const powerCuts = Number(process.env["QUORUM_POWER_CUTS"] ?? 0);
const wanted = (process.env["QUORUM_ADOPTED"] ?? "postgresql").split(",");

const subjects = {
    postgresql,
    "mysql-group": mysqlGroup,
    "mysql-async": mysqlAsync,
    // MongoDB's clients read the CA certificate from the cluster's namespace, so they need the namespace's name.
    mongodb: { ...mongodb, client: mongodbClient("mongo-kept") },
};
for (const [name, subject] of Object.entries(subjects)) {
    if (wanted.includes(name)) adoption(subject, { adoptions, lostStates, powerCuts });
}
