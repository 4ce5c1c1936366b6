#!/usr/bin/env bash
# Patroni's `pre_promote`: runs when this member has taken the leader's lock. If it fails, Patroni releases the lock, and this member does
# not try again for 20 s. See needs_votes in patroni.py.
set -uo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/members.sh"
source "${BASH_SOURCE%/*}/patroni.sh"
source "${BASH_SOURCE%/*}/cluster.sh"

# After a switchover the former leader votes as soon as it has started as a replica.
readonly VOTE_SECONDS=15
# shellcheck disable=SC2034 # cluster.sh asks them, and those of the record
MEMBERS=''

# Without a record no member is known. The job that restores it needs a leader.
is_record_deleted() { ! fetch_record && [[ $record_json == *'"code":404'* ]]; }
may_promote() {
  local needed
  { record_read || is_record_deleted; } && find_patronis sync || return 1
  [[ -n $REPLY ]] || return 0
  needed=$(json needs_votes "$record_members" "$QUORUM_MEMBER" <<<"$REPLY") || return 1
  [[ -z $needed ]] || answers_now | json has_votes "$record_members" "$QUORUM_MEMBER" "$needed"
}

until may_promote; do
  if ((SECONDS >= VOTE_SECONDS)); then
    log "$QUORUM_MEMBER is not promoted: members that are away or ahead of it may have acknowledged writes that it lacks"
    exit 1
  fi
  sleep 0.5
done
