// Agents beside the imitated cluster, each with a disk of its own. PostgreSQL's programs are imitated, too: they print what the files of
// that disk contain. test/servers/migration/postgresql/position.test.ts runs the originals.
import { readFileSync, rmSync } from "node:fs";
import path from "node:path";
import { agentVerbs } from "../../../../components/engines/postgresql/pod/agent/verbs.js";
import { CommandError } from "../../../../components/pod/runner.js";
import type { RecordValues } from "../../pod/api.js";
import { FORMED, IDENTITY, ImitatedCluster, toolsThat } from "./imitation.js";

export interface Data {
    readonly timeline?: number;
    /** Where the last record begins, in hexadecimal digits. */
    readonly record?: string;
    /** The microseconds of the time at which the timeline began. Without them its first record is gone. */
    readonly birth?: number | undefined;
    readonly major?: number;
}

export const birthOf = (microseconds: number): string => `2026120100000000000${microseconds}`;

function filesOf({
    timeline = 1,
    record = "100",
    birth,
    major = 18,
}: Data): Record<string, string> {
    const begun =
        birth === undefined ? "" : `time 2026-12-01 00:00:00.00000${birth} UTC; wal_level replica`;
    return {
        PG_VERSION: `${major}\n`,
        "global/pg_control": `Database system identifier: ${IDENTITY}\nLatest checkpoint location: 0/10\nLatest checkpoint's TimeLineID: ${timeline}\nBytes per WAL segment: 16777216\n`,
        [`pg_wal/0000000${timeline}.history`]: "1\t0/10\tno recovery target specified\n",
        [`pg_wal/0000000${timeline}0000000000000000`]: JSON.stringify({ record, begun }),
    };
}

export class Agents extends ImitatedCluster {
    /** The commands that changed something, by their last words. */
    public readonly commands: string[];

    public constructor(record: RecordValues = FORMED) {
        const commands: string[] = [];
        super(
            { wantedMajor: "18", ...record },
            toolsThat((command) => run(command, commands)),
        );
        this.commands = commands;
        this.scene.mount("configuration", { "patroni.yml": "{}", "form.yml": "{}" });
    }

    /** Creates the agent of a member, or the next one after a restart of the agent. Without `data` its disk stays as it is. */
    public agent(name: string, data?: Data) {
        const { scene } = this;
        const [disk, home] = [scene.folder(`disk/${name}`), scene.folder(`home/${name}`)];
        if (data) this.write(name, filesOf(data));
        const member = scene.member(name, { home, sockets: home }, { disk });
        const verbs = agentVerbs(member, this.network(name));
        return { member, verbs, disk, home, hooks: verbs.hooks! };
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
    if (line.includes("pg_waldump")) {
        const { record, begun } = JSON.parse(readFileSync(last, "utf8")) as Record<string, string>;
        if (line.includes("--limit=1") && begun)
            return `rmgr: XLOG desc: END_OF_RECOVERY tli 2; prev tli 1; ${begun}`;
        throw new CommandError(
            "failed",
            1,
            "",
            `pg_waldump: error: error in WAL record at 0/${record!}: invalid record length`,
        );
    }
    if (command[0] === "rm") rmSync(last, { recursive: true, force: true });
    changes.push(/pg_ctl stop|kill -HUP 1|^rm/.exec(line)![0]);
    return "";
}
