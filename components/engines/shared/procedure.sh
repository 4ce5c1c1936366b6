# The procedure of every membership job: it forms the cluster once, lets each planned member join, and retires members that are no longer
# planned. It decides the order of these steps and writes the members' state into the record. The work on the database is done by functions
# of the engine, the verbs below. Every step first checks the real state, so a job that died at any point can run again.
# Sourced after record.sh, job.sh and members.sh, and before the engine's verbs. `procedure` runs it.
#
# From the plan: MEMBERS (comma separated), FORMS (the member on which the cluster is formed), TIMEOUT (seconds), ADOPT and DELETE_CLAIMS
# (true or false), MAY_LEAVE (check_leavers), PLANNED (all members, if the engine also has members that never leave), FORGOTTEN (members
# that a killed update had created, comma separated).
#
# test/scripts/procedure.test.ts runs it with admission.sh and a model of an engine through thousands of updates. Jobs die at any point, two
# jobs run at once, members restart, and the API server does not answer.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh
: "${MEMBERS:?}" "${FORMS:?}" "${TIMEOUT:?}"

# --- the verbs -----------------------------------------------------------------------------------------------------------
# Each verb may be called again at any time, even when its work is already done. Verbs that ask (is_, has_, holds_, takes_) succeed only
# when the database has said yes: no answer means neither yes nor no. Every engine defines:
#
#   verb_form_on MEMBER       Forms the cluster there, or finds it formed. Sets identity. It may set holders (the members with its data,
#                             comma separated, if not only this one) and notes (an array of NAME=VALUE for the record). For the data of an
#                             earlier stack it calls refuse_unless_adopted.
#   verb_has_joined MEMBER    The member takes part, with everything that it needs for that.
#   verb_takes_part MEMBER    The member was to leave, still takes part, and can go on.
#   verb_is_out MEMBER        The member no longer takes part.
#
# An engine defines these only where it needs them:

# Runs first.
verb_prepare() { :; }
# Succeeds when a cluster exists that the record does not have. Sets identity, holders and notes.
verb_find_running() { return 1; }
# Runs when the cluster is formed, and before the job waits for any member: handles lost members, a missing leader, the first step of an
# upgrade.
verb_gather() { :; }
# Runs when all members have joined: settings, accounts, the application's database.
verb_settle() { :; }
# Moves leadership to the preferred member.
verb_lead() { :; }
# Prints the members that the database lists. The record may not have all of them.
verb_listed() { :; }
# Succeeds when the member has joined and has its data. Engines in which a member without its data still counts as joined redefine this.
verb_holds_data() { verb_has_joined "$1"; } # MEMBER
# Ends the job if these members must not leave, before anything is changed.
verb_may_leave() { :; } # MEMBER...
# Returns when other members verifiably hold everything that these members hold.
verb_move_away() { :; } # MEMBER...
# Restarts the member's processes, which then do what the record says now.
verb_shut_out() { restart_pod "$1"; } # MEMBER
# Runs when the member is out: removes what the database still stores about it, and waits until the next member may leave.
verb_forget() { :; } # MEMBER
# Runs last, when only planned members are left.
verb_finish() { :; }

# --- the procedure -------------------------------------------------------------------------------------------------------
procedure() {
  read_record
  verb_prepare
  check_leavers
  record_change planned "${PLANNED:-$MEMBERS}"
  record_change not_closing
  form
  verb_gather
  take_back
  join
  verb_settle
  verb_lead
  leave
  verb_finish
  clear_forgotten
  log "done: the members are $(words "$MEMBERS")"
}

# After an interrupted `pulumi destroy` the database is closed for writes (removal.sh). Members open it when the record no longer says so.
not_closing() { [[ -z $(annotation closing) ]] || echo closing=; }

