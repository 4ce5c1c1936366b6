# Admission: decides by the cluster record whether this member may take part with the data on its disk. No other script in a pod decides
# that. A member that may not is *closed*: its database does not start. Together with procedure.sh this keeps two promises: a cluster is
# formed once, and the data of a retired member never comes back. Sourced after record.sh, member.sh and members.sh.
#
# MySQL's agents have the rule `closed` in mysql/pod/agent/decide/member.ts. The other engines call `await_admission` before the database
# starts. For that, their script defines two files on the disk, RETURNED and UNFINISHED, and these functions:
#   has_data            succeeds when the disk has data of a database
#   data_identity       prints the cluster to which that data belongs
#   empty_disk          removes the data
#   resume_forming      optional: cleans up after an interrupted forming; fails while it cannot do that yet
#   comes_in            optional: succeeds when a member with an empty disk may join the cluster now
# With STARTS_UNFORMED=true the database also starts while no cluster is formed. It then waits by itself until it is formed or admitted, and
# checks its own data.
# shellcheck shell=bash disable=SC2034,SC2154 # record_* variables come from record.sh; the script reads forms

resume_forming() { :; }
comes_in() { :; }

# Succeeds when this member must not take part, whatever is on its disk, and sets REPLY to the reason. Uses the record as it was read last.
closed() {
  REPLY=''
  if list_has "$record_leaving,$record_retired" "$QUORUM_MEMBER"; then
    REPLY='was retired: its data is out of date, and it stays closed'
  elif [[ -n $record_planned ]] && ! list_has "$record_planned,$record_members,$record_forming" "$QUORUM_MEMBER"; then
    REPLY='is not in the plan of the newest update: it stays closed'
  fi
  [[ -n $REPLY ]]
}

# Succeeds when this member was retired and comes back, and its disk must be emptied. The membership job gives each such return a number,
# and the disk is emptied once for each number. Sets REPLY to the number.
must_come_back_empty() {
  [[ -n $record_returning ]] || return 1
  REPLY=$(entry_of "$record_returning" "$QUORUM_MEMBER")
  [[ -n $REPLY && $(cat "$RETURNED" 2>/dev/null) != "$REPLY" ]]
}
come_back_empty() { # NUMBER
  log "$QUORUM_MEMBER was retired and comes back: its old data is removed"
  empty_disk
  printf '%s' "$1" >"$RETURNED"
}

# Succeeds when the database may start. Uses the record as it was read last.
admit() {
  local found
  forms=false
  if closed; then
    wait_because "$REPLY"
  elif must_come_back_empty; then
    come_back_empty "$REPLY"
  elif [[ ${STARTS_UNFORMED:-} == true ]]; then
    return 0
  elif [[ -n $record_cluster_id && -z $record_forming ]]; then
    [[ ! -e $UNFINISHED ]] || rm -f "$UNFINISHED"
    if ! has_data; then comes_in; return; fi
    found=$(data_identity)
    [[ $found != "$record_cluster_id" ]] || return 0
    report_found
    wait_because "holds data of cluster $found, and this cluster is $record_cluster_id: it stays closed. Its disk is left as it is."
  elif [[ $record_forming == "$QUORUM_MEMBER" ]] && { ! has_data || [[ -e $UNFINISHED ]]; }; then
    touch "$UNFINISHED"
    resume_forming || { wait_because "cannot go on with forming the cluster yet"; return 1; }
    forms=true
    return 0
  elif has_data; then
    report_found
    wait_because "holds data of cluster $(data_identity), of an earlier stack, and waits to be taken over"
  else
    if [[ -n $(annotation adopting) ]]; then report ''; fi
    wait_because "waits for the cluster to be formed"
  fi
  return 1
}

# Returns when the database may start. Sets `forms` to true when this member must form the cluster.
await_admission() {
  until record_read && admit; do
    [[ -n $record_json ]] || wait_because "cannot read the cluster record"
  done
  end_turn
}

# Gives back the turn to stop (turns.sh) that this member took before it restarted. The next member may stop as soon as this one takes part.
# If the turn cannot be given back, this member starts all the same, and the next one stops after its longest wait.
end_turn() {
  local attempt
  for attempt in 1 2 3 4 5; do
    if [[ $record_turn != "$QUORUM_MEMBER" ]] || record_write turn= 2>/dev/null; then return 0; fi
    pause 0.5
    record_read || true
  done
  log "$QUORUM_MEMBER could not give back its turn to stop in $attempt attempts"
}
