# What every job needs: progress messages, bounded waits, and refusals that end the job at once. Sourced after record.sh.
# "From the plan" in a comment means: environment variables that the Pulumi program sets for the job.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh
source "${BASH_SOURCE%/*}/remotes.sh"

step() {
  if record_read; then stop_if_superseded; fi
  log "== $*"
}
refuse() { log "REFUSED: $*"; exit 1; }

# Logs the command whose failure ends the job. In a subshell a failure does not end the job, so nothing is logged there.
set -E
trap '[[ $BASH_SUBSHELL != 0 ]] || log "failed in ${BASH_SOURCE[0]##*/}, line $LINENO: ${BASH_COMMAND%%$'"'\\n'"'*}"' ERR

# Compares quorum:clusterDomain with the DNS domain that the kubelet writes into each pod's search list. With a wrong domain members would
# not find one another, unless the name server knows both domains.
check_domain() {
  local word searched domain
  while read -r word searched; do
    [[ $word == search && $searched =~ (^|[[:space:]])$QUORUM_NAMESPACE\.svc\.([^[:space:]]+) ]] || continue
    domain=${BASH_REMATCH[2]%.}
    [[ $domain == "$QUORUM_CLUSTER_DOMAIN" ]] || getent hosts "kubernetes.default.svc.$QUORUM_CLUSTER_DOMAIN" &>/dev/null ||
      refuse "the DNS domain of this Kubernetes is $domain, and quorum:clusterDomain is $QUORUM_CLUSTER_DOMAIN:" \
        "pulumi config set quorum:clusterDomain $domain"
  done <"${QUORUM_RESOLV_CONF:-/etc/resolv.conf}"
}
[[ -z ${QUORUM_CLUSTER_DOMAIN:-} ]] || check_domain

# Prints the progress of a wait, as the end of a sentence. Engines that know how much data is copied redefine it.
how_far() { :; } # COMMAND... that is waited for

# A command that is waited for calls this when data has moved. The time limit of the wait then starts again.
moved_at=0
moves_on() { moved_at=$SECONDS; }

# Runs COMMAND every second until it succeeds, for SECONDS at most. Logs every 10 s what it waits for. When data has moved, the time limit
# starts again, with STANDSTILL seconds if that is set.
wait_until() { # SECONDS WHAT COMMAND...
  local end=$((SECONDS + $1)) standstill=${STANDSTILL:-$1} what=$2 reported=$SECONDS far='' now
  shift 2
  until "$@"; do
    if ((SECONDS >= end && SECONDS >= moved_at + standstill)); then
      log "gave up: $what"
      return 1
    fi
    if ((SECONDS >= reported + 10)); then
      now=$(how_far "$@")
      log "still waiting: $what$now"
      if [[ $now != "$far" ]]; then moves_on; fi
      far=$now
      reported=$SECONDS
      if record_read; then stop_if_superseded; fi
    fi
    sleep 1
  done
}

# Waits like wait_until, but for as long as the job may run: TIMEOUT seconds since its start, or since data has moved. After that the job
# ends with a refusal, because another attempt would only wait again.
await() { # WHAT COMMAND...
  local seconds=$((TIMEOUT - SECONDS + moved_at)) what=$1
  shift
  STANDSTILL=$TIMEOUT wait_until "$((seconds > 0 ? seconds : 0))" "$what" "$@" ||
    refuse "$what within $TIMEOUT seconds. No disk was deleted; run pulumi up again when that is fixed."
}

# Reads the record. If the API server does not answer, the job waits until it does.
read_record() { await 'the cluster record could not be read' record_read; }

# Succeeds when no newer update has replaced this job, and ends the job when one has. Jobs call this before each attempt to change something
# outside of the record, because a wait checks for a newer update only every 10 s.
is_newest() { record_read && stop_if_superseded; }

# Changes the record. When another writer was faster, the change is worked out again from the newer record.
record_change() { # FUNCTION that prints NAME=VALUE arguments, one a line, from the record_* variables
  local -a changes
  local attempt
  for attempt in 1 2 3 4 5 6 7 8 9 10; do
    if record_read; then
      mapfile -t changes < <("$@")
      ((${#changes[@]})) || return 0
      record_write "${changes[@]}" && return 0
    fi
    sleep 1
  done
  log "the cluster record could not be written in $attempt attempts"
  return 1
}

# Ends the job that checks members before a restart, if these pods have already passed the check. The job also runs when no pod changes:
# when an entry of quorum:allowChanges is removed, or when a refused update is taken back.
end_if_checked() {
  [[ -n ${QUORUM_PLAN:-} && $(annotation checked) == "${QUORUM_PLAN#*=}" ]] || return 0
  log 'done: no pod has changed since the last check'
  exit 0
}
checked() { echo "checked=${QUORUM_PLAN#*=}"; }
note_checked() { [[ -z ${QUORUM_PLAN:-} ]] || record_change checked; }

words() { echo "${1//,/ }"; }

# Succeeds when LIST has every NAME, or is *. LIST has what quorum:allowChanges allows for a rule (from the plan, comma separated).
is_allowed() { # LIST NAME...
  local name
  (($# > 1)) || return 1
  for name in "${@:2}"; do [[ $1 == '*' ]] || list_has "$1" "$name" || return 1; done
}
# Prints the configuration that allows a refused change, for these names only.
allow() { # RULE NAME...
  local IFS=,
  echo "quorum:allowChanges [\"$1:${*:2}\"]"
}

# Refuses to retire half of the members or more. The change rules of the program compare two configurations. This function compares the plan
# with the members that exist. From the plan: MEMBERS and MAY_LEAVE (comma separated).
check_leavers() {
  local member leaving='' present=0 count=0
  read_record
  stop_if_superseded
  for member in $(words "$record_members"); do
    present=$((present + 1))
    list_has "$MEMBERS" "$member" && continue
    count=$((count + 1))
    leaving=$(list_add "$leaving" "$member")
  done
  # shellcheck disable=SC2046 # one word a member
  ((count * 2 < present || count == 0)) || is_allowed "${MAY_LEAVE:-}" $(words "$leaving") ||
    refuse "$count of the cluster's $present members are not in the plan ($(words "$leaving")): half or more would leave at once." \
      "Nothing was removed. If that is meant: $(allow majorityLeaves $(words "$leaving"))."
}

# Prints the preferred leader for record_change. Members read it in the record when they elect a leader. From the plan: PRIMARY.
preferred() { [[ $(annotation preferred) == "$PRIMARY" ]] || echo "preferred=$PRIMARY"; }

# How long a job waits for a full disk to have room, in seconds. After a disk has grown, its member notices that at its next check
# (disk.sh), and removes itself from the record's list of full disks.
readonly ROOM_SECONDS=30
has_room() { record_read && ! list_has "$(annotation full)" "$1"; }
await_room() { # MEMBER
  wait_until "$ROOM_SECONDS" "the disk of $1 is full" has_room "$1" ||
    refuse "the disk of $1 is full: it cannot lead. Give it room (quorum:storage.size), or let another member lead (quorum:primary)."
}
