// `quorum rebuild`: lets a replica of PostgreSQL copy the primary's data again. Its agent decides when that is safe.

import { podOf } from "../../components/plan/names";
import { PATHS } from "../../components/pod/paths";
import type { Cluster } from "../clusters";
import { Failure } from "../failure";
import type { Kubernetes } from "../kubernetes";
import { quorum } from "../status/remedies";
import { noSuchMember, reachable, readSituation } from "../target";
import type { Terminal } from "../terminal";
import { printable } from "../untrusted";
import { runIn } from "./sql";

/** @throws Failure if the member's agent refuses. */
export async function rebuild(
    kubernetes: Kubernetes,
    cluster: Cluster,
    name: string | undefined,
    { print }: Terminal,
): Promise<void> {
    const situation = await readSituation(kubernetes, cluster);
    const { title } = situation.description;
    if (title !== "PostgreSQL")
        throw new Failure(
            `Only members of PostgreSQL are rebuilt by this command. For ${printable(title)}, see: ${quorum(cluster, "status")}`,
        );
    const member = situation.members.find((each) => each.name === name);
    if (!member) throw noSuchMember(situation, name ?? cluster.name);
    const target = {
        ...cluster,
        pod: podOf(reachable(situation, member, "exists").name),
        container: "agent",
    };
    const { exitCode, output } = await runIn(kubernetes, target, [
        "node",
        `${PATHS.program}/agent.js`,
        "rebuild",
    ]);
    const said = printable(output.trim().replace(/^[\d:]+ REFUSED: /, ""));
    if (exitCode !== 0) throw new Failure(`${member.name} is not rebuilt: ${said}`);
    print(`${said} This shows how far it is: ${quorum(cluster, "status")}`);
}
