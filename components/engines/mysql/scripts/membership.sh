#!/usr/bin/env bash
# The membership job of MySQL (shared/procedure.sh): the part that is the same for both kinds of replication. verbs.sh has the rest.
#
# Every server runs before it is a member, read-only. The agent beside it reads the cluster record. It copies the data to its server, adds
# the member to the record, and keeps a retired member out of the cluster. So this job only has to form the cluster and wait for the agents.
set -euo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/job.sh"
source "${BASH_SOURCE%/*}/members.sh"
source "${BASH_SOURCE%/*}/procedure.sh"
source "${BASH_SOURCE%/*}/sql.sh"
source "${BASH_SOURCE%/*}/closing.sh"
source "${BASH_SOURCE%/*}/verbs.sh"

# From the plan, in addition to those of the procedure: PRIMARY (the preferred leader), GIVEN_UP (members that are lost for good, comma
# separated), RECORD_UID (the UID of the object with the cluster record).
: "${PRIMARY:?}" "${RECORD_UID:?}"

# The longest time, in seconds, that the restart of a server and the election of a primary take.
readonly RESTART_SECONDS=${QUORUM_RESTART_SECONDS:-30}

reachable() { [[ $(sql_at "$(address_of "$1")" 2>/dev/null <<<'SELECT 1') == 1 ]]; }
value_at() { sql_at "$(address_of "$1")" <<<"$2"; } # MEMBER STATEMENT
# Sets REPLY to the cluster whose data a member holds, "-" for none. Fails when the member does not answer: it may have data.
read_cluster() { REPLY=$(sql_at "$(address_of "$1")" 2>/dev/null <<<"$CLUSTER_OF_DATA") && [[ -n $REPLY ]]; } # MEMBER

# An interrupted removal has closed the database (closing.sh), and the procedure opens it next. A majority that kept the closing mark would
# let a later stack adopt the data without the primary and its newer rows.
verb_prepare() {
  [[ -n $(annotation closing) ]] || return 0
  local remedy silent=''
  remedy="if one is lost for good, and its disk will not return: $(allow failover MEMBER)"
  await "the database stays closed: too few members answer ($remedy)" reopen
}
reopen() {
  # A statement waits while the member's disk is full.
  local member identity holders leader all=$record_members SQL_SECONDS=15
  silent=''
  for member in $(words "$MEMBERS"); do all=$(list_add "$all" "$member"); done
  runs || holders=''
  for member in $(words "$all"); do
    # The members of a running group get the mark from its primary.
    if ! list_has "$holders" "$member" || [[ $member == "$leader" ]]; then
      mark_open "$member" || is_allowed "${GIVEN_UP:-}" "$member" || ! list_has "$record_members" "$member" ||
        silent=$(list_add "$silent" "$member")
    fi
  done
  [[ -z $silent ]] || opens_without_some || return
  # A later stack may plan the members of before this update, or those after it.
  is_half_open "$record_members" && is_half_open "$MEMBERS"
}
# Counts every member that may have data and is not given up.
is_half_open() { # MEMBERS
  local member last surplus=0
  for member in $(words "$1"); do
    if is_allowed "${GIVEN_UP:-}" "$member" || { read_cluster "$member" && [[ $REPLY == - ]]; }; then continue; fi
    if last=$(last_mark sql_at "$(address_of "$member")") && ! is_closed "$last"; then
      surplus=$((surplus + 1))
    else
      surplus=$((surplus - 1))
    fi
  done
  ((surplus >= 0))
}

