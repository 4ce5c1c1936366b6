# The membership job's verbs (shared/procedure.sh) for asynchronous replication. The record names the leader, and all other members
# replicate from it. Sourced by membership.sh.
# shellcheck shell=bash disable=SC2154,SC2034 # record_* variables come from record.sh; others are for membership.sh

open_for_writes() { # MEMBER
  await "$1 does not answer" mark_open "$1"
  value_at "$1" 'STOP REPLICA; RESET REPLICA ALL; SET GLOBAL super_read_only=OFF; SET GLOBAL read_only=OFF'
}
# Makes the member the primary.
bootstrap() { # MEMBER
  await "$1 has not applied what it received" drained "$1"
  open_for_writes "$1"
}

# A closed database may open although some members lack the opening mark (membership.sh, `reopen`): they get it from the primary.
opens_without_some() { :; }

# Starts replication on a member that may have restarted. Its agent does not, while the primary is away or leadership moves. The statement
# fails on a server that has no source.
resume() { value_at "$1" "START REPLICA ${2:-} FOR CHANNEL ''" 2>/dev/null || true; } # MEMBER [THREAD]

# Succeeds when the member has applied everything that it received. It loses the rest when it becomes a primary.
drained() { # MEMBER
  local received
  resume "$1" SQL_THREAD
  received=$(transactions_at "$1") && [[ $(value_at "$1" "SELECT GTID_SUBSET('$received', @@global.gtid_executed)") == 1 ]]
}

# Succeeds when one member is open for writes, and all others with data replicate from it. Sets leader, identity and holders.
runs() {
  local member host answer read_only id source
  local -a sources=()
  leader='' holders=''
  for member in $(words "$MEMBERS"); do
    answer=$(sql_at "$(address_of "$member")" 2>/dev/null <<<"SELECT @@global.super_read_only, ($CLUSTER_OF_DATA), COALESCE(
      (SELECT NULLIF(host, '') FROM performance_schema.replication_connection_configuration WHERE channel_name=''), '-')") || return
    IFS=$'\t' read -r read_only id source <<<"$answer"
    [[ $id != - ]] || continue
    holders=$(list_add "$holders" "$member")
    if [[ $read_only == 1 ]]; then sources+=("$source"); continue; fi
    [[ -z $leader ]] || return
    leader=$member identity=$id
  done
  [[ -n $leader ]] || return
  host=$(address_of "$leader")
  for source in "${sources[@]+"${sources[@]}"}"; do [[ $source == "$host" ]] || return; done
}

# A member is added to the record when it has caught up. A lost primary still counts as a member: verb_lead handles that.
verb_has_joined() { has_entered "$1"; }
verb_holds_data() { has_entered "$1" && read_cluster "$1" && [[ $REPLY == "$record_cluster_id" ]]; }
# All members that stay must have the data before another one is told to leave, because the leaving one may have the only copy.
verb_move_away() { await_stayers; }

