// Outside of journeys, tests with a database build on one another. After a failure the rest of that suite would only wait for its time limits.
import { beforeEach } from "vitest";

beforeEach(({ task, skip }) => {
    const failed = (task.suite ?? task.file).tasks.find(
        ({ type, result }) => type === "test" && result?.state === "fail",
    );
    if (failed && !task.meta.isStep) skip(`"${failed.name}" has failed`);
});
