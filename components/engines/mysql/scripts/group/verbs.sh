# The membership job's verbs (shared/procedure.sh) for group replication. The group elects its leader, and lists its members. Sourced by
# membership.sh.
# shellcheck shell=bash disable=SC2154,SC2034 # record_* variables come from record.sh; others are for membership.sh
source "${BASH_SOURCE%/*}/group.sh"

readonly VIEW=performance_schema.replication_group_members

online() { [[ $(state_at "$1") == ONLINE ]]; }
takes_writes() { [[ $(value_at "$1" "SELECT @@global.super_read_only" 2>/dev/null) == 0 ]]; }

# Sets REPLY to the member's state. Fails when the member does not answer: it may be in the group.
knows_its_state() { REPLY=$(state_at "$1"); [[ -n $REPLY ]]; } # MEMBER
# Makes the member the primary of a new group, called $identity.
bootstrap() { # MEMBER
  await "$1 does not answer" knows_its_state "$1"
  if [[ $REPLY != ONLINE ]]; then
    sql_at "$(address_of "$1")" --force <<SQL
$(begin_group "$(address_of "$1")" "$identity")
SQL
  fi
  await "$1 does not take writes" takes_writes "$1"
}

# Prints the members of the group, comma separated, as a member of that group sees them.
in_group() { # MEMBER
  local hosts
  hosts=$(value_at "$1" "SELECT member_host FROM $VIEW WHERE EXISTS
    (SELECT 1 FROM $VIEW WHERE member_id=@@server_uuid AND member_state='ONLINE')" 2>/dev/null) && [[ -n $hosts ]] &&
    cut -d . -f 1 <<<"$hosts" | paste -s -d ,
}

# Succeeds when there is a primary of a majority. Sets leader, identity and holders by what that primary says.
runs() {
  local answer state role majority
  for leader in $(words "$MEMBERS"); do
    answer=$(sql_at "$(address_of "$leader")" 2>/dev/null <<<"$OWN_STATE") || continue
    IFS=$'\t' read -r state role majority _ <<<"$answer"
    [[ $state == ONLINE && $role == PRIMARY && $majority == 1 ]] || continue
    identity=$(value_at "$leader" "$CLUSTER_OF_DATA" 2>/dev/null) || continue
    [[ $identity != - ]] || continue
    holders=$(in_group "$leader") && return
  done
  return 1
}

# Succeeds when a closed database may open although some members lack the opening mark (membership.sh, `reopen`). A group that has stopped
# starts only on a member that has all transactions of the others, marks included.
opens_without_some() { [[ -n $holders ]]; }

# How long the job waits for a member that is online, or for an answer of every member, in seconds.
readonly LOST_SECONDS=${QUORUM_LOST_SECONDS:-60}
# After an outage of all members, the agents start the group again when every member answers that may have been in it. They would wait for
# ever for members that are lost for good. With quorum:allowChanges ["failover:MEMBER"] the others go on without those members, and the
# transactions that only they had are lost. They can come back only as empty members that are seeded again.
verb_gather() {
  local answering silent
  record_change preferred
  read_record
  wait_until "$LOST_SECONDS" "a member that is online, or an answer of every member" no_member_is_missed ||
    go_on_without_the_silent
  await "none of $answering brings the group back" a_member_is_online
}
# Succeeds when a member is online, or all members answer. Sets answering and silent.
no_member_is_missed() {
  local member state
  answering='' silent=''
  for member in $(words "$record_members,$record_leaving"); do
    state=$(state_at "$member") || state=''
    [[ $state != ONLINE ]] || return 0
    if [[ -n $state ]]; then answering=$(list_add "$answering" "$member"); else silent=$(list_add "$silent" "$member"); fi
  done
  [[ -z $silent ]]
}
a_member_is_online() {
  local member
  for member in $(words "$record_members,$record_leaving"); do
    if online "$member"; then return; fi
  done
  return 1
}
go_on_without_the_silent() {
  local member
  for member in $(words "$silent"); do
    ! denies_login "$member" ||
      refuse "$member runs, and does not take the passwords in Secret $QUORUM_CLUSTER-credentials: somebody has replaced the Secret." \
        "Its data is not lost. Restore the Secret from a backup, or from a pod that started before: show-passwords.sh (docs/day-2.md)."
  done
  [[ -n $answering ]] || refuse "no member answers"
  # shellcheck disable=SC2046 # one word a member
  is_allowed "${GIVEN_UP:-}" $(words "$silent") ||
    refuse "no member is online, and $silent does not answer: the others wait for it, because it may have transactions that they lack." \
      "When it is lost for good, allow going on without it: $(allow failover $(words "$silent"))"
  step "go on without $silent: what only it had is lost"
  for member in $(words "$silent"); do
    record_change given_up "$member"
    list_has "$MEMBERS" "$member" || delete_claim "$member"
    record_change retired "$member"
  done
}
# Prints the changes of the record for a lost member. That member may have claimed to start the group again, and now another one must be
# able to claim that.
given_up() { # MEMBER
  leaves "$1"
  [[ $record_bootstrap != "$1" ]] || echo "bootstrap="
}

verb_has_joined() { has_entered "$1" && online "$1"; }
verb_takes_part() { online "$1"; }

# Succeeds when no client has a transaction open. Sets REPLY to those that have.
nothing_is_open() { REPLY=$(open_transactions 2>/dev/null) && [[ -z $REPLY ]]; }

# How long the job waits for open transactions before a handover, in seconds. During the handover the server ends transactions that are
# still open after 10 s, the second argument of group_replication_set_as_primary. Without that argument the server would wait without a
# limit.
readonly OPEN_SECONDS=${QUORUM_OPEN_SECONDS:-60}
verb_lead() {
  local uuid
  read_record
  [[ $record_primary == "$PRIMARY" ]] && { log "$PRIMARY leads"; return; }
  step "move leadership from $record_primary to $PRIMARY"
  await "$PRIMARY is not online in the group" online "$PRIMARY"
  await_room "$PRIMARY"
  refuse_if_fed "$record_primary"
  wait_until "$OPEN_SECONDS" "open transactions on $record_primary" nothing_is_open ||
    refuse "leadership stays with $record_primary, whose clients have transactions open: ${REPLY//$'\n'/, }." \
      "End them (KILL on $record_primary), and run pulumi up again."
  uuid=$(value_at "$PRIMARY" 'SELECT @@server_uuid')
  # A newer update may have planned another leader in the meantime.
  read_record
  stop_if_superseded
  value_at "$PRIMARY" "SELECT group_replication_set_as_primary('$uuid', 10)" >/dev/null
  record_change led_by "$PRIMARY"
  log "$PRIMARY leads"
}

# Asks the primary, which lists the members of the group. A member that does not answer the job may still be in it.
verb_listed() { words "$(in_group "$record_primary")"; }
verb_is_out() {
  local inside
  record_read && inside=$(in_group "$record_primary") && ! list_has "$inside" "$1"
}
