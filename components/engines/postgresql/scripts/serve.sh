#!/usr/bin/env bash
# Start of the database container: waits until this member may start, writes Patroni's configuration, and executes Patroni.
#
# Patroni runs initdb only when its configuration has a section `bootstrap`. This script adds that section under three conditions: the
# membership job has named this member (quorum.dev/forming), the cluster record has no cluster yet, and the disk has no data, except from an
# interrupted attempt. So a cluster is never formed twice:
# - If the first member lost its disk while the others are away, it waits for a leader and copies its data.
# - If Patroni's own ConfigMaps are lost, a member with data recreates them, with its settings from patroni.dynamic.json.
set -euo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/member.sh"
source "${BASH_SOURCE%/*}/members.sh"
source "${BASH_SOURCE%/*}/admission.sh"
source "${BASH_SOURCE%/*}/patroni.sh"
source "${BASH_SOURCE%/*}/cluster.sh"
source "${BASH_SOURCE%/*}/passwords.sh"
source "${BASH_SOURCE%/*}/preference.sh"
source "${BASH_SOURCE%/*}/history.sh"
source "${BASH_SOURCE%/*}/election.sh"

readonly DISK=/quorum/data
readonly PGDATA=$DISK/pgdata
readonly OWNER=$DISK/quorum-member
# This file exists while this member forms the cluster. Until it is removed, PGDATA is incomplete.
readonly UNFINISHED=$DISK/quorum-forming
readonly RETURNED=$DISK/quorum-returned
readonly PRIVATE=/run/quorum
readonly SETTINGS=$PRIVATE/patroni

trap 'exit 0' TERM INT

# pg_basebackup writes the control file last, so data without this file is an incomplete copy.
has_data() { [[ -e $PGDATA/global/pg_control ]]; }
empty_disk() { rm -rf "$PGDATA"; }
# Patroni would also copy from a replica that has only taken the lock. This member would then vote for it (before-promotion.sh).
comes_in() {
  has_leader || { wait_because "has no data, and waits for a leader to copy from"; return 1; }
  [[ -e $PGDATA/PG_VERSION ]] || return 0
  log "$QUORUM_MEMBER removes an unfinished copy of the data"
  empty_disk
}
data_identity() { LC_ALL=C "$BIN/pg_controldata" "$PGDATA" | sed -n 's/^Database system identifier: *//p'; }

# Finds the programs of the data's major version, or of the planned one without data. An image may have several, and PATH names only one.
find_programs() {
  local major=$QUORUM_MAJOR
  if [[ -e $PGDATA/PG_VERSION ]]; then major=$(<"$PGDATA/PG_VERSION"); fi
  BIN=/usr/lib/postgresql/$major/bin
  [[ -x $BIN/postgres ]] || BIN=$(dirname "$(command -v postgres || echo /nowhere/postgres)")
  until [[ $("$BIN/postgres" --version 2>/dev/null) == *" $major"[.a-z]* ]]; do
    wait_because "needs PostgreSQL $major, and the image has $(echo /usr/lib/postgresql/*/bin). Name an image that has it (quorum:image)."
  done
}

# After an interrupted attempt, removes incomplete data. Patroni's key `initialize` has the database's identity once initdb is complete.
resume_forming() {
  local identity
  find_patronis config || return 1
  identity=$(sed -nE 's/.*"initialize":"([^"]*)".*/\1/p' <<<"$REPLY")
  if [[ $identity =~ ^[0-9]{10,}$ ]]; then return; fi
  empty_disk
  # Patroni runs no initdb while the key exists, and only the process that has set the key removes it.
  kube PATCH "$(configmap_url config)" '{"metadata":{"annotations":{"initialize":null}}}' >/dev/null 2>&1 || true
}

write_settings() {
  local host=$QUORUM_POD_IP
  [[ $host != *:* ]] || host="[$host]"
  rm -rf "$SETTINGS"
  mkdir -p "$SETTINGS"
  # Patroni merges the files of a folder in the order of their names.
  cp /quorum/configuration/patroni.yml "$SETTINGS/1-cluster.yml"
  cat >"$SETTINGS/2-member.yml" <<YAML
# Addresses, not names: members must find one another also when the API server is away, and DNS with it.
name: $HOSTNAME
restapi:
  connect_address: "$host:8008"
postgresql:
  connect_address: "$host:5432"
  bin_dir: "$BIN"
YAML
  note_passwords
  if [[ $forms == true ]]; then cp /quorum/configuration/form.yml "$SETTINGS/3-form.yml"; fi
  note_preference
}

# Patroni also keeps its settings beside the data. After a removal of the whole database, they still have its pause (stop-together.sh).
forget_pause() {
  local kept=$PGDATA/patroni.dynamic.json
  if [[ -e $kept ]]; then sed -i -e 's/, "pause": true//' -e 's/"pause": true, //' "$kept"; fi
}

# PostgreSQL refuses a data directory that its group may write to, as the kubelet makes it for fsGroup. It also refuses a lock file without
# a process id, which a crash can leave. No server runs in this container yet.
prepare_files() {
  if [[ -O $PGDATA ]]; then chmod 0700 "$PGDATA"; fi
  grep -qs '^[0-9]' "$PGDATA/postmaster.pid" || rm -f "$PGDATA/postmaster.pid"
  rm -f /run/postgresql/.s.PGSQL.*.lock
}

umask 077
check_owner
find_programs
await_admission
# Again, because admission may have emptied the disk.
find_programs
if has_data && [[ $forms == false ]]; then
  leave_other_history
  if has_data; then await_leader_or_election; fi
fi
write_settings
# Files that are newer than this one make Patroni reload (reload.sh).
touch "$PRIVATE/taken"
log "$QUORUM_MEMBER starts with $("$BIN/postgres" --version)$([[ $forms == false ]] || echo ', and forms the cluster')"
forget_pause
prepare_files
export BIN PATH="$BIN:$PATH"
exec patroni "$SETTINGS"
