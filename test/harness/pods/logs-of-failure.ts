// A failed test keeps the sandbox's logs, because its pods are deleted soon, and a rare failure may not come again.
import { beforeEach } from "vitest";
import { copyLogs } from "../../../sandbox/cluster/logs.js";

beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => {
        const folder = await copyLogs();
        if (folder !== undefined) console.log(`The logs of the sandbox are in ${folder}.`);
    });
});
