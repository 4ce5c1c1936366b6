# PostgreSQL's settings from quorum:settings. A server in this pod tries them before any member gets them. Then Patroni gives them to the
# members, whose servers restart where a setting needs it. Sourced by membership.sh.
# shellcheck shell=bash disable=SC2153 # MEMBERS and MEMORY come from the plan

# The record has a hash of quorum:settings and their names (quorum.dev/settings). By the names, settings that were removed get PostgreSQL's
# defaults again. The names are written before Patroni gets the values, and the hash when the values are in force. So after an interrupted
# job, the next one continues.
wanted_settings='' # HASH,NAMES; empty without settings
name_settings() {
  [[ -z ${TUNED:-} ]] || wanted_settings=$(sha256sum <<<"$TUNED" | cut -c -16),$(json names <<<"$TUNED" | paste -s -d ,)
}
are_in_force() { [[ $(annotation settings) == "$wanted_settings" ]]; }
settings_on_trial() {
  local name names=${wanted_settings#*,}
  ! are_in_force || return 0
  for name in $(names_before); do names=$(list_add "$names" "$name"); done
  echo "settings=-,$names"
}
names_before() {
  local before
  before=$(annotation settings)
  words "${before#*,}"
}
settings_in_force() { echo "settings=$wanted_settings"; }

# --- the trial -----------------------------------------------------------------------------------------------------------
# The data directory of the trial. It has the path of a member's data directory, because a setting may name files beside that.
readonly TRIAL=/quorum/data/pgdata SAID=/tmp/trial.log
# Time for the server to start, on a busy machine. A server that cannot start ends at once.
readonly TRIAL_SECONDS=300

refuse_bad_settings() {
  local wrong
  name_settings
  if [[ -z $wanted_settings ]] || are_in_force; then return; fi
  step "try PostgreSQL's settings with a server in this pod"
  initdb --pgdata="$TRIAL" --username=postgres --auth=trust --no-sync --set=huge_pages=off >/dev/null
  try_settings
  wrong=$REPLY
  # These files count towards this pod's memory.
  rm -rf "$TRIAL"
  [[ -z $wrong ]] || refuse "PostgreSQL does not take these settings: $wrong. Nothing was changed; correct quorum:settings."
}
# Sets REPLY to what is wrong with the settings, or to nothing. `postgres -C` reports every bad value, but loads no library and opens no
# file. So a server is started, too.
try_settings() {
  local options own each numbers size small=() wrong=''
  mapfile -t options < <(json options <<<"$TUNED")
  for each in "${options[@]}"; do
    each=${each#--}
    postgres -D "$TRIAL" -C "${each%%=*}" -c "$each" &>"$SAID" || wrong+="${wrong:+; }$(server_error)"
  done
  REPLY=$wrong
  [[ -z $wrong ]] || return 0
  mapfile -t own < <(json own_options </quorum/configuration/patroni.yml)
  # This pod has no certificate, and the trial must send nothing to an archive.
  options+=(--ssl=off --archive_mode=off --listen_addresses= --unix_socket_directories=/tmp)
  # The memory that a member would need is only computed: this pod is smaller.
  size=$(postgres -D "$TRIAL" "${own[@]}" "${options[@]}" -C shared_memory_size 2>"$SAID") || { REPLY=$(server_error); return; }
  if ((size > MEMORY)); then
    REPLY="they take $size MB of shared memory, and a member has only $MEMORY MB of memory (quorum:resources.memory)"
    return
  fi
  # Leaves out numbers that need a restart, such as max_connections: they may be too large for this pod, and right for a member.
  numbers=$(postgres --describe-config | awk -F '\t' '$2 == "postmaster" && $4 == "INTEGER" { print $1 }' | paste -s -d ,)
  for each in "${options[@]}"; do
    each=${each#--}
    list_has "$numbers" "${each%%=*}" || small+=("--$each")
  done
  if ! pg_ctl start --pgdata="$TRIAL" --wait --timeout="$TRIAL_SECONDS" --options="${small[*]@Q}" &>"$SAID" ||
    ! sql 'host=/tmp dbname=postgres user=postgres' <<<'SELECT 1' &>>"$SAID"; then
    REPLY=$(server_error)
  fi
  pg_ctl stop --pgdata="$TRIAL" --mode=immediate &>/dev/null || true
}
# The server's own error message, or the last line of the log.
server_error() {
  local fatal
  fatal=$(sed -n 's/.*FATAL:  //p' "$SAID" | head -n 1)
  echo "${fatal:-$(tail -n 1 "$SAID")}"
}

# Refuses a max_prepared_transactions below the number of prepared transactions. PostgreSQL accepts it, but then no server with these
# transactions starts again. [Seen: the leader loses its leadership, and so does the next one.]
refuse_fewer_prepared() {
  local primary prepared allowed=0
  if are_in_force || ! list_has "$wanted_settings,$(annotation settings)" max_prepared_transactions; then return; fi
  primary=$(leader) && [[ -n $primary ]] || return 0
  [[ -z $wanted_settings ]] || allowed=$(json prepared_transactions <<<"$TUNED")
  prepared=$(sql_at "$primary" postgres <<<'SELECT count(*) FROM pg_prepared_xacts') ||
    refuse "$primary does not say how many transactions are prepared. Nothing was changed; run pulumi up again when it answers."
  ((prepared <= allowed)) ||
    refuse "$prepared transactions are prepared, and with max_prepared_transactions $allowed no server that has them starts. Nothing was" \
      "changed; end them by COMMIT PREPARED or ROLLBACK PREPARED, or allow as many in quorum:settings."
}

# --- given to Patroni ----------------------------------------------------------------------------------------------------
give_settings() {
  local name parameters=${TUNED:-}
  ! are_in_force || return 0
  record_change settings_on_trial || return 1
  parameters=${parameters#\{} parameters=${parameters%\}}
  for name in $(names_before); do list_has "$wanted_settings" "$name" || parameters+="${parameters:+,}\"$name\":null"; done
  if_newest configure "{\"postgresql\":{\"parameters\":{$parameters}}}"
}

# --- in force ------------------------------------------------------------------------------------------------------------
# Time for two iterations of Patroni's loop. By then each member has reloaded its server, or reports that a setting needs a restart.
readonly RELOAD_SECONDS=7
# Time for the restart of a server, with a last checkpoint: as long as a member's grace period.
readonly RESTART_SECONDS=300
says_state() { REPLY=$(ask "$1" patroni 2>/dev/null); } # MEMBER
waits_for_restart() { # MEMBER
  await "$1 does not say whether a setting needs a restart" says_state "$1"
  json waits_for_restart <<<"$REPLY"
}
restart_server() { # MEMBER
  local ports=("$POOLED_READS") answered=true
  if leads "$1"; then ports+=("$POOLED_WRITES"); fi
  pause_pooler "${ports[@]}"
  REST_SECONDS=$RESTART_SECONDS rest POST "$(address_of "$1")" restart '{"restart_pending":true}' >/dev/null 2>&1 || answered=false
  resume_pooler "${ports[@]}"
  # This does not check whether the server needs a second restart: put_settings_in_force has two rounds.
  [[ $answered == true ]]
}
put_settings_in_force() {
  local member primary
  read_record
  ! are_in_force || return 0
  step "change PostgreSQL's settings"
  # Twice, because followers accept fewer connections only after the leader has done so.
  for _ in 1 2; do
    sleep "$RELOAD_SECONDS"
    await "the cluster has no leader" has_leader
    primary=$(leader)
    for member in $(words "$(list_add "$(list_drop "$MEMBERS" "$primary")" "$primary")"); do
      waits_for_restart "$member" || continue
      step "restart the server of $member in its pod: a setting needs it"
      await "the server of $member does not restart" restart_server "$member"
      await "$member does not stream from the primary" streams "$member"
    done
  done
  for member in $(words "$MEMBERS"); do
    await "$member answers no SQL" find_untaken "$member"
    [[ -z $REPLY ]] || refuse "PostgreSQL does not take these settings: $REPLY. The log of $member says why, unless ALTER SYSTEM has" \
      "set them there. Correct quorum:settings, or run ALTER SYSTEM RESET on $member, and run pulumi up again."
  done
  record_change settings_in_force
}
# Sets REPLY to the names of settings that are not in force on a member. Those that this session sets for itself (`client`) hide the
# server's value; the trial has accepted it.
find_untaken() { # MEMBER
  REPLY=''
  [[ -n $wanted_settings ]] || return 0
  REPLY=$(sql_at "$1" postgres <<SQL
SELECT string_agg(given.name, ', ')
  FROM unnest(string_to_array('${wanted_settings#*,}', ',')) AS given (name) LEFT JOIN pg_settings s ON lower(s.name) = lower(given.name)
  WHERE s.pending_restart OR s.sourcefile LIKE '%/postgresql.auto.conf' OR CASE
    WHEN given.name LIKE '%.%' THEN current_setting(given.name, true) IS NULL
    ELSE coalesce(s.source, '') NOT IN ('configuration file', 'command line', 'client')
  END
SQL
  )
}
