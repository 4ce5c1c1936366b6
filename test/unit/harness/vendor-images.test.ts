// The defaults, and the facts about the vendors' images that the sandbox follows.
import { execa } from "execa";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { engineOf } from "../../../components/engines/index.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { remarksOn } from "../../../components/rules/remarks.js";
import { ENGINE_NAMES } from "../../../components/specification/spec.js";
import { imageFor, isSimulator } from "../../../sandbox/images/index.js";
import { VENDOR_IMAGES, vendorFacts } from "../../../sandbox/images/vendor.js";

const ORDERS = { name: "orders", zones: ["a", "b", "c"] };

const { spec: defaults } = acceptSpec({
    ...ORDERS,
    engine: "postgresql",
    addons: ["backup", "kine", "pooler"],
    backup: { store: { bucket: "backups", region: "eu-west-1", secret: "default/keys" } },
});
const DEFAULTS = {
    ...Object.fromEntries(
        ENGINE_NAMES.map(engineOf).map(({ name, image, defaultVersion }) => [
            name,
            image(defaultVersion),
        ]),
    ),
    ...Object.fromEntries(
        ENGINE_NAMES.map(engineOf).flatMap(({ name, exporter }) =>
            exporter ? [[`${name}-monitoring`, exporter.image]] : [],
        ),
    ),
    node: defaults.agentImage,
    backup: defaults.rcloneImage,
    kine: defaults.kine!.image,
    pooler: defaults.pooler!.image,
};

test("each default image has its file of facts", () => {
    expect(
        Object.fromEntries(VENDOR_IMAGES.map((name) => [name, vendorFacts(name).image])),
    ).toEqual(DEFAULTS);
});

// PostgreSQL brings its own /etc/passwd.
test.each((["mysql", "mongodb"] as const).map(engineOf))(
    "$name runs as the user of its default image",
    ({ name, user }) => expect(vendorFacts(name).user).toBe(user),
);

test("Renovate's patterns find each default image, in the code and in its facts", async () => {
    const { customManagers } = JSON.parse(readFileSync("renovate.json", "utf8")) as {
        customManagers: { managerFilePatterns: string[]; matchStrings: string[] }[];
    };
    const { stdout: files } = await execa("git", ["ls-files"], { lines: true });
    const found = customManagers.flatMap(({ managerFilePatterns, matchStrings }) =>
        files
            .filter((file) =>
                managerFilePatterns.some((pattern) => new RegExp(pattern.slice(1, -1)).test(file)),
            )
            .flatMap((file) =>
                matchStrings.flatMap((pattern) => [
                    ...readFileSync(file, "utf8").matchAll(new RegExp(pattern, "g")),
                ]),
            )
            .map(({ groups }) => `${groups!["depName"]!}:${groups!["currentValue"]!}`),
    );
    const expected = Object.values(DEFAULTS).map((image) => image.replace(":v", ":"));
    expect(found.sort()).toEqual([...expected, ...expected].sort());
});

test.each(ENGINE_NAMES)(
    "a new cluster of %s is called experimental if the tests run a simulator",
    (engine) => {
        const { spec, input } = acceptSpec({ ...ORDERS, engine });
        const remarks = remarksOn({ newInputs: spec }, { input });
        expect(remarks.some(({ text }) => text.includes("is experimental"))).toBe(
            isSimulator(imageFor(engine)!),
        );
    },
);
