// Sends the requests of the Kubernetes client with Node.js' own HTTP client, in place of `fetch`. `fetch` joins the values of a header into
// one line. The API server would then take two impersonated groups for one group with another name (impersonation.ts).

import type { RequestContext, ResponseContext } from "@kubernetes/client-node";
import * as http from "node:http";
import * as https from "node:https";
import { buffer } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { gunzipSync } from "node:zlib";

/**
 * Timeout of a request, in milliseconds. It includes the time that a busy machine needs to read the answer. The login before it has no
 * timeout, because users may need time for it.
 */
const TIMEOUT = 30_000;

/**
 * Sends a request with the credentials of a login, and reads the whole answer.
 *
 * @throws Error if Kubernetes cannot be reached or does not answer in time. An answer with any HTTP status is no error.
 * @internal
 */
export async function send(
    login: https.RequestOptions,
    request: RequestContext,
): Promise<ResponseContext> {
    const { ResponseContext } = await import("@kubernetes/client-node");
    const signal = AbortSignal.timeout(TIMEOUT);
    try {
        const response = await whileBusy(() => begin(login, request, signal));
        const received = await buffer(response);
        const isPacked = response.headers["content-encoding"] === "gzip";
        const body = isPacked ? gunzipSync(received) : received;
        const headers = response.headers as Record<string, string>;
        return new ResponseContext(response.statusCode!, headers, {
            text: () => Promise.resolve(body.toString()),
            binary: () => Promise.resolve(body),
            stream: () => new Blob([body]).stream(),
        });
    } catch (cause) {
        // The error has no message if a name has several addresses and all of them fail.
        const { message, code } = cause as NodeJS.ErrnoException;
        const reason = `request to ${request.getUrl()} failed, reason: ${message || code}`;
        throw new Error(signal.aborted ? "no answer" : reason, { cause });
    }
}

/** As often as kubectl repeats a request (client-go, rest/request.go). */
const REPEATS = 10;
/** The sum of all pauses, in seconds. It leaves time for the answer. */
const BUSY_SECONDS = 20;

/**
 * Repeats a request while the API server answers 429 and says when to ask again. It does so under load, and while its cache fills after a
 * restart. It has not carried such a request out. Resolves to the last answer.
 *
 * @internal
 */
export async function whileBusy(
    request: () => Promise<http.IncomingMessage>,
): Promise<http.IncomingMessage> {
    for (let repeats = 0, waited = 0; ; repeats++) {
        const response = await request();
        const seconds = Number(response.headers["retry-after"]);
        waited += seconds;
        const mayRepeat = repeats < REPEATS && waited <= BUSY_SECONDS;
        if (response.statusCode !== 429 || !mayRepeat) return response;
        response.resume();
        await setTimeout(seconds * 1000);
    }
}

function begin(login: https.RequestOptions, request: RequestContext, signal: AbortSignal) {
    const url = request.getUrl();
    const body = (request.getBody() as string | undefined) ?? "";
    const headers = {
        ...(login.headers as http.OutgoingHttpHeaders),
        ...request.getHeaders(),
        "accept-encoding": "gzip",
        "user-agent": "quorum",
        // Without its length, the API server would not see the body of a DELETE.
        ...(body && { "content-length": Buffer.byteLength(body) }),
    };
    const options = { ...login, method: request.getHttpMethod(), headers, signal };
    return new Promise<http.IncomingMessage>((resolve, reject) => {
        (url.startsWith("https:") ? https : http)
            .request(url, options, resolve)
            .on("error", reject)
            .end(body);
    });
}
