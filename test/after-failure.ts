// What happens after a test with a database has failed.
import { beforeEach } from "vitest";
import { copyLogs } from "../sandbox/cluster/logs.js";

// The tests build on one another. The rest of that suite would only wait for its time limits.
beforeEach(({ task, skip }) => {
    const failed = (task.suite ?? task.file).tasks.find(
        ({ type, result }) => type === "test" && result?.state === "fail",
    );
    if (failed) skip(`"${failed.name}" has failed`);
});

// The suite deletes its pods at its end, and a rare failure may not come again.
beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => {
        const folder = await copyLogs();
        if (folder !== undefined) console.log(`The logs of the sandbox are in ${folder}.`);
    });
});
