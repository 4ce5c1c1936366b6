#!/usr/bin/env bash
# The database container: runs mysqld, and restarts it when mysqld asks for that (after CLONE, exit code 16) or when the agent does.
set -uo pipefail
source "${BASH_SOURCE%/*}/sql.sh"
source "${BASH_SOURCE%/*}/disk.sh"

readonly DISK=${QUORUM_DISK:-/var/lib/mysql}

# mysqld restarts itself only under a supervisor. It recognises one by this variable, which has the process id of its parent.
export MYSQLD_PARENT_PID=$$
child=''
stopping=''
trap 'stopping=1; [[ -n $child ]] && kill -TERM "$child"' TERM INT
# The agent ends when it sees this file (agent/main.ts).
readonly ENDED=/run/mysqld/ended
rm -f "$ENDED"
trap 'echo -n "$stopping" >"$ENDED"' EXIT

# The directory for temporary files, on the member's disk. It is emptied before each start of the server.
readonly TEMPORARY=$DISK/tmp

# The allocator returns freed memory to the system. Otherwise the server would keep the peak of one large transaction. Builds of mysqld use
# one of two allocators: glibc's, whose thresholds do not grow once they are set, and tcmalloc (Debian).
export MALLOC_MMAP_THRESHOLD_=262144 MALLOC_TRIM_THRESHOLD_=262144 MALLOC_ARENA_MAX=4
export TCMALLOC_AGGRESSIVE_DECOMMIT=true TCMALLOC_MAX_TOTAL_THREAD_CACHE_BYTES=16777216

# The agent writes a reason into this pipe when the server must restart without waiting for anything. The server is killed
# and restarted inside of the container, because the kubelet delays the second restart of a container.
readonly RESTART=/run/mysqld/restart ASKED=/run/mysqld/restart-asked SERVER=/run/mysqld/server
rm -f "$RESTART"
mkfifo -m 600 "$RESTART"
while true; do
  read -r reason <"$RESTART" || continue
  echo "mysqld is killed and started again: $reason" >&2
  touch "$ASKED"
  kill -KILL "$(<"$SERVER")"
done &

# Each server runs these statements before it accepts connections, and writes them into no binary log. So they also apply to accounts that
# came with a copy of another member, and to expired ones.
readonly ACCOUNTS=/run/mysqld/accounts.sql
cat >"$ACCOUNTS" <<SQL
SET sql_log_bin=0;
ALTER USER IF EXISTS root@localhost, quorum@'%', replication@'%', clone@'%' WITH MAX_USER_CONNECTIONS 100000 $FOR_MACHINES;
ALTER USER IF EXISTS '$QUORUM_DATABASE'@'%' $FOR_MACHINES;
SQL

# The server gets the settings of its pod (QUORUM_SETTINGS), or does not start. The mounted settings.cnf is for the job that checks new
# settings (upgrade-check.sh), and keeps refused ones until they are corrected. A pod is replaced only after that check.
OPTIONS=$(options_file "${QUORUM_SETTINGS:-}")
readonly OPTIONS
write_options() {
  grep -v '/settings\.cnf$' /quorum/configuration/my.cnf
  printf '[mysqld]\nreport_host = %s\n%s' "$QUORUM_ADDRESS" "${QUORUM_SETTINGS:-}"
} >"$OPTIONS"

# Prints the size of one binary log file. Only whole files can be removed, so it is a hundredth of the disk, from 16 to 256 MiB. It depends
# on the real size of the disk and not on the configuration, so that a growing disk restarts no member.
binlog_bytes() {
  local _ size
  read -r _ size < <(space) || size=0
  size=$((size / 100 >> 20))
  ((size > 16)) || size=16
  ((size < 256)) || size=256
  echo "$((size << 20))"
}

# Succeeds when the server has enough free space to start.
can_start() { has_free $((16 << 20)); }

# The agent removes the file STARTING when the server answers. Until then it judges the start by the server's processor time (fields 14 and
# 15 of /proc/PID/stat), which it cannot see from its own container.
readonly STARTING=/run/mysqld/starting PROGRESS=/run/mysqld/progress
show_progress() { # PID
  while [[ -e $STARTING ]] && cut -d ' ' -f 14,15 "/proc/$1/stat" >"$PROGRESS" 2>/dev/null; do sleep 5; done
}

while true; do
  # A killed server leaves the lock of its socket, with its process id. In a restarted container another process may have that id, and the
  # server would refuse to start.
  rm -f "$ASKED" "$SERVER" "$PROGRESS" "$SOCKET.lock"
  touch "$STARTING"
  mkdir -p "$TEMPORARY"
  rm -rf "${TEMPORARY:?}"/*
  write_options
  if ! can_start; then echo "The disk is full: the server waits for room to start." >&2; fi
  until can_start; do
    sleep 2
    [[ -z $stopping ]] || exit 0
  done
  mysqld --defaults-file="$OPTIONS" --init-file="$ACCOUNTS" \
    --server-id="$QUORUM_SERVER_ID" --max-binlog-size="$(binlog_bytes)" \
    --ssl-ca="$CERTIFICATES/ca.crt" --ssl-cert="$CERTIFICATES/node.crt" --ssl-key="$CERTIFICATES/node.key" &
  child=$!
  echo "$child" >"$SERVER"
  show_progress "$child" &
  while true; do
    wait "$child"
    code=$?
    # `wait` returns early when the trap runs. The server has ended only when its process is gone.
    kill -0 "$child" 2>/dev/null || break
  done
  if [[ -n $stopping || $code -ne 16 && ! -e $ASKED ]]; then
    exit "$code"
  fi
  [[ -e $ASKED ]] || echo "The server asked to be restarted." >&2
done
