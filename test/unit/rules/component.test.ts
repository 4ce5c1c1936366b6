// The checks of a component's name, and of its platform's zones.
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { acceptSpec } from "../../../components/rules/accept.js";
import {
    checkClusters,
    checkComponentName,
    longestJobEnding,
} from "../../../components/rules/component.js";

const base = { name: "shop", engine: "mysql", zones: ["a", "b", "c"] };
const shop = acceptSpec(base);

test.each(["ShopDB", "shop_db", "shop.db", "-shop", "x".repeat(36)])(
    "the component %s is refused, because no job could have its name",
    (name) => expect(() => checkComponentName(name, shop)).toThrow("at most 35 lower-case letters"),
);

test("a member's job for a local disk leaves less room for the name", () => {
    const zone = "europe-west1-b";
    const storage = { driver: "local", nodes: { [zone]: ["node"] } };
    const local = acceptSpec({ ...base, zones: [zone], replicas: 1, storage });
    expect(() => checkComponentName("x".repeat(35), shop)).not.toThrow();
    expect(() => checkComponentName("x".repeat(35), local)).toThrow("at most 27");
});

test("no other job of the golden files has a longer ending", () => {
    const folder = path.resolve(import.meta.dirname, "../../program/golden");
    const endings = readdirSync(folder)
        .filter((file) => file.endsWith(".urns"))
        .flatMap((file) => [
            ...readFileSync(path.join(folder, file), "utf8").matchAll(/:Job database(\S+)/g),
        ])
        .map(([, ending]) => ending!)
        .filter((ending) => !ending.endsWith("-directory"));
    expect(Math.max(...endings.map(({ length }) => length))).toBe(longestJobEnding(shop));
});

test("a platform with several Kubernetes clusters must begin with the zone of the cluster record", () => {
    const spec = { ...shop.spec, layout: "cluster-per-zone" as const, zones: ["b", "c"] };
    const on = (zones?: string[]) => () => checkClusters(zones, { ...shop, spec });
    expect(on(["c", "b"])).not.toThrow();
    expect(on(["b", "c", "d"])).not.toThrow();
    expect(on(["a", "b", "c"])).toThrow("the platform begins with zone a");
    expect(on(["b"])).toThrow("there is none for c");
    expect(on()).toThrow("there is none for b, c");
    expect(() => checkClusters(["a", "b", "c"], shop)).toThrow("not existingPlatforms");
    expect(() => checkClusters(undefined, shop)).not.toThrow();
});
