// A replica is away while the primary drops the WAL that it needs. Spilo's Patroni does not repair its slot.
import { expect, test } from "vitest";
import { vendorFacts } from "../../../sandbox/images/vendor.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";

const { engine, image, container, config } = postgresql;
const trial = openTrial({
    cluster: "lost-slot",
    images: [engine],
    container,
    config: { ...config, engine, image, replicas: 2 },
});
const sql = (...statements: string[]) =>
    trial.admin(trial.member("a"), "-qAt", ...statements.flatMap((each) => ["-c", each]));
const scale = (pods: number) =>
    trial.namespace.kubectl("scale", "statefulset", trial.member("b"), `--replicas=${pods}`);
const streams = async () => (await sql("SELECT state FROM pg_stat_replication")) === "streaming";

test("a replica whose slot is lost streams again after one copy", async () => {
    await trial.up();
    expect(await trial.inside(trial.member("a"), "patroni", "--version")).toBe(
        `patroni ${vendorFacts(engine).versions.patroni!}`,
    );
    await scale(0);
    await eventually("the replica to stop", 120, async () => !(await streams()));
    await sql("ALTER SYSTEM SET max_slot_wal_keep_size = '32MB'", "SELECT pg_reload_conf()");
    const segment = "SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()";
    await sql(
        ...Array<string>(12).fill(segment),
        "CHECKPOINT",
        "ALTER SYSTEM RESET ALL",
        "SELECT pg_reload_conf()",
    );
    await scale(1);
    await eventually("the replica to stream", 240, streams);
    const log = await trial.namespace.kubectl(
        "logs",
        `${trial.member("b")}-0`,
        "--container=agent",
    );
    expect(log.match(/it is copied again/g)).toHaveLength(1);
});