# --- forming -------------------------------------------------------------------------------------------------------------
# Succeeds when a cluster is running without a record, because the record was deleted and Pulumi has created an empty one. The members know
# the primary and the cluster's identity. So nothing is decided here, and the user has to allow nothing.
verb_find_running() {
  await "$FORMS does not answer, and no cluster runs$(if_lost)" runs_or_answers
  if take_running; then return; fi
  if ! can_adopt; then
    await "$FORMS does not answer" read_cluster "$FORMS"
    old=${REPLY#-}
  fi
  if [[ -n $old ]]; then
    if wait_until "$RESTART_SECONDS" 'a running cluster' runs_or_was_closed && [[ -z $complete ]]; then return; fi
    # This is not the data of an interrupted forming: the record would name the member that forms the cluster.
    refuse_unless_adopted "$FORMS" "$old"
  fi
  return 1
}
runs_or_answers() { runs || reachable "$FORMS" || can_adopt || { refuse_other_passwords; false; }; }
runs_or_was_closed() {
  complete=''
  take_running || { can_adopt && [[ -n $complete ]]; }
}

# Succeeds when a member's server runs and refuses the password of this stack. A wait for such a member would never end.
denies_login() { # MEMBER
  local said
  ! said=$(value_at "$1" 'SELECT 1' 2>&1) && [[ $said == *'ERROR 1045'* ]]
}
# The server was initialised with the passwords of an earlier stack.
refuse_other_passwords() {
  ! denies_login "$FORMS" ||
    refuse "$FORMS holds data of an earlier stack, and takes other passwords than this stack has." \
      "To keep that data, restore the earlier stack's Secret and set quorum:adopt." \
      "To discard it, remove it from the members' disks."
}

take_running() {
  local member
  runs || return
  for member in $(words "$MEMBERS"); do
    reachable "$member" || continue
    await "$member does not answer" read_cluster "$member"
    case $REPLY in
      -) ;;
      "$identity") holders=$(list_add "$holders" "$member") ;;
      *) refuse "$leader leads cluster $identity, and $member holds data of another one" ;;
    esac
  done
  name_leader
}
# Sets notes, so that the record names the leader from the beginning: agents do what it says as soon as there is a cluster.
name_leader() { mapfile -t notes < <([[ -z $record_bootstrap ]] || echo bootstrap=; led_by "$leader"); }

# The identity of a new cluster is the UID that the API server gave to the record's object. It exists before anything is written to a disk,
# and no other cluster has it. So the job can distinguish the data of an interrupted forming from that of another cluster.
verb_form_on() { # MEMBER
  local member
  identity=$RECORD_UID holders=$1 leader=$1
  if can_adopt; then
    adopt "$1"
    return
  fi
  for member in "$1" $(words "$(list_drop "$MEMBERS" "$1")"); do
    [[ $member == "$1" ]] || reachable "$member" || continue
    await "$member does not answer" read_cluster "$member"
    # While a cluster is being formed, no other member has data of it.
    if [[ $REPLY != - && ($member != "$1" || $REPLY != "$identity" || ${ADOPT:-false} == true) ]]; then
      refuse_unless_adopted "$member" "$REPLY"
      adopt "$1"
      return
    fi
  done
  bootstrap "$1"
  # The identity is written last. Data without an identity counts as none, so after an interruption all of this is done again.
  sql_at "$(address_of "$1")" <<SQL
$(application)
CREATE DATABASE IF NOT EXISTS quorum;
CREATE TABLE IF NOT EXISTS quorum.cluster (id CHAR(36) PRIMARY KEY, formed_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP)
  COMMENT='$identity';
INSERT IGNORE INTO quorum.cluster (id) VALUES ('$identity');
SQL
  name_leader
}

