# What a member does before its database starts: waits, log messages, and the check that the disk is its own. Sourced after record.sh.
# shellcheck shell=bash

# containerd 2 allows 1024 open files unless a process asks for more, and mongod aborts at that limit.
ulimit -Sn hard

said=''
say_once() { [[ $said == "$*" ]] || log "$*"; said=$*; }

# Waits without starting a process, because a member may wait for hours. A signal is handled at the end of the wait.
exec {silence}<> <(:)
pause() { read -r -t "$1" -u "$silence" || true; } # SECONDS

# Waits for a second, and logs the reason if it is a new one.
wait_because() { # WHY...
  say_once "$QUORUM_MEMBER $*"
  pause 1
}

# A disk belongs to the first member that used it. From the script: OWNER (a file on the disk). The file is not truncated: on a
# full disk it would stay empty. An empty one is from a first start that failed.
check_owner() {
  while [[ -s $OWNER && $(<"$OWNER") != "$QUORUM_CLUSTER/$QUORUM_MEMBER" ]]; do
    wait_because "was given the disk of $(<"$OWNER"): it is not started"
  done
  until { printf '%s' "$QUORUM_CLUSTER/$QUORUM_MEMBER" 1<>"$OWNER"; } 2>/dev/null; do
    wait_because "cannot write to its disk: it is full, or another engine used it before, whose files belong to another user. It is not started"
  done
}

# Writes into the record which cluster's data is on this disk, for the membership job. From the script: data_identity.
report_found() { report "$(data_identity)"; }
report() { # IDENTITY, empty for an empty disk
  local entry=$QUORUM_MEMBER=$1
  list_has "$(annotation found)" "$entry" || record_write "found=$(list_add "$(annotation found)" "$entry")" || true
}
