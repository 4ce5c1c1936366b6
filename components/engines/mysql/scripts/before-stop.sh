#!/usr/bin/env bash
# The preStop hook of the database container. When only this member stops, it waits until all others take part (turns.sh), and the primary
# of a group hands over (handover.sh). When the whole database is being removed, the hook closes it for writes, and waits until all members
# have every acknowledged transaction. The hook has a time limit. If it fails, the pod stops all the same.
set -uo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/removal.sh"
source "${BASH_SOURCE%/*}/turns.sh"
source "${BASH_SOURCE%/*}/sql.sh"
source "${BASH_SOURCE%/*}/closing.sh"
source "${BASH_SOURCE%/*}/handover.sh"

# Time limit for closing the database or handing over, in seconds. The server needs the rest of the grace period (mysql.ts) to stop.
readonly CLOSING_SECONDS=${QUORUM_CLOSING_SECONDS:-60}
# Time limit of one SQL statement, in seconds, for a server that has stopped answering. The whole hook may take that much longer.
SQL_SECONDS=15
if (($# == 0)); then
  next='hand over'
  await_turn || next=close
  exec timeout "$((CLOSING_SECONDS + SQL_SECONDS))" bash "${BASH_SOURCE[0]}" "$next"
fi

# Selects a KILL statement for each connection of an application. It is used when open transactions keep the primary from being closed.
# Those transactions were never acknowledged.
readonly CLIENTS="SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist
  WHERE user NOT IN ('root', 'quorum', 'replication', 'clone', 'system user', 'event_scheduler') AND user NOT LIKE 'mysql.%'"

close_primary() { # MEMBER
  local host
  host=$(address_of "$1")
  if ! sql_at "$host" <<<'SET lock_wait_timeout=5; SET GLOBAL super_read_only=ON'; then
    log "clients have transactions open on $1: they are disconnected"
    sql_at "$host" <<<"$CLIENTS" | sql_at "$host" --force 2>/dev/null
    return 1
  fi
  mark_closed "$closed_at" sql_at "$host"
}

# Closes the primary for writes, and ends replication when every member that answers has all transactions. Each member that is being removed
# does this, perhaps at the same time as others, so every step may run twice. Sets primary.
close_members() {
  local member last closed=() open=()
  primary=$(primary_now) && close_primary "$primary"
  for member in ${record_members//,/ }; do
    last=$(last_mark sql_at "$(address_of "$member")") || continue
    if is_closed "$last"; then closed+=("$member"); else open+=("$member"); fi
  done
  ((${#closed[@]} > 0 && ${#open[@]} == 0)) && end_replication "$primary" "${closed[@]}"
}

# Time without a primary after which the hook gives up, in seconds. Without a primary no more transactions can arrive, but the hook of
# another member may still be working.
readonly NO_PRIMARY_SECONDS=10
close_for_good() {
  local end=$((SECONDS + CLOSING_SECONDS)) seen=$SECONDS last primary
  last=$(last_mark sql_local) || last=0
  # An agent that has just read the record may still open its server: let two of its rounds pass.
  is_closed "$last" || sleep $((2 * QUORUM_AGENT_INTERVAL + 1))
  until close_members; do
    [[ -z $primary ]] || seen=$SECONDS
    if ((SECONDS >= end || SECONDS >= seen + NO_PRIMARY_SECONDS)); then
      log "not every member has all transactions, and $QUORUM_MEMBER cannot wait any longer: it stops"
      return
    fi
    sleep 0.5
  done
  log "the database is closed, and every member that answers has all transactions"
}

if [[ $1 == close ]] && record_read && { is_closing || is_being_removed; } && close_database; then
  close_for_good
else
  hand_over
fi
exit 0
