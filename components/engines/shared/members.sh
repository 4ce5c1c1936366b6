# The state of members in the cluster record: one function for each change of a state. Each prints NAME=VALUE for `record_change`, based on
# the record as it was read last, and prints nothing when there is nothing to change. Sourced after record.sh.
# The procedure (procedure.sh) decides which changes happen. MySQL's agents add their own member by themselves.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh

# Names the member that forms the cluster, before anything is written to a disk. If the job dies after that, the next job goes on with this
# member, and no other one can be the first.
claimed() { [[ -n $record_cluster_id || -n $record_forming ]] || echo "forming=$1"; } # MEMBER

# The cluster is formed. MEMBERS hold its data: at first the member that formed it; after a take-over all members whose data was kept.
formed() { # ID MEMBERS [NAME=VALUE...]
  [[ -n $record_cluster_id && -z $record_forming ]] ||
    printf '%s\n' "cluster-id=$1" "forming=" "found=" "members=$2" "${@:3}"
}

# From now on only planned members are admitted. The member that forms the cluster is admitted, too, because it may have the only data. A
# member of the previous plan that has not joined yet may be starting now. So it must leave like a member, if the cluster is formed.
planned() { # MEMBERS
  local member leaving=$record_leaving
  [[ $record_planned != "$1" ]] || return 0
  for member in ${record_planned//,/ }; do
    list_has "$1,$record_members,$record_forming,$record_retired" "$member" || leaving=$(list_add "$leaving" "$member")
  done
  printf '%s\n' "planned=$1" "leaving=${record_cluster_id:+$leaving}"
}

# The member has joined: its data is part of the cluster.
entered() { # MEMBER
  list_has "$record_members" "$1" || echo "members=$(list_add "$record_members" "$1")"
  has_returned "$1"
  has_other_data_no_more "$1"
}

# The member leaves: from its next start on it stays closed, whatever is on its disk.
leaves() { printf '%s\n' "leaving=$(list_add "$record_leaving" "$1")" "members=$(list_drop "$record_members" "$1")"; } # MEMBER
# The member has left for good.
retired() { # MEMBER
  printf '%s\n' "retired=$(list_add "$record_retired" "$1")" "leaving=$(list_drop "$record_leaving" "$1")"
  has_returned "$1"
}

# A member that was to leave is planned again and still takes part: it stays. The job that was to retire it did not finish.
stays() { printf '%s\n' "leaving=$(list_drop "$record_leaving" "$1")" "members=$(list_add "$record_members" "$1")"; } # MEMBER
# A retired member is planned again: it comes back with an empty disk (admission.sh). The record's version is the number of this return.
comes_back() { # MEMBER
  printf '%s\n' "leaving=$(list_drop "$record_leaving" "$1")" "retired=$(list_drop "$record_retired" "$1")" \
    "returning=$(list_add "$(without_entry "$record_returning" "$1")" "$1=$record_version")"
  has_other_data_no_more "$1"
}

# Removes the member's report of another cluster's data. If it stayed, a job would refuse the member whenever its database is not up yet.
has_other_data_no_more() { # MEMBER
  local found others
  find_annotation found found
  [[ -n $found ]] || return 0
  others=$(without_entry "$found" "$1")
  [[ $others == "$found" ]] || echo "found=$others"
}

has_returned() { # MEMBER
  local others
  [[ -n $record_returning ]] || return 0
  others=$(without_entry "$record_returning" "$1")
  [[ $others == "$record_returning" ]] || echo "returning=$others"
}

# Lists of entries MEMBER=VALUE.
entry_of() { # LIST MEMBER: prints its value
  local entry
  for entry in ${1//,/ }; do [[ ${entry%%=*} != "$2" ]] || echo "${entry#*=}"; done
}
without_entry() { # LIST MEMBER
  local entry others=''
  for entry in ${1//,/ }; do [[ ${entry%%=*} == "$2" ]] || others+="${others:+,}$entry"; done
  echo "$others"
}

# Prints the cluster whose data is on the member's disk, as the member has reported it (member.sh).
found_on() { entry_of "$(annotation found)" "$1"; } # MEMBER
