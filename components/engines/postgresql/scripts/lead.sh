#!/usr/bin/env bash
# Patroni's callback, with the arguments ACTION ROLE SCOPE. Patroni starts this script when the server has started or its role has changed,
# and ends it when the role changes again. On the primary, it keeps this pod's address behind the write Service, and moves leadership to
# another member when the disk is full.
#
# The write Service does not select pods by Patroni's label role=primary, for two reasons. After the loss of a node two pods have the label
# until Kubernetes notices (40 s and more), and half of the new connections fail. And during every handover no pod has the label for a
# second. Then connections are refused, or get no answer until they time out (measured: 3 s). An address that is replaced in a single write
# has neither problem.
set -uo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/members.sh"
source "${BASH_SOURCE%/*}/removal.sh"
source "${BASH_SOURCE%/*}/patroni.sh"
source "${BASH_SOURCE%/*}/cluster.sh"
source "${BASH_SOURCE%/*}/stop-together.sh"
source "${BASH_SOURCE%/*}/pooler.sh"
source "${BASH_SOURCE%/*}/passwords.sh"
source "${BASH_SOURCE%/*}/preference.sh"
source "${BASH_SOURCE%/*}/reload.sh"
readonly DISK=/quorum/data PGDATA=/quorum/data/pgdata
source "${BASH_SOURCE%/*}/disk.sh"
source "${BASH_SOURCE%/*}/history.sh"
source "${BASH_SOURCE%/*}/follow.sh"

# Seconds between two checks of the address, which a person may have changed.
readonly INTERVAL=10
# Time until kube-proxy uses a new address: it writes its rules at most once a second (--iptables-min-sync-period).
readonly ROUTING_SECONDS=1

# Seconds between two checks on a replica. A planned handover waits until all members have read which one is preferred.
readonly FOLLOWERS_INTERVAL=4
while [[ $2 != primary ]]; do
  if record_read; then
    look_at_disk
    take_changes
    look_at_history
  fi
  sleep "$FOLLOWERS_INTERVAL"
done

# Sets births to those of this primary's timelines, by which other members recognise another history with the same number (history.sh).
# Patroni starts this script before the promotion is complete, and the new timeline exists only after that.
births=''
note_own_birth() {
  local recovers
  [[ -z $births ]] || return 0
  recovers=$(sql_here 2>/dev/null <<<'SELECT pg_is_in_recovery()') || return 0
  [[ $recovers == f ]] || return 0
  note_birth "$(newest_timeline)"
  births=$(<"$BIRTHS")
}

# The record is read before the lock. So if another member leads by now, its own write comes later, or has made this one fail.
keep_address() {
  local lock changes
  record_read && lock=$(patronis leader) || return 1
  [[ $lock == *"\"leader\":\"$HOSTNAME\""* ]] || exit 0
  if is_closing; then
    stop_server
    exit 0
  fi
  note_own_birth
  [[ $record_address != "$QUORUM_POD_IP" || $(annotation timelines) != "${births:-$(annotation timelines)}" ||
    -n $(annotation elected)$(annotation positions) || $(annotation copying) == "$QUORUM_MEMBER" ]] || return 0
  changes=("address=$QUORUM_POD_IP" elected= positions=)
  if [[ -n $births ]]; then changes+=("timelines=$births"); fi
  if [[ $(annotation copying) == "$QUORUM_MEMBER" ]]; then changes+=(copying=); fi
  record_write "${changes[@]}" 2>/dev/null && log "writes go to $QUORUM_POD_IP"
}

# Resumes a pooler that two checks in a row have found paused. The pause of a handover is shorter than the time between them.
left_paused=''
end_forgotten_pause() {
  local port paused=''
  for port in "$POOLED_WRITES" "$POOLED_READS"; do
    if ! is_pooler_paused "$port"; then continue; fi
    if [[ $left_paused == *"$port"* ]]; then
      log "the pooler was left paused, and is resumed"
      resume_pooler "$port"
    else
      paused+=" $port"
    fi
  done
  left_paused=$paused
}

# Writes would fail soon, and there is still room for a clean stop. If no follower's disk has room, this member leads until writes fail.
hand_over_when_full() {
  local full member kept
  look_at_disk || return
  [[ -n $disk_full ]] || return 0
  full=$(annotation full)
  for member in $(taking_part | cut -d ' ' -f 1); do
    if [[ $member == "$QUORUM_MEMBER" ]] || list_has "$full" "$member"; then continue; fi
    log "the disk of $QUORUM_MEMBER is full: it hands over to $member"
    pause_pooler "$POOLED_WRITES"
    switch_over "$QUORUM_MEMBER" "$member"
    # The script ends here when another member has the lock. If the API server does not answer, this member leads until the next check.
    keep_address
    kept=$?
    resume_pooler "$POOLED_WRITES"
    ((kept == 0)) || return
  done
}

# A replica cannot stream through a slot that has lost its WAL, not even after a new copy. Patroni recreates a missing slot, but drops a lost
# one only from 4.1.4 on (https://github.com/patroni/patroni/pull/3659). It names each slot after a pod.
drop_lost_slots() {
  SQL_SECONDS=5 sql_here --set="members=${record_members//-/_}" >/dev/null 2>&1 <<'SQL'
SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
WHERE wal_status = 'lost' AND NOT active AND slot_name IN (SELECT string_to_table(:'members', ',') || '_0')
SQL
}

until keep_address; do sleep 0.5; done
sleep "$ROUTING_SECONDS"
resume_pooler "$POOLED_WRITES"
while true; do
  if keep_address; then
    take_changes
    give_passwords
    end_forgotten_pause
    hand_over_when_full
    drop_lost_slots
    if [[ -n $births ]]; then sleep "$INTERVAL"; else sleep 1; fi
  else
    sleep 0.5
  fi
done
