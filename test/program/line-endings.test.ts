// A checkout by Git for Windows, where each line ends with CRLF: it must lead to the same plan as on every other machine.
import { expect, test, vi } from "vitest";
import { DatabaseCluster, existingPlatform } from "../../components/index.js";
import { ENGINE_NAMES } from "../../components/specification/spec.js";
import { registerHere } from "../../sandbox/pulumi-engine/here.js";

const lines = vi.hoisted(() => ({ end: "\n", read: 0 }));
vi.mock("fs", async (load) => {
    const fs = await load<typeof import("fs")>();
    const readFileSync = (file: string, encoding: BufferEncoding) => {
        lines.read++;
        return fs.readFileSync(file, encoding).replaceAll("\n", lines.end);
    };
    return { ...fs, readFileSync };
});

const ADDONS: Partial<Record<string, object>> = {
    mysql: { addons: ["kine"], allowChanges: ["trust:kine"] },
    postgresql: { addons: ["kine", "pooler"] },
    yugabytedb: { addons: ["kine"], kine: { image: "registry.example/kine-yugabytedb:0.18.0" } },
};

test.each(ENGINE_NAMES)("%s", async (engine) => {
    const plan = async (end: string) => {
        Object.assign(lines, { end, read: 0 });
        const { resources } = await registerHere(() => {
            const input = { name: "orders", engine, zones: ["a", "b", "c"], ...ADDONS[engine] };
            const kubernetes = existingPlatform("kubernetes");
            new DatabaseCluster("database", { ...input, kubernetes });
        });
        expect(lines.read).toBeGreaterThan(0);
        return Object.fromEntries(resources.map(({ urn, inputs }) => [urn, inputs]));
    };
    expect(await plan("\r\n")).toEqual(await plan("\n"));
});
