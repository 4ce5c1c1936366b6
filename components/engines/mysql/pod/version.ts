// The version of the server in a pod's image.

import type { Pod } from "../../../pod/pod";

const VERSION_SECONDS = 60;

/** For example `9.7.4`. */
export async function versionOfServer(pod: Pod): Promise<string> {
    const said = await (
        await pod.tools()
    ).run(["mysqld", "--version"], { seconds: VERSION_SECONDS });
    const [, version] = / Ver (\d+\.\d+\.\d+)/.exec(said) ?? [];
    if (version === undefined) throw new Error(`mysqld does not say its version: ${said}`);
    return version;
}
