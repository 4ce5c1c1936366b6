// Copies of a running cluster: those of rehearsals, and a new cluster. docs/tutorials/postgresql.md has a rehearsal that passes.
import { inSoak } from "../../harness/depth.js";
import { journey } from "../../harness/pods/journey.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { copied } from "../steps/backup.js";
import { changedAnswer, interrupted, members } from "../steps/rehearsal.js";

journey(
    { ...postgresql, cluster: "copied" },
    {
        features: { images: ["backup"], config: { replicas: 2 } },
        steps: [interrupted, ...inSoak(changedAnswer), { ...copied, members }],
    },
);
