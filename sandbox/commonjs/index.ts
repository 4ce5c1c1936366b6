// The programs and scripts of pods, for code that also runs outside of vitest. These modules find their files by `__dirname`. tsx 4.23 on
// Node 20 gives it a wrong value in a CommonJS file that an ES module imports directly. So this folder is CommonJS, and imports them.
export { bundleOf, readText } from "../../components/engines/bundle.js";
export { scriptsOf, sourceOf } from "../../components/engines/files.js";