# Succeeds when the member replicates, and is less than 5 seconds behind.
caught_up() { # MEMBER
  [[ $(value_at "$1" "SELECT (SELECT COUNT(*) FROM performance_schema.replication_connection_status WHERE service_state='ON')
    AND ($SECONDS_BEHIND) < 5" 2>/dev/null) == 1 ]]
}
verb_takes_part() { caught_up "$1"; }

freeze() { echo "switchover=$PRIMARY"; }
moved() { echo "switchover="; led_by "$PRIMARY"; }
unfreeze() { echo "switchover="; }

verb_lead() {
  read_record
  local old=$record_primary target blocking
  [[ $old == "$PRIMARY" && -z $record_switchover ]] && { log "$PRIMARY leads"; return; }
  step "move leadership from $old to $PRIMARY"
  await "$PRIMARY does not answer" reachable "$PRIMARY"
  if ! wait_until "$RESTART_SECONDS" "$old does not answer" read_cluster "$old" || [[ $REPLY == - ]]; then
    failover "$old"
    return
  fi
  if [[ -z $record_switchover ]]; then
    await "$PRIMARY has not caught up" caught_up "$PRIMARY"
    await_room "$PRIMARY"
    refuse_if_fed "$old"
    record_change freeze
    # An agent that has just read the record may still act on it: let two of its rounds pass.
    sleep $((2 * QUORUM_AGENT_INTERVAL + 1))
  fi
  resume "$PRIMARY"
  # From here to the end writes are refused. This statement waits for open transactions, and new ones wait for this statement.
  if ! value_at "$old" 'SET lock_wait_timeout=10; SET GLOBAL super_read_only=ON'; then
    record_change unfreeze
    blocking=$(open_transactions) || blocking=''
    blocking=${blocking:+: ${blocking//$'\n'/, }}
    refuse "leadership stays with $old, which cannot be closed for writes while clients have transactions open$blocking." \
      "End them (KILL on $old), and run pulumi up again."
  fi
  if ! target=$(value_at "$old" 'SELECT @@global.gtid_executed') || ! applies "$PRIMARY" "$target"; then
    # The agent of the old primary opens that server again.
    record_change unfreeze
    refuse "$PRIMARY did not receive every transaction of $old within 30 s; $old goes on leading"
  fi
  open_for_writes "$PRIMARY"
  record_change moved
  # Clients that stay connected to the old primary would get read-only errors for ever, so their connections are closed.
  disconnect "$old" "user='$QUORUM_DATABASE'"
  log "$PRIMARY leads, with every transaction of $old"
}
applies() { [[ $(value_at "$1" "SELECT WAIT_FOR_EXECUTED_GTID_SET('$2', 30)") == 0 ]]; } # MEMBER TRANSACTIONS
disconnect() { # MEMBER CONDITION
  value_at "$1" "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist WHERE $2" |
    sql_at "$(address_of "$1")" --force 2>/dev/null || true
}

# Makes PRIMARY the primary when the old one is gone or empty. Transactions that no replica received are lost, so this must be allowed.
failover() { # OLD-PRIMARY
  local member
  is_allowed "${GIVEN_UP:-}" "$1" ||
    refuse "$1 leads and does not answer (or lost its data): what only it had would be lost. To give that up: $(allow failover "$1")"
  # After an interrupted removal, others may have only the opening mark more.
  await "$PRIMARY does not answer" mark_open "$PRIMARY"
  for member in $(words "$record_members"); do
    if [[ $member == "$1" || $member == "$PRIMARY" ]] || is_given_up "$member"; then continue; fi
    if reachable "$member" && ! is_ahead "$PRIMARY" "$member"; then
      refuse "$member has transactions that $PRIMARY lacks: name it as quorum:primary." \
        "To give those up too: $(allow failover "$GIVEN_UP" "$member")"
    fi
  done
  # When the old primary comes back, it is seeded from the new one.
  await "$PRIMARY does not have the data" verb_holds_data "$PRIMARY"
  bootstrap "$PRIMARY"
  record_change failed_over "$1"
  log "$PRIMARY leads; $1 comes back only as an empty member that is seeded again"
}

# Prints the changes of the record after a failover. The old primary may have transactions that no other member has. So it is no longer a
# member, and if it comes back, its agent seeds it again.
failed_over() { # OLD-PRIMARY
  moved
  if list_has "$MEMBERS" "$1"; then echo "members=$(list_drop "$record_members" "$1")"; else leaves "$1"; fi
}

# When a member's machine is lost, the primary would keep its connection for a quarter of an hour, and list the member. So all replicas are
# disconnected. Those that run connect again within seconds.
verb_shut_out() {
  reachable "$1" || disconnect "$record_primary" "command LIKE 'Binlog Dump%'"
  restart_pod "$1"
}
# Succeeds when the primary does not list the member as a replica. A member that does not answer the job may still replicate.
verb_is_out() {
  local replicas
  record_read && replicas=$(value_at "$record_primary" 'SHOW REPLICAS' 2>/dev/null) && [[ $replicas != *$'\t'"$1."* ]]
}
