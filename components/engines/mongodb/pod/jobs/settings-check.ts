// Whether the mongod of the members' next image starts with quorum:settings. A series may have removed a setting.

import type { Pod } from "../../../../pod/pod";
import { Refused } from "../../../../pod/log";
import { CommandError } from "../../../../pod/runner";
import { type Settings, withSettings } from "../settings";

const START_SECONDS = 60;
/**
 * mongod has no option that checks values: --outputConfig accepts any value of a parameter. So it is started without a data directory. It
 * notices that after it has accepted its settings, and ends with this status [measured: 7.0.34 to 8.3.7].
 */
const NO_DATA = 100;
/** The statuses after an unknown parameter, and after an unknown option or a wrong value. */
const REJECTS = [1, 2];

/** @throws Refused with each setting that mongod rejects. */
export async function checkSettings(pod: Pod, series: string, settings: Settings): Promise<void> {
    const together = await rejectionOf(pod, settings);
    if (together === undefined) return;
    // mongod names only the first problem.
    const reasons: string[] = [];
    for (const [name, value] of Object.entries(settings)) {
        const reason = await rejectionOf(pod, { [name]: value });
        if (reason !== undefined) reasons.push(`${name} (${reason})`);
    }
    throw new Refused(
        `MongoDB ${series} does not start with these settings: ${reasons.join("; ") || together}. ` +
            "Correct or remove them in quorum:settings. No member was touched.",
    );
}

async function rejectionOf(pod: Pod, settings: Settings): Promise<string | undefined> {
    const tools = await pod.tools();
    const configuration = withSettings({ replication: { replSetName: "check" } }, settings);
    const command = [
        ...["mongod", "--config", tools.file("mongod.conf", JSON.stringify(configuration))],
        ...["--dbpath=/nonexistent", "--port=0", "--nounixsocket"],
    ];
    try {
        await tools.run(command, { seconds: START_SECONDS });
    } catch (error) {
        if (!(error instanceof CommandError)) throw error;
        if (REJECTS.includes(error.status)) return reasonIn(error);
        if (error.status !== NO_DATA) throw error;
    }
    return undefined;
}

/** mongod reports a parameter in its log, which is JSON, and an option in a line of text. */
function reasonIn({ output, errors, message }: CommandError): string {
    const logged = [...output.matchAll(/"errmsg":("(?:\\.|[^"\\])*")/g)].at(-1)?.[1];
    return logged ? (JSON.parse(logged) as string) : errors.split("\n")[0] || message;
}
