#!/usr/bin/env bash
# The members' state, as Patroni reports it: role, state, timeline and lag. Then the members that do not answer, and those whose disk is
# full or fills up because WAL is not archived.
set -euo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/patroni.sh"
source "${BASH_SOURCE%/*}/advice.sh"

patronictl --config-file /quorum/configuration/patroni.yml list
record_read || { log "the cluster record cannot be read"; exit 1; }
passwords=$(mktemp)
password_file "$passwords" quorum admin-password
# A server keeps its WAL until archive_command has succeeded with it, however much that is.
failing_archive() { # MEMBER
  sql "host=$(address_of "$1") dbname=postgres user=quorum passfile=$passwords $(verified)" 2>/dev/null <<'SQL'
SELECT 'archive_command fails, the last time at ' || to_char(last_failed_time AT TIME ZONE 'UTC', 'HH24:MI:SS') || ' UTC.' ||
  ' Its disk keeps ' || (SELECT pg_size_pretty(sum(size)) FROM pg_ls_waldir()) || ' of WAL, and fills up until the command succeeds.'
FROM pg_stat_archiver WHERE last_failed_time > coalesce(last_archived_time, '-infinity')
  AND (current_setting('archive_mode') = 'always' OR current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery())
SQL
}
for member in ${record_members//,/ }; do
  # A member in Patroni's list may be down: Kubernetes keeps the last report of each.
  if rest GET "$(address_of "$member")" liveness &>/dev/null; then
    said=$(failing_archive "$member") || said='its server answers no SQL, so the state of archive_command is unknown.'
    [[ -z $said ]] || echo "$member: $said"
  else
    echo "$member: does not answer. The list has what it said last. $(look_at "$member")"
  fi
done
rm -f "$passwords"
full=$(annotation full)
for member in ${full//,/ }; do echo "$member: its disk is full. It leads only when no other has room."; done
copied=$(annotation copying)
[[ -z $copied ]] || echo "$copied: could not follow the leader, and is copied again from it."
tell_edited_passwords
