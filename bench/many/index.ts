// A program with a number of databases. preview.ts compiles it, and replaces the import of the sources by that of the installed package.
import * as k8s from "@pulumi/kubernetes";
import { DatabaseCluster } from "../../components";

const provider = new k8s.Provider("many");
for (let number = 0; number < Number(process.env["QUORUM_BENCH_CLUSTERS"]); number++) {
    new DatabaseCluster(
        `orders-${number}`,
        { engine: "mysql", zones: ["a", "b", "c"] },
        { provider },
    );
}
