# The state of the database cluster, from the answers of Patroni on each member. Sourced after record.sh and patroni.sh.
# The script that sources this file may set MEMBERS (comma separated; default: the planned ones). These members are asked, and also those of the record.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh

ask() { rest GET "$(address_of "$1")" "$2"; } # MEMBER PATH
answers() { ask "$1" liveness >/dev/null 2>&1; } # MEMBER
identity_of() { ask "$1" patroni 2>/dev/null | json identity; } # MEMBER

# Prints MEMBER ROLE STATE LAG PRIORITY of each member that answers. Fails when none answers.
#
# Each member is asked about itself. GET /cluster on one member would return all of this, but must not be used: it makes that member's
# Patroni read the lock again. If this happens after Patroni decided to take the lock and before it writes, the write replaces a lock that
# another member has just taken (dcs/kubernetes.py, attempt_to_acquire_leader). [Seen with Patroni 4.1.5: two members were promoted, to one timeline.]
members_now() { answers_now | json members; }
# Prints the answers to GET /patroni as a JSON list.
answers_now() {
  local member all='' preferred said states='' planned=${MEMBERS:-$record_planned}
  preferred=$(annotation preferred)
  # A member that leaves may be lost. It is asked first, so that the wait for it does not count as the lag of others.
  for member in ${record_members//,/ } ${record_leaving//,/ }; do list_has "$planned" "$member" || all=$(list_add "$all" "$member"); done
  for member in ${planned//,/ }; do all=$(list_add "$all" "$member"); done
  # The preferred member is asked last. The leader keeps writing, so a member that is asked before the leader always seems to lag.
  if list_has "$all" "$preferred"; then all=$(list_drop "$all" "$preferred"),$preferred; fi
  for member in ${all//,/ }; do
    said=$(ask "$member" patroni 2>/dev/null) || true
    if [[ $said == '{'* ]]; then states+="${states:+,}$said"; fi
  done
  echo "[$states]"
}
leader() { members_now | awk '$2 == "leader" && $3 == "running" { print $1 }'; }
has_leader() { [[ -n $(leader) ]]; }
leads() { [[ $(leader) == "$1" ]]; } # MEMBER

# Prints MEMBER LAG of the leader and of each member that follows it.
taking_part() { members_now | awk '$2 == "leader" && $3 == "running" || $3 == "streaming" { print $1, $4 }'; }
# Prints the leader and the members that lack at most MAX_LAG bytes of its WAL, comma separated.
up_to_date() { taking_part | awk -v most="$MAX_LAG" '$2 ~ /^[0-9]+$/ && $2 + 0 <= most + 0 { printf "%s%s", (n++ ? "," : ""), $1 }'; }
streams() { [[ -n $(taking_part | awk -v name="$1" '$1 == name { print "yes" }') ]]; } # MEMBER

# Succeeds when only this member has the priority of the preferred leader (preference.sh).
is_preferred() { [[ $(members_now | awk '$5 > 1 { print $1 }') == "$1" ]]; } # MEMBER

# Moves leadership. Without TO the preferred member becomes the leader, and no write succeeds for 0.6 s. With TO, writes stop for longer.
# The other members pause for 2 s (patroni/ha.py, process_unhealthy_cluster). With quorum commit, the new leader acknowledges nothing until
# they follow it.
# For a few seconds after a member has joined, it is not part of the quorum, and Patroni refuses it as TO. Callers ask again then.
switch_over() { # FROM [TO]
  local body="{\"leader\":\"$1-0\"${2:+,\"candidate\":\"$2-0\"}}" answer
  answer=$(REST_SECONDS=60 rest POST "$(address_of "$1")" switchover "$body" 2>/dev/null) || true
  log "Patroni: $answer"
}
