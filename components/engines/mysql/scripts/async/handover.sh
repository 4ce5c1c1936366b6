# The steps before a server stops, for asynchronous replication. Sourced by before-stop.sh.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh
# shellcheck disable=SC2034 # replication.sh uses it
readonly MAX_LAG=${QUORUM_MAX_LAG:?}
source "${BASH_SOURCE%/*}/replication.sh"

# Prints the members that take part (turns.sh).
taking_part() {
  local member answer
  for member in ${record_members//,/ }; do
    answer=$(in_and_caught_up | sql_at "$(address_of "$member")" 2>/dev/null) || continue
    [[ $answer != in ]] || echo "$member"
  done
}

# Does nothing: the record names the leader, even while that member is away.
hand_over() { :; }

primary_now() { transactions_at "$record_primary" >/dev/null && echo "$record_primary"; }
# Removes the replicas' settings for replication, so that the mark of a closed database stays their last transaction.
end_replication() { # PRIMARY MEMBER...
  local member
  for member in "${@:2}"; do
    [[ $member == "$1" ]] || sql_at "$(address_of "$member")" <<<'STOP REPLICA; RESET REPLICA ALL'
  done
}
