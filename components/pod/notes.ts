// The note by which Quorum knows the accounts of `users` in a database (jobs/users.ts). Backups have these notes, so the text never changes.

/** Begins the note of such an account. */
export const MANAGED = "Managed by Quorum:";
