// `npm run release:try`: installs the package of release/ in an empty folder, as a user would. The tests link it to the checkout's
// dependencies, so only this shows that package.json names all of them. It runs the newest version of each, which no lockfile has pinned.

import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import manifest from "../../package.json";
import { run, tarball } from "./files";

const file = tarball();
const folder = fs.mkdtempSync(join(tmpdir(), "quorum-release-"));
try {
    fs.writeFileSync(join(folder, "package.json"), "{}");
    run(folder, "npm", "install", file);
    const program = `import { DatabaseCluster } from "${manifest.name}"; import { deploy } from "${manifest.name}/automation";`;
    run(folder, "node", "--input-type=module", "--eval", program);
    run(folder, "node_modules/.bin/quorum", "--help");
} finally {
    fs.rmSync(folder, { recursive: true });
}
