#!/usr/bin/env bash
# The check before members are restarted. All members but the first to restart must replicate and be caught up, because that restart leaves
# the cluster with one member less. The server must also accept its settings. The check changes nothing.
set -euo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/job.sh"
source "${BASH_SOURCE%/*}/sql.sh"
readonly MAX_LAG=${QUORUM_MAX_LAG:?}
source "${BASH_SOURCE%/*}/replication.sh"

# From the plan: TIMEOUT (seconds), MAY_BE_AWAY (members, comma separated; * is all), TIME_ZONE (of quorum:settings). From the record: FIRST
# (the member that is restarted first; it may be away, too).
: "${TIMEOUT:?}"

# How long the job waits for members that are away, in seconds. An election, a start and a rejoin take seconds. A copy may take hours, and
# is not waited for.
readonly SECONDS_FOR_MEMBERS=${QUORUM_MEMBERS_SECONDS:-120}

# Prints why a member does not take part or is behind. Prints nothing when it takes part and is caught up.
why_not() { # MEMBER
  local answer
  answer=$(in_and_caught_up | sql_at "$(address_of "$1")" 2>/dev/null) || answer='does not answer'
  [[ $answer == in ]] || echo "${answer:-does not answer}"
}
# Succeeds when all other members take part, or may be away. Sets missing (for messages) and out (comma separated).
others_are_in() {
  local member why
  missing='' out=''
  for member in $(words "$record_members"); do
    [[ $member != "$FIRST" ]] || continue
    why=$(why_not "$member")
    [[ -z $why ]] || { missing+="${missing:+, }$member ($why)"; out=$(list_add "$out" "$member"); }
  done
  # shellcheck disable=SC2046 # one word a member
  [[ -z $missing ]] || is_allowed "${MAY_BE_AWAY:-}" $(words "$out")
}

# This job runs in the image that the members are to run, so its server can check the settings.
refuse_bad_settings() {
  local answer name own=(--socket=/tmp/socket --pid-file=/tmp/pid)
  for name in datadir tmpdir innodb-tmpdir replica-load-tmpdir; do own+=("--$name=/tmp"); done
  if answer=$(mysqld --defaults-file=/quorum/configuration/my.cnf "${own[@]}" --log-error-verbosity=2 --validate-config 2>&1); then
    # The server only warns, and uses another value: for one out of range, and for a word that is no boolean.
    answer=$(sed -nE "s/.* option ('[^']*'): .*value ([^ ]*) adjusted to ([0-9.]*[0-9]).*/\1 would be \3 and not \2/p
      s/.* option ('[^']*'): boolean value '(.*)' was not recognized.*/\1 would be OFF and not \2 (write ON or OFF)/p" <<<"$answer" |
      sed -E ":name; s/^('[^'-]*)-/\1_/; t name" | sed -nE "/^($(wanted_names | tr , '|')) /p" | sort -u | paste -s -d ';')
    [[ -z $answer ]] || refuse "MySQL would change these settings: $answer. No member was touched; correct quorum:settings."
    return
  fi
  answer=$(sed -nE '/Aborting/d; s/.*\[ERROR\] (\[[^]]*\] )*(.*[^.])[.]*$/\2/p' <<<"$answer" | paste -s -d ';')
  refuse "MySQL does not start with these settings: $answer. No member was touched; correct quorum:settings."
}

# --validate-config does not check the time zone. A server's tables have the zones of the image that created the first server.
refuse_unknown_zone() {
  local answer
  answer=$(sql_at "$(address_of "$record_primary")" 2>&1 <<<"SET time_zone='$TIME_ZONE'") || [[ $answer != *'ERROR 1298'* ]] ||
    refuse "MySQL does not start with default_time_zone $TIME_ZONE: this cluster has no zone of that name." \
      "No member was touched; write an offset into quorum:settings, such as +02:00."
}

# A value of SET PERSIST takes precedence over the option files. The status shows that for a member that does not answer now.
refuse_persisted_settings() {
  local member names
  [[ -n $(wanted_settings) ]] || return 0
  for member in $(words "$record_members"); do
    names=$(sql_at "$(address_of "$member")" 2>/dev/null <<<"SELECT variable_name FROM performance_schema.persisted_variables
      WHERE variable_name IN ($(wanted_names)) ORDER BY 1") || continue
    [[ -z $names ]] || refuse "$member would ignore quorum:settings for ${names//$'\n'/, }, which SET PERSIST has set there." \
      "No member was touched. Run RESET PERSIST with each name on $member, and pulumi up again."
  done
}

missing='' out=''
refuse_bad_settings
read_record
: "${FIRST:=$(annotation first)}"
stop_if_superseded
end_if_checked
if [[ -z $record_cluster_id ]]; then
  note_checked
  log 'done: no cluster yet'
  exit 0
fi
[[ -z ${TIME_ZONE:-} ]] || refuse_unknown_zone
refuse_persisted_settings
step 'check that all members but the first take part and are caught up'
# shellcheck disable=SC2046 # one word a member
wait_until "$SECONDS_FOR_MEMBERS" 'members that are away' others_are_in ||
  refuse "members would be restarted while others are away: $missing. Nothing was touched." \
    "Repair them first; or, if this update repairs them, allow it: $(allow membersAway $(words "$out"))"
[[ -z $missing ]] || log "goes on without $missing, as quorum:allowChanges says"
note_checked
log 'done'
