// The files that pods mount: their size, which changes of them restart members, and that plain Node.js runs the programs. Restarts are the
// most expensive effect of an update of Quorum.
import { execa } from "execa";
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { hashOf } from "../../../components/engines/bundle.js";
import type { Engine } from "../../../components/engines/engine.js";
import { type FileSet, fileSetsOf } from "../../../components/engines/files.js";
import { ENGINES } from "../../../components/engines/index.js";
import { filesOf } from "../../../components/objects/files.js";
import { podTemplate } from "../../../components/objects/member-pod.js";
import { given } from "../given.js";
import { Scene } from "./scene.js";

const BACKUP = {
    addons: ["backup"],
    backup: { store: { bucket: "backups", region: "eu-west-1", secret: "default/keys" } },
};

function factsOf(engine: Engine) {
    const { spec, facts } = given(engine);
    return facts(spec(BACKUP));
}

describe.each(Object.values(ENGINES))("$name", (engine) => {
    test("has no ConfigMap of half of Kubernetes' limit", () => {
        for (const { name, data } of Object.values(fileSetsOf(engine, factsOf(engine)))) {
            expect(Buffer.byteLength(JSON.stringify(data)), name).toBeLessThan(512 * 1024);
        }
    });

    test("restarts members only for the files that they use", () => {
        const facts = factsOf(engine);
        const sets = fileSetsOf(engine, facts);
        const podsWith = (changed: object) =>
            JSON.stringify(
                facts.members.map((member) =>
                    podTemplate({
                        engine,
                        facts,
                        member,
                        files: { sets: { ...sets, ...changed } },
                    }),
                ),
            );
        const restarting = Object.keys(sets).filter(
            (kind) => podsWith({ [kind]: { name: "other", data: {} } }) !== podsWith({}),
        );
        const driver = engine.driver ? ["driver"] : [];
        expect(restarting).toEqual(["scripts", "configuration", "agent", ...driver]);
    });

    test("has programs that need only Node.js and the mounted driver", async () => {
        const { agent, jobs, backup, certificates, driver } = fileSetsOf(engine, factsOf(engine));
        const { root } = new Scene();
        if (driver) mount(path.join(root, "node_modules"), driver);
        for (const set of [agent, jobs, certificates, backup].filter(
            (each) => each !== undefined,
        )) {
            const [file] = mount(path.join(root, set.name), set);
            const options = { env: {}, extendEnv: false, cwd: root, reject: false };
            const { stderr, exitCode } = await execa(process.execPath, [file!, "none"], options);
            expect([stderr, exitCode]).toEqual([expect.stringMatching(/^\S+ REFUSED: [^\n]*$/), 1]);
        }
    });
});

/** Lays files out as the kubelet does: each is a link into a hidden folder. Returns their paths. */
function mount(folder: string, { data }: FileSet): string[] {
    mkdirSync(path.join(folder, "..data"), { recursive: true });
    return Object.entries(data).map(([name, text]) => {
        writeFileSync(path.join(folder, "..data", name), text);
        symlinkSync(path.join("..data", name), path.join(folder, name));
        return path.join(folder, name);
    });
}

describe("a change of the source", () => {
    const SOURCES = {
        "shared.ts": "export const shared = () => 1;\n",
        "agent/main.ts": 'import { shared } from "../shared";\nconsole.log(shared(), "agent");\n',
        "jobs/main.ts": 'import { shared } from "../shared";\nconsole.log(shared(), "jobs");\n',
    };

    /** Which hashes of an imitated engine change when a line is appended to one of its files. */
    function changedBy(file: string, line: string): string[] {
        // The cache of bundles has an entry for each folder, so every run uses the same one.
        const folder = path.join(
            tmpdir(),
            `quorum-engine-${hashOf(import.meta.dirname).slice(0, 8)}`,
        );
        onTestFinished(() => rmSync(folder, { recursive: true }));
        cpSync(path.join(ENGINES.mysql.folder, "scripts"), `${folder}/scripts`, {
            recursive: true,
        });
        for (const [name, text] of Object.entries(SOURCES)) {
            mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
            writeFileSync(path.join(folder, name), text);
        }
        const { spec, facts } = given(ENGINES.mysql);
        const hashes = (): Record<string, string> => {
            const { pods, roles, sets } = filesOf({ ...ENGINES.mysql, folder }, facts(spec()));
            return { members: Object.values(pods).join(), check: roles, jobs: sets.jobs.name };
        };
        const before = hashes();
        const changed = path.join(folder, file);
        writeFileSync(changed, `${readFileSync(changed, "utf8")}${line}\n`);
        const after = hashes();
        return Object.keys(before).filter((name) => before[name] !== after[name]);
    }

    test.each([
        ["jobs/main.ts", "console.log(2);", ["jobs"]],
        ["agent/main.ts", "console.log(2);", ["members", "check"]],
        ["shared.ts", "console.log(2);", ["members", "check", "jobs"]],
        ["scripts/client.sh", "x=1", ["members", "check"]],
        ["agent/main.ts", "// A word.", []],
        ["scripts/client.sh", "# A word.", []],
    ])("%s by `%s` changes %j", (file, line, changed) => {
        expect(changedBy(file, line)).toEqual(changed);
    });
});
