#!/usr/bin/env bash
# PostgreSQL's membership job: the verbs of shared/procedure.sh. The first member forms the cluster by initdb, Patroni elects the leader,
# and this job gives Patroni its settings and those of PostgreSQL.
#
# When the job ends, the disks of retired members may be deleted. So a retired member must not be promoted or confirm a commit any more: the
# job deletes its pod, and the StatefulSet's new pod does not start the database.
set -euo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/job.sh"
source "${BASH_SOURCE%/*}/members.sh"
source "${BASH_SOURCE%/*}/procedure.sh"
source "${BASH_SOURCE%/*}/patroni.sh"
source "${BASH_SOURCE%/*}/cluster.sh"
source "${BASH_SOURCE%/*}/sql-at.sh"
source "${BASH_SOURCE%/*}/pooler.sh"
source "${BASH_SOURCE%/*}/settings.sh"

# From the plan, in addition to what the procedure needs: PRIMARY (the preferred leader), SETTINGS (Patroni's, as JSON), TUNED (those of
# quorum:settings, as JSON), MEMORY (a member's, in MB), MAX_LAG (bytes), GIVEN_UP (members that are lost for good, comma separated),
# ORIGIN (set when a job has filled the first disk; that job refuses a disk with other data).
: "${PRIMARY:?}" "${QUORUM_DATABASE:?}" "${SETTINGS:?}" "${MAX_LAG:?}"

# Time for an election by Patroni: its lock lasts 20 s, and a member that comes back replays its log first.
readonly ELECTION_SECONDS=30

verb_prepare() {
  refuse_bad_settings
  password_file "$PASSWORDS" quorum admin-password
  refuse_fewer_prepared
  record_change still_draining
}
# Members that are planned again confirm writes again.
still_draining() {
  local member draining
  draining=$(annotation draining)
  for member in $(words "$MEMBERS"); do draining=$(list_drop "$draining" "$member"); done
  [[ $draining == "$(annotation draining)" ]] || echo "draining=$draining"
}

# Finds a running database cluster whose record was deleted. One member leads, and more than half of the planned members have the same
# identity of the database as the leader.
verb_find_running() {
  # An election may be in progress.
  if any_member_answers &&
    wait_until "$ELECTION_SECONDS" 'most members run one database, and one of them leads' find_database; then
    return
  fi
  find_on_disks
}
find_database() {
  local primary member said same=0
  primary=$(leader) && [[ -n $primary ]] || return 1
  says_identity "$primary" || return 1
  for member in $(words "$MEMBERS"); do
    said=$(identity_of "$member") || continue
    if [[ $said == "$identity" ]]; then same=$((same + 1)); fi
  done
  ((same * 2 > $(words "$MEMBERS" | wc -w))) || return 1
  holders=$(replicas_of_leader | sort | paste -s -d ,) && [[ -n $holders ]]
}
says_identity() { identity=$(identity_of "$1") && [[ -n $identity ]]; } # MEMBER
any_member_answers() {
  local member
  for member in $(words "$MEMBERS"); do
    if answers "$member"; then return; fi
  done
  return 1
}

verb_form_on() {
  await "$1 did not form the cluster" leads_or_has_data "$1"
  identity=$(found_on "$1")
  if [[ -n $identity && -n ${ORIGIN:-} ]]; then
    log "$1 has the data of quorum:origin"
  elif [[ -n $identity ]]; then
    refuse_unless_adopted "$1" "$identity"
  else
    await "$1 does not say which database it has" says_identity "$1"
  fi
}
leads_or_has_data() { # MEMBER
  record_read || return 1
  [[ -n $(found_on "$1") || $(leader) == "$1" ]]
}

verb_gather() {
  record_change preferred
  # Before anything else: servers may not start with the settings of an earlier update, and then no member can lead or join. Without
  # Patroni's ConfigMap there are no settings yet: the first leader creates both.
  wait_until "$ELECTION_SECONDS" "Patroni does not take PostgreSQL's settings yet" give_settings || true
  await_leader
  await "Patroni is paused, and does not go on" if_newest resume_patroni
}
await_leader() {
  local last why='the cluster has no leader' lost
  if wait_until "$ELECTION_SECONDS" "$why" has_leader_or_resumes; then return; fi
  await "$why, and the API server does not say who led last" find_last_leader
  last=$REPLY
  if [[ -n $last ]]; then
    if ! is_allowed "${GIVEN_UP:-}" "$last"; then
      lost="$last led when it was lost, and other members are away that may have its last writes."
      await "$lost Bring one of them back with its data, or give these writes up with $(allow failover "$last"): $why" has_leader_or_resumes
      return
    fi
    step "give up writes that only $last may have: the member with the newest data leads"
    kube PATCH "$(configmap_url sync)" '{"metadata":{"annotations":{"leader":null,"sync_standby":null,"quorum":null}}}' >/dev/null
  fi
  await "$why" has_leader_or_resumes
}
# Members may start at any time, so each check resumes Patroni.
has_leader_or_resumes() { has_leader || { if_newest resume_patroni; false; }; }

