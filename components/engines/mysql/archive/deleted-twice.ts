// MySQL's bugs 80821 and 102586, seen on 8.0 and 9.7.4: a DELETE that names a table and its child with ON DELETE CASCADE logs the child's
// rows twice, and the applier stops at the second time. Such a transaction is applied again, while a missing row is no error.

/** Whether an applier's error says that a row to delete is not there. */
export const lacksDeletedRow = (message: string): boolean =>
    /Could not execute Delete_rows event .*Error_code: 1032;/s.test(message);

/** The statements that apply one transaction in that way. The applier stops after it. */
export const applyingLeniently = (gtid: string, channel = ""): string[] => [
    "SET GLOBAL replica_exec_mode = IDEMPOTENT",
    `START REPLICA SQL_THREAD UNTIL SQL_AFTER_GTIDS = '${gtid}' ${channel}`,
];

export const STRICTLY = "SET GLOBAL replica_exec_mode = STRICT";
