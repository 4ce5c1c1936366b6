// The add-on backup and `origin` in the whole program, on a fake engine: what they create, and in which order. The tests do not prove that
// anything can be restored: test/pods/steps/backup.ts does.
import { spawnSync } from "node:child_process";
import { beforeAll, expect, test } from "vitest";
import { parseQuantity } from "../../components/specification/quantity.js";
import { runProgram, type PropertyMap, type RunResult } from "../../sandbox/pulumi-engine/index.js";
import { effectiveSteps, namesOf, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import { inputOf } from "./registered.js";

const CONFIG = { name: "orders", zones: '["a","b","c"]', engine: "mysql", version: "9.7.4" };
const store = { bucket: "backups", secret: "store" };
const BACKUP = {
    addons: '["backup"]',
    backup: JSON.stringify({ store }),
};

interface Container {
    readonly name: string;
    readonly image: string;
    readonly env: readonly { name: string; value?: string }[];
    readonly volumeMounts: readonly { name: string }[];
    readonly resources: { readonly limits: { readonly memory: string } };
}
const containersOf = (result: RunResult, resource: string, pod: string) => {
    const spec = inputOf(result, resource, pod) as PropertyMap;
    return [spec["initContainers"], spec["containers"]].flat() as unknown as Container[];
};

let without: RunResult;
let added: RunResult;
beforeAll(async () => {
    without = await runProgram({ config: CONFIG });
    added = await runProgram({ config: { ...CONFIG, ...BACKUP }, previous: without });
    expect(added.messages.filter(({ severity }) => severity === "error")).toEqual([]);
});

test("the add-on is added without a change of a member, and a second update changes nothing", async () => {
    const plan = planBetween(without, added);
    expect(namesOf(plan, "create").filter((name) => !name.startsWith("database-backup"))).toEqual(
        [],
    );
    expect(namesOf(plan, "update").sort()).toEqual([
        "database",
        "database-reached",
        "database-reports",
    ]);
    const again = await runProgram({ config: { ...CONFIG, ...BACKUP }, previous: added });
    expect(effectiveSteps(planBetween(added, again))).toEqual([]);
});

test("only the program's container has the token with which the store's Secret is read, and that of a role on EKS", () => {
    const containers = containersOf(
        added,
        "Deployment database-backup-receiver",
        "spec.template.spec",
    );
    const withToken = containers.filter(({ volumeMounts }) =>
        volumeMounts.some(({ name }) => name === "api"),
    );
    expect(containers.map(({ image }) => image.split(":")[0])).toEqual([
        "rclone/rclone",
        "mysql",
        "node",
    ]);
    expect(withToken).toEqual(containers.slice(-1));
    const others = containers.slice(0, -1).map(({ name }) => name);
    expect(
        inputOf(added, "Deployment database-backup-receiver", "spec.template.metadata.annotations"),
    ).toMatchObject({ "eks.amazonaws.com/skip-containers": others.join(",") });
    expect(inputOf(added, "Role database-backup-guest-role", "rules")).toEqual([
        { apiGroups: [""], resources: ["secrets"], resourceNames: ["store"], verbs: ["get"] },
    ]);
});

test("the container that copies rclone has memory for the program and for its unwritten copy", () => {
    const [copying] = containersOf(
        added,
        "Deployment database-backup-receiver",
        "spec.template.spec",
    );
    const rcloneBytes = 76e6;
    expect(parseQuantity(copying!.resources.limits.memory)).toBeGreaterThan(2 * rcloneBytes);
});

test("the verification's account reads no password of the cluster", () => {
    const pod = "spec.jobTemplate.spec.template.spec";
    expect(inputOf(added, "CronJob database-backup-verify", `${pod}.serviceAccountName`)).toBe(
        "orders-backup-verify",
    );
    const namesIn = (role: string) =>
        (inputOf(added, `Role ${role}`, "rules") as { resourceNames: string[] }[]).flatMap(
            ({ resourceNames }) => resourceNames,
        );
    expect(namesIn("database-backup-verify-role")).toEqual(["orders-backup"]);
    expect(namesIn("database-backup-verify-guest-role")).toEqual(["store"]);
});

test("the origin fills the disk of the member that forms the cluster, and is in no member's pod", async () => {
    const origin = JSON.stringify({ archive: "shop", store });
    const result = await runProgram({ config: { ...CONFIG, origin, primary: "orders-b-0" } });
    expect(inputOf(result, "Job database-origin", "spec.template.spec.volumes")).toContainEqual({
        name: "work",
        persistentVolumeClaim: { claimName: "orders-b-0" },
    });
    const pod = (run: RunResult) => inputOf(run, "StatefulSet database-b-0", "spec.template");
    expect(pod(result)).toEqual(pod(without));
});

test.each(["cockroachdb", "yugabytedb"])(
    "%s loads a dump with the members' certificates, and its tools cannot read the store's Secret",
    async (engine) => {
        const config = { name: "orders", zones: CONFIG.zones, engine, addons: BACKUP.addons };
        const result = await runProgram({
            config: { ...config, backup: JSON.stringify({ store }), origin: '{"archive":"shop"}' },
        });
        expect(result.messages.filter(({ severity }) => severity === "error")).toEqual([]);
        const mounts = (resource: string) =>
            containersOf(result, resource, "spec.template.spec").map(({ volumeMounts }) =>
                volumeMounts
                    .map(({ name }) => name)
                    .filter((name) => ["api", "certificates", "rclone"].includes(name))
                    .join(),
            );
        expect(mounts("Job database-origin-load")).toEqual([
            "rclone",
            "certificates",
            "api,rclone",
        ]);
        // CockroachDB's verification opens no data. It asks the running cluster.
        const verification = inputOf(result, "CronJob database-backup-verify", "spec.jobTemplate");
        expect(JSON.stringify(verification).includes("secretName")).toBe(engine === "cockroachdb");
        expect(mounts("Deployment database-backup-watcher")).toEqual(["rclone", "api,rclone"]);
    },
);

test("a scheduled pod whose files an update has deleted fails, and so blocks no later job", () => {
    const podOf = (name: string) =>
        inputOf(added, `CronJob database-${name}`, "spec.jobTemplate.spec.template.spec") as {
            volumes: { configMap?: { optional?: boolean } }[];
            initContainers: { name: string; command: string[] }[];
        };
    for (const name of ["backup-base", "backup-verify", "backup-check", "certificates"]) {
        const mounted = podOf(name).volumes.flatMap(({ configMap }) => configMap ?? []);
        expect(new Set(mounted.map(({ optional }) => optional))).toEqual(new Set([true]));
    }
    // The sidecar comes after the check. This does not show what the kubelet does.
    const { name, command } = podOf("backup-verify").initContainers[0]!;
    expect([name, ...command.slice(3)]).toEqual(["files", "/quorum/scripts/ask.sh"]);
    const check = (file: string) =>
        spawnSync(process.execPath, [...command.slice(1, 3), file]).status;
    expect([check(import.meta.filename), check(`${import.meta.filename}.deleted`)]).toEqual([0, 1]);
});