# Sets REPLY to the last leader that Patroni has noted, or to nothing when it has noted none. With quorum commit only that member is sure to
# have every acknowledged write. Fails when the API server does not answer.
find_last_leader() {
  find_patronis sync || return 1
  [[ -z $REPLY ]] || REPLY=$(json last_leader <<<"$REPLY")
}

# Prints how much of the data a new member has copied. The leader counts that.
how_far() {
  local primary
  primary=$(leader 2>/dev/null) && [[ -n $primary ]] || return 0
  sql_at "$primary" postgres 2>/dev/null <<<"SELECT ', ' || 100 * backup_streamed / backup_total || ' % of the data is copied'
    FROM pg_stat_progress_basebackup WHERE phase = 'streaming database files' AND backup_total > 0 LIMIT 1" || true
}

verb_has_joined() { streams "$1"; }
verb_takes_part() { answers "$1"; }

verb_settle() {
  make_database
  await "Patroni does not take PostgreSQL's settings" give_settings
  await "durability stays async until a majority of the members has caught up with the primary" may_begin_quorum
  # The number of replicas that must have a write may grow only now, when all members have joined. It must shrink before a member leaves.
  await "Patroni does not take its settings" if_newest configure "$SETTINGS"
  log "settings: $SETTINGS"
  put_settings_in_force
}

# Quorum commit protects only later writes, and ends Patroni's limit of lag for a failover. So a majority must have the earlier ones.
may_begin_quorum() {
  local mode='"synchronous_mode":"quorum"' config change
  [[ $SETTINGS == *"$mode"* ]] || return 0
  config=$(patronis config) && change=$(json change_of "{$mode}" <<<"$config") || return 1
  [[ -z $change ]] || is_majority_up_to_date
}
is_majority_up_to_date() { is_majority list_has "$(up_to_date)"; }
# Succeeds when the command does for more than half of the members that stay.
is_majority() { # COMMAND... that takes a member
  local member surplus=0
  for member in $(words "$MEMBERS"); do
    if "$@" "$member"; then surplus=$((surplus + 1)); else surplus=$((surplus - 1)); fi
  done
  ((surplus > 0))
}

# A member that leaves may be the only replica with the last writes. So it first stops confirming writes, while it still votes in a failover.
# Then a majority of the others must have all WAL up to that moment.
verb_move_away() { # MEMBER...
  local leavers
  leavers=$(IFS=, && echo "$*")
  # Commits would wait for replicas that are far behind.
  await "a majority of the members that stay has not caught up with the primary" is_majority_up_to_date
  record_change echo "draining=$leavers"
  await_drained "$leavers"
  # One of them may have been elected meanwhile.
  verb_may_leave "$@"
}
await_drained() { # MEMBERS
  local drained_at=''
  await "a majority of the members that stay lacks writes that $1 may have confirmed (if it still confirms writes, delete its pod)" is_drained "$1"
}
# Keeps in `drained_at` the primary's first timeline and position at which these members confirmed nothing.
is_drained() { # MEMBERS
  local primary now
  primary=$(leader) && [[ -n $primary ]] && now=$(ask "$primary" patroni 2>/dev/null | json end_without "$1") || now=''
  [[ ${now% *} == "${drained_at% *}" ]] || drained_at=$now
  [[ -n $drained_at ]] && is_majority has_reached "${drained_at#* }"
}
has_reached() { ask "$2" patroni 2>/dev/null | json has_reached "$1"; } # POSITION MEMBER