# The application's database and user.
application() {
  cat <<SQL
CREATE DATABASE IF NOT EXISTS \`$QUORUM_DATABASE\`;
CREATE USER IF NOT EXISTS '$QUORUM_DATABASE'@'%' IDENTIFIED BY '$(secret app-password)' $FOR_MACHINES;
$(rights)
SQL
}
# The rights of the application and its tools. mysqldump needs FLUSH_TABLES. JTA needs XA_RECOVER_ADMIN to end transactions that a lost
# client has prepared. Tests and migrations use databases whose names begin with the application's. In the name of a GRANT an unescaped
# underscore matches any character.
rights() {
  local name=${QUORUM_DATABASE//_/\\_} user="'$QUORUM_DATABASE'@'%'"
  cat <<SQL
GRANT ALL ON \`$name\`.* TO $user;
GRANT ALL ON \`$name\_%\`.* TO $user;
GRANT FLUSH_TABLES, XA_RECOVER_ADMIN ON *.* TO $user;
SQL
}
# The list of scheduled events that are really disabled. The primary's agent keeps it up to date (agent/events.ts). It is filled here too,
# because leadership may move before that agent has seen the table.
readonly DISABLED_EVENTS="CREATE TABLE IF NOT EXISTS quorum.disabled_events
  (event_schema VARCHAR(64), event_name VARCHAR(64), PRIMARY KEY (event_schema, event_name)) COLLATE utf8mb4_bin;
INSERT INTO quorum.disabled_events SELECT event_schema, event_name FROM information_schema.events
  WHERE status = 'DISABLED' AND (event_schema, event_name) NOT IN (SELECT * FROM quorum.disabled_events);"
# Every update runs these statements on the current leader, so that a release can add rights and tables. An administrator may have removed
# the application's user. Then it gets no rights.
serve_application() {
  local host users
  record_read && host=$(address_of "$record_primary") && sql_at "$host" <<SQL || return
SET lock_wait_timeout=10;
$DISABLED_EVENTS
SQL
  users=$(sql_at "$host" <<<"SELECT COUNT(*) FROM mysql.user WHERE user='$QUORUM_DATABASE'") || return
  [[ $users == 0 ]] || sql_at "$host" <<<"$(rights)"
}

# Fails the update if a server has not accepted a setting as it is. SET GLOBAL (DYNAMIC) fails no update. The status shows that, and
# also has the members that do not answer now.
refuse_changed_settings() {
  local member differences SQL_SECONDS=15
  for member in $(words "$MEMBERS"); do
    differences=$(differences_at "$(address_of "$member")" "variable_source <> 'DYNAMIC'") || continue
    [[ -z $differences ]] ||
      refuse "$member has changed these settings: $differences." \
        "The cluster runs, and the member's log may say why. Correct quorum:settings."
  done
}

verb_finish() {
  await 'no primary takes writes' serve_application
  refuse_changed_settings
}

is_given_up() { list_has "${GIVEN_UP:-}" "$1"; } # MEMBER

# Asks the members for the data of an earlier stack. Sets old (the cluster whose data it is), answering, silent, and complete. If that stack
# closed its database (closing.sh), `complete` has the members with the newest mark, which have everything. A member that was away when the
# database was opened again still has an old mark. So more than half of the members that may have data must have the same mark.
old='' answering='' silent='' complete=''
survey() {
  local member answer id transactions last newest=0 closed=0 possible=0 marked=''
  old='' answering='' silent='' complete=''
  for member in $(words "$MEMBERS"); do
    if ! answer=$(value_at "$member" "SELECT ($CLUSTER_OF_DATA), @@global.gtid_executed" 2>/dev/null) || [[ -z $answer ]]; then
      silent=$(list_add "$silent" "$member") possible=$((possible + 1))
      continue
    fi
    answering=$(list_add "$answering" "$member")
    IFS=$'\t' read -r id transactions <<<"$answer"
    [[ $id != - ]] || continue
    old=${old:-$id} possible=$((possible + 1))
    if is_given_up "$member"; then continue; fi
    last=$(mark_in "$transactions")
    if ((last > newest)); then newest=$last closed=0 marked=''; fi
    if ((last == newest)); then closed=$((closed + 1)) marked=$(list_add "$marked" "$member"); fi
  done
  if is_closed "$newest" && ((closed * 2 > possible)); then complete=$marked; fi
}

# Succeeds when the data of an earlier stack can be taken over. Without the mark of a closed database, every member must answer that is not
# given up. An interrupted job may already have chosen a leader (bootstrap); then that member's answer is enough.
can_adopt() {
  [[ ${ADOPT:-false} == true ]] || return
  survey
  # shellcheck disable=SC2046 # one word a member
  [[ -n $old ]] && { [[ -z $silent || -n $complete ]] || list_has "$answering" "${record_bootstrap:-nobody}" ||
    is_allowed "${GIVEN_UP:-}" $(words "$silent"); }
}
if_lost() {
  [[ ${ADOPT:-false} != true ]] ||
    echo " (a missing member may have rows that the others lack; if it is lost for good: $(allow failover MEMBER))"
}

# How long the job waits for all members, in seconds. One that starts a little later can still become the leader, and is a member at once.
readonly LATE_SECONDS=${QUORUM_LATE_SECONDS:-10}
all_answer() { survey && [[ -z $silent ]]; }

# Takes over the data of an earlier stack. A member that has every transaction of all members leads it.
adopt() { # MEMBER
  local member trusted=''
  # An interrupted job may have started the cluster already. A second primary would be a second cluster.
  ! take_running || return 0
  wait_until "$LATE_SECONDS" 'an answer of every member' all_answer || true
  await "not every member answers$(if_lost)" can_adopt
  identity=$old holders='' leader=''
  for member in "$1" $(words "$(list_drop "$answering" "$1")"); do
    list_has "$answering" "$member" || continue
    await "$member does not answer" read_cluster "$member"
    [[ $REPLY != - ]] || continue
    [[ $REPLY == "$identity" ]] || refuse "$member holds data of cluster $REPLY, and another one that of $identity"
    holders=$(list_add "$holders" "$member")
    if is_trusted "$member"; then trusted=$(list_add "$trusted" "$member"); fi
  done
  trusted=${trusted:-$holders}
  for member in $(words "$trusted"); do
    # Of members with the same transactions, the first one leads.
    if [[ -z $leader ]] || { is_ahead "$member" "$leader" && ! is_ahead "$leader" "$member"; }; then leader=$member; fi
  done
  for member in $(words "$(list_drop "$holders" "$leader")"); do refuse_if_passed_over "$member"; done
  holders=$trusted silent=''
  step "$leader has every transaction, and leads"
  record_change chosen "$leader"
  read_record
  # Before new writes, more than half of the members get the mark of an opened database (closing.sh).
  for member in "$leader" $(words "$(list_drop "$holders" "$leader")"); do
    await "$member does not answer" mark_open "$member"
  done
  bootstrap "$leader"
  name_leader
}
# Succeeds when the member keeps its data. Others are copied again: they may have transactions that were given up. A group uses the numbers
# of those again, so no comparison finds them.
is_trusted() { ! is_given_up "$1" && list_has "${complete:-$1}" "$1"; } # MEMBER
# Ends the job if the member has transactions that the leader lacks, and no person has clearly given them up.
refuse_if_passed_over() { # MEMBER
  if is_ahead "$leader" "$1"; then return; fi
  is_given_up "$1" ||
    refuse "$leader and $1 each have transactions that the other lacks. One of them probably missed a failover." \
      "Compare their data, and give up the transactions of one: $(allow failover MEMBER)"
  ! is_ahead "$1" "$leader" ||
    refuse "$1 is given up, but it answers and has more transactions than $leader. To keep them, take it out of quorum:allowChanges." \
      "If the others went on without it in an earlier failover, its data is outdated: empty its disk."
}
chosen() { echo "bootstrap=$1"; } # MEMBER

# Succeeds when MEMBER has every transaction of OTHER, including those that OTHER has received and not yet applied. Both must answer.
is_ahead() { # MEMBER OTHER
  await "$1 or $2 does not answer" compare "$1" "$2"
  [[ $REPLY == 1 ]]
}
compare() {
  local mine theirs
  mine=$(transactions_at "$1") && theirs=$(transactions_at "$2") &&
    REPLY=$(value_at "$1" "SELECT GTID_SUBSET('$theirs', '$mine')" 2>/dev/null)
}

# --- members -------------------------------------------------------------------------------------------------------------
# Succeeds when the member is in the record. The member's agent adds it.
has_entered() { record_read && list_has "$record_members" "$1"; }

# Prints clients on the primary that have had a transaction open for more than 5 s, without Quorum's own.
open_transactions() {
  value_at "$record_primary" "SELECT CONCAT(p.user, '@', p.host,
      ' (connection ', p.id, ', open for ', TIMESTAMPDIFF(SECOND, t.trx_started, NOW()), ' s)')
    FROM information_schema.innodb_trx t JOIN performance_schema.processlist p ON p.id = t.trx_mysql_thread_id
    WHERE t.trx_started < NOW() - INTERVAL 5 SECOND AND p.user NOT IN ('system user', 'event_scheduler')"
}

refuse_if_fed() { # MEMBER that leads and must hand over
  local channels
  channels=$(value_at "$1" "SELECT GROUP_CONCAT(channel_name) $CHANNELS AND service_state <> 'OFF'") ||
    refuse "leadership stays with $1, which does not say whether it replicates from another server. Run pulumi up again when it answers."
  [[ ${channels:-NULL} == NULL ]] ||
    refuse "leadership stays with $1, which replicates from another server by the channel $channels." \
      "Stop the channel there (STOP REPLICA FOR CHANNEL), run pulumi up again, and start it on $PRIMARY (docs/import.md)."
}

# Prints the progress of a copy. The member that receives the copy knows it (MySQL manual, "Monitoring Cloning Operations").
how_far() { # COMMAND... that is waited for; it ends with a member, or has none
  [[ -z ${silent:-} ]] || echo ", without an answer of $silent"
  list_has "$MEMBERS" "${*: -1}" || return 0
  value_at "${*: -1}" "SELECT CONCAT(', ', 100 * data DIV estimate, ' % of the data is copied')
    FROM performance_schema.clone_progress WHERE stage = 'FILE COPY' AND state = 'In Progress' AND estimate > 0" 2>/dev/null || true
}

verb_may_leave() {
  local member
  read_record
  for member; do [[ $member != "$record_primary" ]] || refuse "$member leads: it cannot leave. Nothing was removed."; done
}

procedure