identity='' holders='' notes=()
form() {
  # The first update may have chosen a member in a zone without nodes.
  record_change unclaimed
  read_record
  if [[ -n $record_cluster_id && -z $record_forming ]]; then
    log "the cluster was formed before: $record_cluster_id"
    return
  fi
  if [[ -z $record_forming ]] && verb_find_running; then
    step "the cluster $identity exists already, but its record is empty: the record gets the members $(words "$holders")"
    record_change formed "$identity" "$holders" "${notes[@]}"
    check_leavers
    return
  fi
  record_change claimed "$FORMS"
  read_record
  if [[ -n $record_forming ]]; then
    step "form the cluster on $record_forming"
    holders=$record_forming
    verb_form_on "$record_forming"
    record_change formed "$identity" "$holders" "${notes[@]}"
  fi
  read_record
  log "the cluster is $record_cluster_id"
}
# Prints the change that lets another member form the cluster. The chosen one is no longer planned, and its pod never had a node, so it has
# formed nothing and stays closed.
unclaimed() {
  if [[ -n $record_forming && -z $record_cluster_id ]] && ! list_has "$record_planned" "$record_forming" &&
    has_no_node "$record_forming"; then
    echo "forming="
  fi
}

# How long the job waits for the last members to report what is on their disks, in seconds. Most have done so by then.
readonly ANSWER_SECONDS=10
# Succeeds when members have reported data on their disks (admission.sh). Such data is taken over from an earlier stack (quorum:adopt), or
# its record was lost (Pulumi notices that: components/objects/record.ts). All members are asked before a cluster is formed, for two
# reasons. A member that lost its disk must not form a new cluster while others have the data. And the data of a single member may be
# incomplete.
find_on_disks() {
  [[ ${ADOPT:-false} == true || $(annotation formed) == true ]] || return 1
  record_change adopting
  notes=(adopting=)
  await 'a cluster exists already, and most members have not reported its data yet' most_have_data
  wait_until "$ANSWER_SECONDS" 'not every member has reported what is on its disk' all_have_said || true
  most_have_data
  [[ -n $holders ]]
}
adopting() { echo adopting=yes; }
# Succeeds when more than half of the members have reported data, or all have reported something. Sets identity and holders.
most_have_data() {
  local member found
  record_read || return 1
  identity='' holders=''
  for member in $(words "$MEMBERS"); do
    found=$(found_on "$member")
    [[ -n $found ]] || continue
    [[ -z $identity || $found == "$identity" ]] ||
      refuse "$(words "$holders") have data of cluster $identity, and $member has that of $found." \
        "Remove the data that is not wanted from the disks."
    identity=$found holders=$(list_add "$holders" "$member")
  done
  all_have_said || (($(words "$holders" | wc -w) * 2 > $(words "$MEMBERS" | wc -w)))
}
all_have_said() {
  local member said
  record_read || return 1
  said=$(annotation found)
  for member in $(words "$MEMBERS"); do [[ ",$said" == *",$member="* ]] || return 1; done
}
refuse_unless_adopted() { # MEMBER IDENTITY
  [[ ${ADOPT:-false} == true ]] ||
    refuse "$1 holds data of cluster $2, and this cluster was never formed. To take that data over set quorum:adopt to true."
  step "take over cluster $2, the data of an earlier stack"
}

# Handles members that were to leave, or have left, and are planned again.
take_back() {
  local member leaving
  read_record
  leaving=$record_leaving
  for member in $(words "$MEMBERS"); do
    if list_has "$leaving" "$member" && verb_takes_part "$member"; then
      log "$member was to leave, and stays"
      record_change stays "$member"
    elif list_has "$leaving,$record_retired" "$member"; then
      await "no member takes part, and the disk of $member may be the last one that has the data: it is not emptied" a_member_has_data
      log "$member was retired: it comes back with an empty disk"
      # An earlier job may have deleted the claim, which Kubernetes removes together with the pod. So the pod must go before new data is
      # stored.
      await "the pod of $member cannot be restarted" restart_pod "$member"
      record_change comes_back "$member"
    fi
  done
}

a_member_has_data() {
  local member
  for member in $(words "$record_members"); do
    if verb_holds_data "$member"; then return 0; fi
  done
  return 1
}

join() {
  local member
  for member in $(words "$MEMBERS"); do
    await "$member does not take part" verb_has_joined "$member"
    record_change entered "$member"
    log "$member is part of the cluster"
  done
}