# Sets `primary`, and sets `there` to USER DATABASE: 1 or 0 each, for the application's user and its database. Fails without an answer.
find_application() {
  primary=$(leader) && [[ -n $primary ]] || return 1
  there=$(sql_at "$primary" postgres 2>/dev/null <<SQL
SELECT (SELECT count(*) FROM pg_roles WHERE rolname = '$QUORUM_DATABASE') || ' ' ||
  (SELECT count(*) FROM pg_database WHERE datname = '$QUORUM_DATABASE')
SQL
  ) && [[ $there =~ ^[01]\ [01]$ ]]
}
make_database() {
  local primary there password
  await "the primary answers no SQL; its connections may all be taken" find_application
  if [[ ${there% *} == 0 ]]; then
    password=$(secret app-password | verifier)
    sql_at "$primary" postgres <<SQL
SET log_min_error_statement = panic;
-- This role must be able to act as the new one, to create a database for it.
SET createrole_self_grant = 'set, inherit';
CREATE ROLE "$QUORUM_DATABASE" LOGIN PASSWORD '$password';
SQL
    log "user $QUORUM_DATABASE is made"
  fi
  if [[ ${there#* } == 0 ]]; then
    sql_at "$primary" postgres <<<"CREATE DATABASE \"$QUORUM_DATABASE\" OWNER \"$QUORUM_DATABASE\""
    log "database $QUORUM_DATABASE is made"
  fi
}

# Time until every member knows the preferred leader: it reads the record every 4 s, and Patroni runs its loop every 3 s.
readonly PREFERENCE_SECONDS=20

verb_lead() {
  local member
  await "the cluster has no leader" has_leader
  if leads "$PRIMARY"; then
    await "the write Service does not reach the primary" is_served
    log "$PRIMARY leads"
    return
  fi
  step "move leadership from $(leader) to $PRIMARY"
  await_room "$PRIMARY"
  wait_until "$PREFERENCE_SECONDS" "not every member prefers $PRIMARY yet" is_preferred "$PRIMARY" || true
  await "$PRIMARY could not take over the leadership" move_leadership
  for member in $(words "$MEMBERS"); do await "$member does not stream from the new primary" streams "$member"; done
  resume_pooler "$POOLED_READS"
  await "the write Service does not reach the primary" is_served
  log "$PRIMARY leads, and the others follow it"
}
# The new primary resumes the pooler for writes (lead.sh).
move_leadership() {
  local old
  old=$(leader) && [[ -n $old ]] || return 1
  [[ $old != "$PRIMARY" ]] || return 0
  is_newest && has_caught_up "$PRIMARY" || return 1
  pause_pooler "$POOLED_READS" "$POOLED_WRITES"
  if is_preferred "$PRIMARY"; then switch_over "$old"; else switch_over "$old" "$PRIMARY"; fi
  if leads "$old"; then
    resume_pooler "$POOLED_READS" "$POOLED_WRITES"
  fi
  leads "$PRIMARY"
}
has_caught_up() { [[ $(members_now | awk -v name="$1" '$1 == name && $3 == "streaming" { print $4 }') == 0 ]]; } # MEMBER

# Succeeds when the write Service has the address of the primary. The primary itself writes it (lead.sh).
is_served() { record_read && [[ -n $record_address && $record_address == "$(pod_ip_of "$(leader)")" ]]; }
pod_ip_of() { getent ahostsv4 "$(address_of "$1")" | head -n 1 | cut -d ' ' -f 1; } # MEMBER

verb_listed() {
  await "the leader does not say who replicates from it" replicas_of_leader
}
# Prints the leader, and all members that replicate from it.
replicas_of_leader() {
  local primary said
  primary=$(leader) && [[ -n $primary ]] && said=$(ask "$primary" patroni 2>/dev/null) || return 1
  echo "$primary"
  json followers <<<"$said"
}
verb_may_leave() {
  local member
  await "the cluster has no leader" has_leader
  for member; do ! leads "$member" || refuse "$member leads: it cannot leave. Nothing was removed."; done
}

# Succeeds when the member's Patroni does not answer, and the primary sends the member no WAL. So the member is not promoted and confirms no
# commit.
verb_is_out() {
  local primary
  ! answers "$1" || return 1
  primary=$(leader) && list_has "$MEMBERS" "${primary:--}" || return 1
  [[ $(sql_at "$primary" postgres <<<"SELECT count(*) FROM pg_stat_replication WHERE application_name = '$1-0'") == 0 ]]
}
verb_forget() {
  local member
  for member in $(words "$MEMBERS"); do await "$member does not stream from the primary" streams "$member"; done
  # While no other replica streams, Patroni lets any member confirm writes, whatever its tags say.
  await_drained "$1"
}
verb_finish() { [[ -z $(annotation draining) ]] || record_change echo draining=; }

procedure
