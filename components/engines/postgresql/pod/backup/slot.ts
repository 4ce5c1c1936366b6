// The replication slot by which members keep their WAL until the archive has it. The agents keep it on every member, so it survives a
// failover. max_slot_wal_keep_size bounds it, so a store that is away fills no disk.

export const ARCHIVE_SLOT = "quorum_archive";
