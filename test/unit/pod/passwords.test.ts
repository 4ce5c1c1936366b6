// The cluster's Secret during a rotation of passwords. Each engine's tests show how its servers get them.
import { expect, test } from "vitest";
import { Passwords } from "../../../components/pod/jobs/passwords.js";
import { decoded, encoded } from "../../../components/pod/kubernetes.js";
import { Scene } from "./scene.js";

const SECRET = "orders-credentials";
const BEFORE = { "app-password": "edited", "servers.app-password": "old", licence: "text" };

function rotation(values: Record<string, string> = BEFORE) {
    const scene = new Scene({ rotate: "1" });
    scene.api.put("secrets", SECRET, { data: encoded(values) });
    const plan = { timeout: 60, number: "1", lengths: { "app-password": 32 }, own: {} };
    return {
        scene,
        read: () => Passwords.read(scene.job(plan, { field: "rotate", value: "1" })),
        stored: () => decoded(scene.api.get("secrets", SECRET)!),
    };
}

test("the current passwords are those of the servers, and not the edited ones", async () => {
    const { current, next, areRotated } = await rotation().read();
    expect([current, next, areRotated]).toEqual([{ "app-password": "old" }, undefined, false]);
    const lacking = await rotation({ "app-password": "edited" }).read();
    expect(() => lacking.current).toThrow("Secret orders-credentials lacks a password");
});

test("a new password has its length, needs no quoting, and is in no log", async () => {
    const { scene, read } = rotation();
    const passwords = await read();
    const password = passwords.generate()["app-password"]!;
    expect(password).toMatch(/^[A-Za-z0-9]{28}-Aa1$/);
    expect(passwords.generate()["app-password"]).not.toBe(password);
    scene.pod.log(`it is ${password}`);
    expect(scene.output).toBe("it is [password]");
});

test("the next job finds the passwords of one that died, and one write makes them current", async () => {
    const { read, stored } = rotation();
    await (await read()).storeNext({ "app-password": "new" });
    expect(stored()).toEqual({ ...BEFORE, "next-app-password": "new" });
    const second = await read();
    await second.storeCurrent(second.next!);
    expect(stored()).toEqual({
        ...BEFORE,
        "app-password": "new",
        "servers.app-password": "new",
        rotated: "1",
    });
    expect(second.areRotated).toBe(true);
});

test("of two jobs only one stores its passwords", async () => {
    const { read, stored } = rotation();
    const [first, second] = [await read(), await read()];
    await first.storeNext({ "app-password": "first" });
    await expect(second.storeNext({ "app-password": "second" })).rejects.toThrow("modified");
    expect(stored()["next-app-password"]).toBe("first");
});

test("a job that a newer update has replaced stores nothing", async () => {
    const { scene, read, stored } = rotation();
    const passwords = await read();
    scene.api.setRecord({ rotate: "2" });
    await expect(passwords.storeCurrent({ "app-password": "new" })).rejects.toThrow("out of date");
    expect(stored()).toEqual(BEFORE);
});
