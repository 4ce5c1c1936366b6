// Rules that the agent and the scripts of hooks and jobs both have. Each test asks both sides.
import { execa } from "execa";
import path from "node:path";
import { expect, test } from "vitest";
import { SESSION } from "../../../components/engines/mysql/pod/agent/connection.js";
import { leastRoom, MIB } from "../../../components/engines/mysql/pod/agent/decide/member.js";
import {
    isClosed,
    MARK,
    parseTransactions,
} from "../../../components/engines/mysql/pod/agent/decide/transactions.js";
import { groupSettings } from "../../../components/engines/mysql/pod/agent/perform.js";
import type { Pod } from "../../../components/engines/mysql/pod/agent/pod.js";
import { GIB, ID } from "./given.js";

/** The output of a command, after a script below components/engines was sourced. The scripts that it sources itself are left out. */
async function inShell(script: string, command: string): Promise<string> {
    const file = path.resolve(import.meta.dirname, "../../../components/engines", script);
    return (await execa("bash", ["-c", `source() { :; }; . "$0"; ${command}`, file])).stdout;
}

test.each([100 * MIB, 10 * GIB, 500 * GIB])(
    "the least room on a disk of %i bytes",
    async (size) => {
        const room = await inShell("shared/disk.sh", `least_room ${size}`);
        expect(Math.floor(leastRoom({ size, free: 0 }))).toBe(Number(room));
    },
);

test.each([`${ID}:1-3`, `${ID}:1-4,${MARK}:7`, `${MARK}:7-8,${ID}:1-3`, `${MARK}:7-8:11`])(
    "whether a database with %s is closed",
    async (executed) => {
        const ask = `is_closed "$(mark_in ${executed})" && echo true || echo false`;
        expect(`${isClosed(parseTransactions(executed))}`).toBe(
            await inShell("mysql/scripts/closing.sh", ask),
        );
    },
);

test("the agent's sessions set every variable that the scripts' sessions set", async () => {
    const ofScripts = await inShell("mysql/scripts/sql.sh", 'echo "$SESSION"');
    expect(SESSION.split(", ")).toEqual(expect.arrayContaining(ofScripts.split(", ")));
});

test("a member joins with the settings for communication with which the job has started the group", async () => {
    const pod = { member: "a", domain: "my.svc", folders: { certificates: "/tls" } } as Pod;
    const ofJob = await inShell(
        "mysql/scripts/group/group.sh",
        "CERTIFICATES=/tls; communication_settings a.my.svc",
    );
    expect(groupSettings(pod, ID).map((statement) => `${statement};`)).toEqual(
        expect.arrayContaining(ofJob.split("\n")),
    );
});
