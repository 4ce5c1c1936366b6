// MySQL's bugs 80821 and 102586, seen on 8.0 and 9.7.4: a DELETE that names a table and its child with ON DELETE CASCADE logs the child's
// rows twice, and the applier stops at the second time. The data is right if it goes on.

/** Whether an applier's error says that a row to delete is not there. */
export const lacksDeletedRow = (message: string): boolean =>
    /Could not execute (\w+) event/.exec(message)?.[1] === "Delete_rows" &&
    message.includes("Error_code: 1032;");

/** With it, the applier logs a missing row as a warning, and goes on. */
export const LENIENTLY = "SET GLOBAL replica_exec_mode = IDEMPOTENT";
export const STRICTLY = "SET GLOBAL replica_exec_mode = STRICT";
