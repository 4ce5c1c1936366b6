// Tests of the add-on Kine on PostgreSQL. kine.ts describes what they prove.
import { carriesKine, WITH_KINE } from "../cluster/kine.js";
import { openTrial } from "../cluster/trial.js";

const container = "postgresql";
const trial = openTrial({
    cluster: "kinepg",
    images: ["postgresql", "kine"],
    container,
    config: {
        ...WITH_KINE,
        engine: "postgresql",
        version: "18",
        image: "localhost/postgresql:18",
        resources: { cpu: "100m", memory: "512Mi" },
    },
});

carriesKine(trial, {
    title: "Kine on PostgreSQL",
    port: 7444,
    container,
    leader: async (namespace) => {
        const members = [...(await namespace.members())];
        const [leader] = members.filter(([, pod]) => pod.metadata.labels["role"] === "primary");
        return leader![0];
    },
});
