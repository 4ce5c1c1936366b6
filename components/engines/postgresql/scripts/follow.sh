# Repairs by a replica: it copies all data again if it cannot follow the leader, and it helps Patroni to replace a lost leader. Sourced by
# lead.sh, after history.sh and cluster.sh.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh

# How long a replica may be without a stream although the leader accepts its connection. After that it never gets one: the leader no longer
# has the WAL that it needs, or its own WAL cannot be read further. [Seen: "invalid record length", repeated for ever.]
readonly STUCK_SECONDS=60
# Seconds between two checks of the stream, because each starts several processes.
readonly LOOK_AT_STREAM_SECONDS=15

streams_since=$SECONDS looked_at_stream=''
look_at_history() {
  local timelines
  timelines=$(annotation timelines)
  if [[ $timelines != "$(cat "$BIRTHS" 2>/dev/null)" ]] && has_other_history; then
    copy_again 'has data of another history with the same timeline number'
    return
  fi
  [[ -z $looked_at_stream ]] || is_due "$looked_at_stream" "$LOOK_AT_STREAM_SECONDS" || return 0
  looked_at_stream=$SECONDS
  local view leader state
  view=$(members_now) || return 0
  leader=$(awk '$2 == "leader" && $3 == "running" { print $1 }' <<<"$view")
  state=$(awk -v me="$QUORUM_MEMBER" '$1 == me { print $3 }' <<<"$view")
  [[ -n $leader ]] || name_voters
  if [[ -n $leader && $state == streaming ]]; then
    # This replica streams the leader's history. So the leader's births also hold for timelines that are no longer in the replica's own WAL.
    if [[ -n $timelines ]]; then printf %s "$timelines" >"$BIRTHS"; fi
    if [[ $(annotation copying) == "$QUORUM_MEMBER" ]]; then record_write copying= || true; fi
  fi
  # A replica that still has WAL to replay does not ask for a stream.
  if [[ -z $leader || $state != running ]] || ((SECONDS < streams_since)) || ! waits_for_wal; then
    streams_since=$SECONDS
    return
  fi
  ((SECONDS >= streams_since + STUCK_SECONDS)) && takes_replicas "$leader" || return 0
  copy_again "has not followed $leader for $((SECONDS - streams_since)) s"
}

# See with_voters in patroni.py.
name_voters() {
  local change
  change=$(patronis sync | json with_voters "$record_members,$record_leaving" "$(answers_now)") && [[ -n $change ]] || return 0
  ask "$QUORUM_MEMBER" config | json is_strict && kube PATCH "$(configmap_url sync)" "$change" >/dev/null || return 0
  log "the last leader is lost, and all other members are there: the one with the newest data may lead"
}

# Succeeds when the server waits for WAL from the leader (https://www.postgresql.org/docs/18/monitoring-stats.html, wait events).
waits_for_wal() {
  local event
  event=$(sql_here 2>/dev/null <<<"SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'") || return
  [[ $event == Recovery@(RetrieveRetryInterval|WalStream) ]]
}
takes_replicas() { # LEADER: succeeds when it accepts a connection for replication
  local file=/tmp/follow.$$ answer
  password_file "$file" replication replication-password
  answer=$(sql "host=$(address_of "$1") user=replication replication=1 passfile=$file $(verified)" <<<IDENTIFY_SYSTEM 2>/dev/null)
  rm -f "$file"
  [[ -n $answer ]]
}

# Patroni removes the old data before it copies the leader's. So only one member does this at a time, and the others keep their data.
copy_again() { # WHY
  local other
  other=$(annotation copying)
  if [[ -n $other && $other != "$QUORUM_MEMBER" ]] && answers "$other"; then return; fi
  record_write "copying=$QUORUM_MEMBER" || return
  log "$QUORUM_MEMBER $1: it is copied again from the leader"
  rest POST "$(address_of "$QUORUM_MEMBER")" reinitialize '{"force":true,"from_leader":true}' >/dev/null
  streams_since=$SECONDS
}
