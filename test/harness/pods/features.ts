// All features of an engine together, as the journeys in the sandbox have them: users, backup, monitoring and, for PostgreSQL, the pooler.
import { ALERT_NAMES } from "../../../components/specification/keys/monitoring.js";
import { imageFor, SANDBOX_STORE } from "../../../sandbox/index.js";
import { installPrometheus } from "../../../sandbox/monitoring/prometheus.js";
import type { Features } from "./journey.js";
import type { Subject } from "./subject.js";

export function allFeatures({ engine }: Subject): Features {
    const hasPooler = engine === "postgresql";
    const addons = ["backup", "monitoring", ...(hasPooler ? ["pooler"] : [])];
    return {
        images: [...addons, `${engine}-monitoring`],
        config: {
            addons,
            backup: { store: SANDBOX_STORE },
            monitoring: {
                image: imageFor(`${engine}-monitoring`),
                // These members have folders on this machine's own disk, which may be full.
                without: ALERT_NAMES.filter((alert) => alert.startsWith("QuorumDisk")),
            },
            ...(hasPooler && { pooler: { image: imageFor("pooler") } }),
            ...(engine === "mysql" && { allowChanges: ["trust:users"] }),
            databases: { billing: {} },
            users: {
                billing: { access: { billing: "owner" } },
                reports: { access: { app: "read", billing: "read" } },
            },
        },
        prepare: () => installPrometheus({ isHurried: true }),
    };
}
