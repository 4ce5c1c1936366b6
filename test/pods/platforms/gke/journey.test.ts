// PostgreSQL on platform gke. Real: Kubernetes, its nodes' processes, PostgreSQL and the file systems of its disks.
import { ON_GKE } from "../../../harness/pods/gke.js";
import { journey } from "../../../harness/pods/journey.js";
import { postgresql } from "../../../harness/pods/subjects.js";
import { adoptedDisks, fullDisk, grownDisk, hangingDisk } from "../../steps/disks.js";
import { formed, largerDisks, largerMachines } from "../../steps/stack.js";

journey(
    { ...postgresql, title: "PostgreSQL on platform gke (stand-in)" },
    {
        place: ON_GKE,
        steps: [
            formed,
            largerDisks,
            grownDisk,
            fullDisk,
            hangingDisk,
            largerMachines,
            adoptedDisks,
        ],
    },
);
