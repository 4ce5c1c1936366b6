// Starts the example service on the sandbox. For a Kubernetes of your own, change the workspace and the common specification.

import { once } from "node:events";
import { createServer as listenOn } from "node:net";
import {
    ensureSandbox,
    kubeconfigPath,
    preparePulumi,
    stateDirectory,
} from "../../sandbox/index.js";
import { HELPER_IMAGES } from "../../sandbox/images/index.js";
import { createServer } from "./server.js";
import { Tenants, type TenantsOptions } from "./tenants.js";

const PORT = Number(process.env["PORT"] ?? 8080);

/** The common specification: PostgreSQL from the sandbox's own image, on small disks that are deleted with the database. */
const COMMON: TenantsOptions["common"] = {
    engine: "postgresql",
    image: "localhost/postgresql:18",
    agentImage: HELPER_IMAGES.agentImage,
    zones: ["a", "b", "c"],
    replicas: 1,
    storage: { size: "1Gi", onDelete: "delete" },
    resources: { cpu: "50m", memory: "512Mi" },
};

// A second service would treat the locks of the first one's updates as leftovers. So it must fail here, where the port is taken.
const reserved = listenOn((socket) => socket.destroy()).listen(PORT, "127.0.0.1");
await once(reserved, "listening");

await ensureSandbox([COMMON.engine], console.log);
// The service treats every stack in the backend as a tenant's database, so it must not use the backend of `make up`.
const { env } = await preparePulumi({ stateDir: stateDirectory("pulumi", "tenants") });
// The Automation API looks for `pulumi` on this process's PATH.
process.env["PATH"] = env["PATH"];
const tenants = await Tenants.open({
    workspace: { environment: { ...env, KUBECONFIG: kubeconfigPath() } },
    common: COMMON,
    limit: 5,
});
const server = createServer(tenants);
reserved.close();
console.log(`The tenants' databases: ${await server.listen({ host: "127.0.0.1", port: PORT })}`);

async function leave(): Promise<void> {
    await server.close();
    await tenants.settled();
    process.exit();
}
let leaving = false;
// These listeners stay. If the Automation API finds only its own listeners, it kills the CLI and this process at once.
for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
        if (leaving) {
            return;
        }
        leaving = true;
        // Ctrl-C also reaches Pulumi's CLI, which then stops gracefully. A second signal would make it drop the steps in progress.
        if (signal === "SIGTERM") {
            tenants.all.forEach(({ name }) => {
                tenants.stop(name);
            });
        }
        void leave();
    });
}
