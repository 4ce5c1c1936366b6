#!/usr/bin/env bash
# Patroni's `pre_promote`: runs when this member has taken the leader's lock. If it fails, Patroni releases the lock, and this member does
# not try again for 20 s. It asks for votes, because Patroni's own vote can lose acknowledged writes [measured: Patroni 4.1.0]:
# - Patroni does not ask a replica that it has dropped from its note, also if only that replica has confirmed the last writes.
# - Patroni counts a replica that has just started, although that replica has more WAL than it has replayed so far.
set -uo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/members.sh"
source "${BASH_SOURCE%/*}/patroni.sh"
source "${BASH_SOURCE%/*}/cluster.sh"
source "${BASH_SOURCE%/*}/sql-at.sh"
readonly PGDATA=/quorum/data/pgdata
source "${BASH_SOURCE%/*}/history.sh"

# After a switchover the former leader votes as soon as it has started as a replica.
readonly VOTE_SECONDS=15

# Succeeds when a member has reached the end of its own WAL. A server asks for a stream only at that end. During a rotation it may refuse
# the password. Then its position must stay the same for a second.
knows_its_end() { # MEMBER
  local answer later
  if answer=$(SQL_SECONDS=5 sql_at "$1" postgres <<<"SELECT pg_last_wal_receive_lsn() IS NOT NULL OR EXISTS (
    SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')"); then
    [[ $answer == t ]]
  else
    answer=$(ask "$1" patroni | json replayed) && sleep 1 && later=$(ask "$1" patroni | json replayed) && [[ $later == "$answer" ]]
  fi
}
vote_of() { # MEMBER: prints its answer to GET /patroni as one line
  local said
  [[ $1 == "$QUORUM_MEMBER" ]] || knows_its_end "$1" 2>/dev/null || return 0
  said=$(ask "$1" patroni 2>/dev/null)
  if [[ $said == '{'* ]]; then echo "$said"; fi
}

# Without a record no member is known. The job that restores it needs a leader.
is_record_deleted() { ! fetch_record && [[ $record_json == *'"code":404'* ]]; }
may_promote() {
  local needed former timeline member said votes=''
  { record_read || is_record_deleted; } && find_patronis sync || return 1
  [[ -n $REPLY ]] || return 0
  needed=$(json needs_votes "$record_members" "$QUORUM_MEMBER" <<<"$REPLY") || return 1
  [[ -n $needed ]] || return 0
  former=$(json last_leader <<<"$REPLY") || return 1
  timeline=$(newest_timeline)
  # All are asked at the same time, so that a lost member delays nothing.
  while read -r said; do
    votes+=${votes:+,}$said
    if json has_votes "$record_members" "$QUORUM_MEMBER" "$needed" "$former" "$timeline" "$(annotation timelines)" <<<"[$votes]"; then
      return
    fi
  done < <(
    for member in $(list_add "$record_members" "$QUORUM_MEMBER" | tr , ' '); do vote_of "$member" & done
    wait
  )
  return 1
}

password_file "$PASSWORDS" quorum admin-password
until may_promote; do
  if ((SECONDS >= VOTE_SECONDS)); then
    log "$QUORUM_MEMBER is not promoted: members that are away or ahead of it may have acknowledged writes that it lacks"
    exit 1
  fi
  sleep 0.5
done
