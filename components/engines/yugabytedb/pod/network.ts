// What YugabyteDB's programs ask the network themselves. Everything else goes through the vendor's tools.

import { lookup } from "node:dns/promises";
import { get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";

export interface Network {
    /** The text of a console's page. Rejects without an answer in time, and for any status but 200. */
    readonly page: (url: string, seconds: number) => Promise<string>;
    /** The IP addresses of a host name. Rejects if it has none. */
    readonly addresses: (host: string) => Promise<readonly string[]>;
}

export const NETWORK: Network = {
    // `fetch` would load a second HTTP client into every agent.
    page: async (url, seconds) => {
        const response = await new Promise<IncomingMessage>((resolve, reject) => {
            get(url, { signal: AbortSignal.timeout(seconds * 1000) }, resolve).on("error", reject);
        });
        const [status, body] = [response.statusCode!, await text(response)];
        if (status !== 200) throw new Error(`${url} answers with status ${status}`);
        return body;
    },
    addresses: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
};