# Waits until all members that stay have their data. One may have lost its disk since it joined, and a leaving member may have the last
# copy.
await_stayers() {
  local member
  for member in $(words "$MEMBERS"); do await "$member does not take part any more" verb_holds_data "$member"; done
}

# All leaving members are moved away together, so that no data moves from one of them to another.
leave() {
  local member inside leaving=''
  read_record
  # In an assignment of its own: if the database does not answer, the job ends, and does not take that for an empty list.
  inside=$(verb_listed)
  for member in $(words "$record_leaving,$record_members") $inside; do
    list_has "$MEMBERS" "$member" || leaving=$(list_add "$leaving" "$member")
  done
  [[ -n $leaving ]] || return 0
  step "retire $(words "$leaving")"
  # shellcheck disable=SC2046 # one word a member
  verb_may_leave $(words "$leaving")
  # shellcheck disable=SC2046
  verb_move_away $(words "$leaving")
  for member in $(words "$leaving"); do
    record_change leaves "$member"
    await_stayers
    # This is also done to a member that seems to be out: it may be starting, and have read the record before this change.
    await "$member cannot be told to leave" if_newest verb_shut_out "$member"
    await "$member still takes part" verb_is_out "$member"
    verb_forget "$member"
    await_stayers
    # A newer job may have admitted the member again in the meantime.
    read_record
    stop_if_superseded
    delete_claim "$member"
    record_change retired "$member"
    log "$member is retired: all that it had is on $(words "$MEMBERS")"
  done
}

pod_of() { echo "/api/v1/namespaces/$QUORUM_NAMESPACE/pods/$1-0"; } # MEMBER
restart_pod() { delete_object "$1" "$(pod_of "$1")"; } # MEMBER
# Succeeds when the member's pod has no node. The job may delete pods, but not read them. So it requests a dry run of the deletion, which
# deletes nothing and returns the pod.
has_no_node() { # MEMBER
  local pod
  pod=$(kube_of "$1" DELETE "$(pod_of "$1")?dryRun=All") && [[ $pod =~ \"kind\":\ ?\"Pod\" && $pod != *'"nodeName"'* ]]
}

# Time limit of the request to delete a claim, in seconds.
readonly CLAIM_SECONDS=${QUORUM_CLAIM_SECONDS:-60}
# Deletes the claim of a retired member, if Pulumi does not (DELETE_CLAIMS). Otherwise a later stack would take its data over.
delete_claim() { # MEMBER
  local claim=/api/v1/namespaces/$QUORUM_NAMESPACE/persistentvolumeclaims/$1
  [[ ${DELETE_CLAIMS:-false} == true ]] || return 0
  if wait_until "$CLAIM_SECONDS" "claim $1 cannot be deleted" if_newest delete_object "$1" "$claim"; then
    log "claim $1 is deleted as soon as its pod is gone"
  else
    refuse "claim $1 could not be deleted, and a later stack would take its data over. Delete it, and run pulumi up again:" \
      "kubectl --namespace $QUORUM_NAMESPACE delete persistentvolumeclaim $1 --wait=false"
  fi
}

# Deletes StatefulSets that a killed update has created and that Pulumi may not know. Their pods would keep deleted claims in use.
clear_forgotten() {
  local member set
  for member in $(words "${FORGOTTEN:-}"); do
    set=/apis/apps/v1/namespaces/$QUORUM_NAMESPACE/statefulsets/$member
    await "StatefulSet $member cannot be deleted" if_newest delete_object "$member" "$set"
    log "StatefulSet $member is deleted: an update that was killed had made it"
  done
}
# Runs the command unless a newer update has replaced this job: that update may want the member again.
if_newest() { is_newest && "$@"; } # COMMAND...

# Succeeds also when there is no such object.
delete_object() { # MEMBER PATH
  local answer
  # The API server formats its answers to curl, with a space after the colon.
  answer=$(kube_of "$1" DELETE "$2" 2>&1) || [[ $answer =~ \"code\":\ ?404 ]]
}
