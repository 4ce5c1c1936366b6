// npm's script `prepare`: builds the package when npm installs it from a git URL, because npm runs no `prepack` then.
//
// npm also runs `prepare` after each `npm ci` in a checkout, which needs no build. Only the install in its temporary clone has this variable
// (pacote, lib/git.js). test/unit/package/prepare.test.ts fails if that changes.

if (process.env._PACOTE_NO_PREPARE_) {
    require("node:child_process").execSync("npm run prepack", { stdio: "inherit" });
}
