// The engines with the images of their vendors, and their settings for the tests.
import { engineOf } from "../../components/engines/index.js";
import { versionOfImage } from "../../components/engines/image-version.js";
import type { Report } from "../../components/pod/report.js";
import type { EngineName } from "../../components/specification/spec.js";
import type { Subject } from "../harness/pods/subject.js";
import type { Namespace } from "../harness/pods/kubernetes.js";
import * as tested from "../harness/pods/subjects.js";

/** Name of the database. The names of all created resources contain it. */
export const NAME = "quorum-verify";

/** The engines in the sandbox, where some are simulators. */
export const IN_SANDBOX: Readonly<Record<EngineName, Subject>> = {
    cockroachdb: tested.cockroachdb,
    kaiwudb: tested.kaiwudb,
    mongodb: tested.mongodb,
    mysql: tested.mysqlGroup,
    postgresql: tested.postgresql,
    yugabytedb: tested.yugabytedb,
};

/** The resources of each member: enough for any engine to start, and little enough for five members on a laptop. */
export const RESOURCES = { cpu: "500m", memory: "2Gi" };

/** An engine with the vendor's default image, or with another one. */
export function realSubject(engine: EngineName, image?: string): Subject {
    const definition = engineOf(engine);
    const { defaultVersion, title } = definition;
    const given = image === undefined ? undefined : versionOfImage(definition, image);
    return {
        ...IN_SANDBOX[engine],
        title,
        simulator: false,
        lack: undefined,
        image: image ?? definition.image(defaultVersion),
        config: { version: given ?? defaultVersion },
        ...(engine === "mongodb" && { leader: leaderByReports }),
    };
}

/** The member whose agent has said last that it leads. */
async function leaderByReports(namespace: Namespace): Promise<string> {
    const { data = {} } = await namespace.get<{ data?: Record<string, string> }>(
        "configmap",
        `${NAME}-reports`,
    );
    const leading = Object.entries(data)
        .map(([member, text]) => ({ member, ...(JSON.parse(text) as Report) }))
        .filter(({ server }) => server?.role === "primary")
        .sort((one, other) => one.at.localeCompare(other.at));
    const last = leading.at(-1);
    if (!last) throw new Error(`No agent in namespace ${namespace.name} reports a primary.`);
    return last.member;
}
