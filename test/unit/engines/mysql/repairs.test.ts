// Requests for a new copy, and the watch over a server that hangs, with imitated servers. member.test.ts has what a start makes of a request.
import { readdirSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { copyAnew, keepData } from "../../../../components/engines/mysql/pod/agent/commands.js";
import { perform } from "../../../../components/engines/mysql/pod/agent/perform.js";
import { Rounds } from "../../../../components/engines/mysql/pod/agent/rounds.js";
import { agentVerbs } from "../../../../components/engines/mysql/pod/agent/verbs.js";
import { A, B } from "../../pod/scene.js";
import { EPOCH } from "../../pod/stamps.js";
import { ID } from "./given.js";
import { FORMED, MysqlScene } from "./scene.js";
import { AWAY, DENIES } from "./servers-imitation.js";

const replica = (kind: "group" | "async" = "group") =>
    new MysqlScene(kind, { ...FORMED, primary: B });
const filesOf = (scene: MysqlScene, folder = "") => readdirSync(`${scene.folder("disk")}${folder}`);

describe("a request for a new copy", () => {
    test("is taken back by keep-data", async () => {
        const scene = replica();
        expect(await copyAnew(scene.ownServer())).toContain(`delete pod ${A}-0`);
        expect(filesOf(scene)).toEqual(["copy-anew"]);
        expect(await keepData(scene.ownServer())).toBe(`${A} keeps its data.`);
        expect(filesOf(scene)).toEqual([]);
    });

    test("that has set the data aside is taken back at the next start", async () => {
        const scene = replica().mount("disk", { "data.old/mysql.ibd": "rows" });
        expect(await keepData(scene.ownServer())).toContain("gets its previous data back");
        expect(filesOf(scene)).toEqual(["data.old", "keep-data"]);
    });

    test("is refused on the primary, and while the primary is away", async () => {
        await expect(copyAnew(new MysqlScene("group").ownServer())).rejects.toThrow(`${A} leads`);
        const scene = replica();
        scene.imitation.set(B, AWAY);
        await expect(copyAnew(scene.ownServer())).rejects.toThrow("no server to copy from");
    });

    test("is withdrawn when the member leads", async () => {
        const scene = new MysqlScene("group").mount("disk", { "copy-anew": "" });
        await new Rounds(scene.ownServer()).next();
        expect(filesOf(scene)).toEqual([]);
    });
});

test("an asynchronous replica compares its data again when the same primary was given up meanwhile", async () => {
    const scene = new MysqlScene("async", { ...FORMED, primary: B, epoch: EPOCH });
    const rounds = new Rounds(scene.ownServer());
    await rounds.next();
    scene.imitation.set(A, { executed: `${ID}:1-99` });
    scene.api.setRecord({ epoch: { ...EPOCH, members: { ...EPOCH.members, [B]: 6 } } });
    await rounds.next();
    expect(scene.output).toContain(`${A} has transactions that the primary does not have`);
});

// With its old UUID, a former primary would use the GTIDs of its lost transactions again.
test("an asynchronous replica that is copied forgets its UUID", async () => {
    const scene = replica("async").mount("disk", { "data/auto.cnf": "" });
    await perform({ do: "copy", donor: B }, () => Promise.resolve([]), scene.ownServer());
    expect(filesOf(scene, "/data")).toEqual([]);
});

test.each([
    ["is restarted after a minute without an answer", AWAY, 1],
    ["that refuses the login is left alone", DENIES, 0],
])("a server %s", async (_, fault, restarts) => {
    const scene = replica();
    const own = scene.ownServer();
    const restart = vi.spyOn(own, "restart").mockReturnValue();
    own.files.write("server", "7");
    scene.imitation.set(A, fault);
    agentVerbs(own).run!();
    await scene.clock.sleep(50);
    expect(restart).toHaveBeenCalledTimes(0);
    await scene.clock.sleep(20);
    expect(restart).toHaveBeenCalledTimes(restarts);
});
