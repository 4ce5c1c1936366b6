// An empty server of the image that the members are to run. It answers what that version has. It gets no data and no password, and only
// the job's pod reaches its socket.

import type { Pod } from "../../../../pod/pod";
import { waitFor } from "../../../../pod/wait";
import { NETWORK, SESSION, using } from "../connection";
import type { Sql } from "../sql";
import { STATEMENT_SECONDS } from "../servers";

/** Both containers of the job mount /tmp. */
const SOCKET = "/tmp/scratch.sock";
/** The time limit of the initialisation and of the start, in seconds. They take 5 s and 1 s on an idle machine. */
const START_SECONDS = 120;

/** With these options the server takes 175 MiB, and its files take 105 MiB [measured: 9.7.4]. */
const SERVER = [
    ...["mysqld", "--no-defaults", "--datadir=/tmp/scratch", "--secure-file-priv=NULL"],
    ...[`--socket=${SOCKET}`, "--pid-file=/tmp/scratch.pid", "--skip-networking", "--mysqlx=OFF"],
    ...["--skip-log-bin", "--performance-schema=OFF", "--log-error-verbosity=1"],
    ...["--innodb-buffer-pool-size=16M", "--innodb-log-buffer-size=4M"],
    ...["--innodb-redo-log-capacity=32M", "--innodb-doublewrite=OFF"],
];

/** Runs `work` as the root of such a server. A job can do that once. */
export async function withScratchServer<T>(pod: Pod, work: (sql: Sql) => Promise<T>): Promise<T> {
    const tools = await pod.tools();
    await tools.run([...SERVER, "--initialize-insecure"], { seconds: START_SECONDS });
    const server = tools.start(SERVER);
    const root = { user: "root", password: "" };
    try {
        const session = await waitFor({ seconds: START_SECONDS, every: 0.2 }, () => {
            if (server.hasEnded()) throw server.failure();
            return NETWORK.open({ socketPath: SOCKET }, root, SESSION, STATEMENT_SECONDS).catch(
                () => undefined,
            );
        });
        if (!session) throw new Error(`the new server does not start within ${START_SECONDS} s`);
        return await using(Promise.resolve(session), STATEMENT_SECONDS, work);
    } finally {
        await server.stop("KILL");
    }
}
