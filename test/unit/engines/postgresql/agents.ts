// Agents beside the imitated cluster, each with a disk of its own. PostgreSQL's programs are imitated, too: they print what the files of
// that disk contain. test/servers/postgresql/leadership.test.ts runs the originals.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { contextOf } from "../../../../components/engines/postgresql/pod/agent/context.js";
import { agentVerbs } from "../../../../components/engines/postgresql/pod/agent/verbs.js";

import type { RecordValues } from "../../pod/api.js";
import { FORMED, IDENTITY, ImitatedCluster, toolsThat } from "./imitation.js";

export interface Data {
    readonly timeline?: number;
    readonly major?: number;
}

const filesOf = ({ timeline = 1, major = 18 }: Data): Record<string, string> => ({
    PG_VERSION: `${major}\n`,
    "global/pg_control": `Database system identifier: ${IDENTITY}\nLatest checkpoint's TimeLineID: ${timeline}\n`,
    ...(timeline > 1 && {
        [`pg_wal/0000000${timeline}.history`]: "1\t0/10\tno recovery target specified\n",
    }),
    [`pg_wal/0000000${timeline}0000000000000000`]: "",
});

export class Agents extends ImitatedCluster {
    /** The programs that have changed something. */
    public readonly commands: string[];
    /** The states and titles of the processes in the server's container. */
    public processes = "";

    public constructor(record: RecordValues = FORMED) {
        const commands: string[] = [];
        super(
            { wantedMajor: "18", ...record },
            toolsThat((command) =>
                command.join().includes("/cmdline") ? this.processes : run(command, commands),
            ),
        );
        this.commands = commands;
        this.scene.mount("configuration", { "settings.json": '{"ssl":"on"}' });
    }

    /** Creates the agent of a member, or the next one after a restart of the agent. Without `data` its disk stays as it is. */
    public agent(name: string, data?: Data) {
        const { scene } = this;
        const [disk, home] = [scene.folder(`disk/${name}`), scene.folder(`home/${name}`)];
        if (data) this.write(name, filesOf(data));
        const member = scene.member(name, { home, sockets: home }, { disk });
        const verbs = agentVerbs(member, this.network(name));
        return { member, verbs, disk, home, context: contextOf(member, this.network(name)) };
    }

    /** Writes files into a member's data directory. */
    public write(name: string, files: Readonly<Record<string, string>>): void {
        const placed = Object.entries(files).map(
            ([file, text]) => [`${name}/pgdata/${file}`, text] as const,
        );
        this.scene.mount("disk", Object.fromEntries(placed));
    }

    public pass(seconds: number): Promise<void> {
        return this.scene.clock.sleep(seconds);
    }
}

function run(command: readonly string[], changes: string[]): string {
    const line = command.join(" ");
    const last = command.at(-1)!;
    if (line.includes("command -v postgres")) return "/bin/postgres\npostgres (PostgreSQL) 18.6\n";
    if (line.includes("pg_controldata"))
        return readFileSync(path.join(last, "global/pg_control"), "utf8");
    if (command[0] === "rm") rmSync(last, { recursive: true, force: true });
    const folder = /initdb --pgdata=(\S+)/.exec(line)?.[1];
    for (const [file, text] of Object.entries(folder ? filesOf({}) : {})) {
        mkdirSync(path.dirname(path.join(folder!, file)), { recursive: true });
        writeFileSync(path.join(folder!, file), text);
    }
    changes.push(/pg_ctl \w+|initdb|--single|kill -TERM 1|^rm/.exec(line)![0]);
    return "";
}
