// A new stack adopts local disks with another configuration than the earlier one. test/unit/rules/reality.test.ts has each conclusion of preview.
import { expect, test } from "vitest";
import { type Login, logIn, loginIn } from "../../harness/pods/logins.js";
import { LOCAL_STORAGE, succeeded } from "../../harness/pods/stack.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";

const { engine, image, container, config } = postgresql;
const users = { reports: { access: { app: "read" } } };
const trial = openTrial({
    cluster: "kept",
    images: [engine],
    container,
    config: { ...config, engine, image, storage: LOCAL_STORAGE, durability: "async", users },
});
const sql = (statement: string) => trial.admin(trial.member("a"), "-qAt", "-c", statement);
const fewer = { adopt: true, replicas: 2 };

async function nameOf(login: Login): Promise<unknown> {
    const session = await logIn(login, "app");
    return session.run("SELECT current_user AS name").finally(session.close);
}

test("a member with a local disk is not left out, although destroy has deleted its claim", async () => {
    await trial.up();
    await sql("CREATE TABLE kept AS SELECT 42 AS n");
    succeeded(await trial.destroy());
    expect(await trial.namespace.names("persistentvolumeclaims")).toEqual([]);
    await trial.refused(fewer, "an earlier stack also kept the data of kept-c-0");
});

test("preview announces what a key that is left out does", async () => {
    const preview = await trial.preview({ adopt: true, users: undefined });
    succeeded(preview);
    expect(preview.output).toContain("user reports is locked");
});

test("the entry that the refusal prints gives the member up, and the others have the data", async () => {
    const { output } = await trial.preview(fewer);
    const [, entry] = /allowChanges \["(leftOut:.*?)"/.exec(output)!;
    await trial.up({ ...fewer, allowChanges: [entry] });
    expect([...(await trial.namespace.members()).keys()].sort()).toEqual(["kept-a-0", "kept-b-0"]);
    expect(await sql("SELECT n FROM kept")).toBe("42");
});

test("the earlier stack's users are locked also if its configuration is gone, as on platform gke", async () => {
    const login = await loginIn(trial.namespace, "kept-user-reports");
    expect(await nameOf(login)).toEqual([{ name: "reports" }]);
    succeeded(await trial.destroy());
    await trial.namespace.kubectl("delete", "configmap", "kept-reached");
    const { output } = await trial.up({ users: undefined, allowChanges: [] });
    expect(output).toContain("so nothing is compared with it");
    await expect(nameOf(login)).rejects.toThrow(/not permitted to log in|authentication failed/);
    expect(await sql("SELECT n FROM kept")).toBe("42");
});
