// A shop of three services. The argument says which one this process is. The file has no type annotations, so every Node.js runs it.

import { createServer } from "node:http";
import { hostname } from "node:os";

const PRODUCTS = ["teapot", "kettle", "mug"];
const STOCK = [4, 0, 27];

/** A deleted pod ends when no request has come for this time, in milliseconds. */
const QUIET = 10_000;

/** The answer of another service: the name of its pod, and one line for each product. */
async function ask(service = "") {
    // Each request has its own connection, so that the Service chooses among all pods.
    const options = { headers: { connection: "close" }, signal: AbortSignal.timeout(4000) };
    const response = await fetch(`http://${service}`, options);
    if (!response.ok) throw new Error(`${service} has answered ${response.status}`);
    const [pod = "", ...lines] = (await response.text()).split("\n");
    // After a restart of the node, a Service can lead to another pod that has got the same address.
    if (!pod.startsWith(service)) throw new Error(`${pod} has answered in place of ${service}`);
    return { pod, lines };
}

async function page() {
    const [catalog, stock] = await Promise.all([ask("catalog"), ask("stock")]);
    return [
        "<!doctype html>",
        "<title>Tea shop</title>",
        "<h1>Tea shop</h1>",
        ...catalog.lines.map((name, at) => `<p>${name}: ${stock.lines[at] ?? 0} in stock</p>`),
        `<footer>${hostname()} asked ${catalog.pod} and ${stock.pod}</footer>\n`,
    ].join("\n");
}

async function answer(service = "") {
    if (service !== "storefront") {
        const lines = service === "catalog" ? PRODUCTS : STOCK;
        return { status: 200, text: [hostname(), ...lines].join("\n") };
    }
    try {
        return { status: 200, text: await page() };
    } catch (error) {
        return { status: 502, text: `${String(error)}\n` };
    }
}

const server = createServer((_, response) => {
    void answer(process.argv[2]).then(({ status, text }) =>
        response.writeHead(status, { "content-type": "text/html" }).end(text),
    );
}).listen(8080);

// A Service sends requests to a deleted pod until the controllers remove its address. They cannot while their database is away.
process.on("SIGTERM", () => {
    const end = setTimeout(() => process.exit(), QUIET);
    server.on("request", () => end.refresh());
});
