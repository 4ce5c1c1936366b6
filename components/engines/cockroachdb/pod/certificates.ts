// The vendor's program accepts only keys that no other user can read, and the files of a mounted Secret belong to root. So it gets copies.

import { PATHS } from "../../../pod/paths";
import type { Tools } from "../../../pod/pod";
import { PRIVATE_CERTIFICATES } from "./plans";

const FILES = ["ca.crt", "node.crt", "node.key", "client.root.crt", "client.root.key"];

export async function copyCertificates(tools: Pick<Tools, "run">): Promise<void> {
    const files = FILES.map((file) => `${PATHS.certificates}/${file}`);
    await tools.run(["install", "-m", "0600", ...files, PRIVATE_CERTIFICATES], { seconds: 30 });
}
