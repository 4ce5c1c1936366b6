/** Whether a whole list runs (lists.ts). `make test` leaves the long tests of a file out. */
export const IS_LONG = process.env["QUORUM_LONG"] === "1";
