// The other engines and the longer steps on platform gke and in the layout cluster-per-zone. test/pods/platforms has one journey for each.
import { expect } from "vitest";
import type { FaultSubject } from "../harness/pods/faults.js";
import { ON_GKE } from "../harness/pods/gke.js";
import { journey, type Step } from "../harness/pods/journey.js";
import { PER_ZONE, PER_ZONE_ON_GKE } from "../harness/pods/per-zone.js";
import type { Place } from "../harness/pods/place.js";
import type { Subject } from "../harness/pods/subject.js";
import {
    cockroachdb,
    mongodb,
    mysqlAsync,
    mysqlGroup,
    postgresql,
} from "../harness/pods/subjects.js";
import {
    adoptedDisks,
    deletedOnHangingDisk,
    fullDisk,
    grownDisk,
    hangingDisk,
    nearlyFullDisk,
    slowDisk,
} from "../pods/steps/disks.js";
import {
    clientsInEachZone,
    lostHome,
    lostReplicaCluster,
    remoteMemberReturns,
} from "../pods/steps/per-zone.js";
import { promises } from "../pods/steps/promises.js";
import { switchover } from "../pods/steps/restarts.js";
import { added, retired } from "../pods/steps/scaling.js";
import { adopted, formed, unchanged } from "../pods/steps/stack.js";

/** Must be the last step, because the others expect a member in zone a. */
const replacedZone: Step = {
    title: "zone d replaces zone a, and its member gets a disk as large as the largest one",
    run: async (journey) => {
        const largest = Math.max(...(await journey.namespace.diskSizes()).values());
        const zones = ["sandbox-b", "sandbox-c", "sandbox-d"];
        await journey.up({ zones });
        await journey.ready();
        const sizes = await journey.namespace.diskSizes();
        expect([...sizes.keys()]).toEqual(zones.map((zone) => `${journey.name}-${zone}-0`));
        expect(sizes.get(`${journey.name}-sandbox-d-0`)).toBe(largest);
    },
};

function route<S extends Subject>(where: string, place: Place, subject: S, steps: Step<S>[]): void {
    journey({ ...subject, title: `${subject.title}, ${where}` }, { place, steps });
}

const DISKS: Step<FaultSubject>[] = [
    ...[grownDisk, nearlyFullDisk, fullDisk],
    ...[hangingDisk, slowDisk, deletedOnHangingDisk],
];
route("gke", ON_GKE, postgresql, [unchanged, added, retired, ...DISKS, replacedZone]);
route("gke", ON_GKE, mysqlGroup, [formed, ...DISKS]);
route("gke", ON_GKE, mongodb, [formed, unchanged, grownDisk, adoptedDisks]);

const EACH = [formed, unchanged, clientsInEachZone, lostHome];
route("per zone", PER_ZONE, mongodb, promises(mongodb, PER_ZONE));
route("per zone", PER_ZONE, cockroachdb, EACH);
route("per zone", PER_ZONE, mysqlAsync, [
    ...[...EACH, lostReplicaCluster, remoteMemberReturns],
    ...[switchover, clientsInEachZone],
]);
route("per zone on gke", PER_ZONE_ON_GKE, mongodb, [...EACH, adopted]);
