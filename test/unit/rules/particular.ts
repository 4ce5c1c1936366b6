import type { Remark } from "../../../components/rules/remarks.js";

/** Leaves out the remark on the open port, which every new cluster gets. test/program/users.test.ts has it. */
export const isParticular = ({ text }: Remark): boolean =>
    !text.includes("every pod of the Kubernetes cluster");
