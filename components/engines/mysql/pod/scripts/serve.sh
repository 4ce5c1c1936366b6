#!/usr/bin/env bash
# Runs the server whose command line it is given. It restarts the server inside of the container, because the kubelet delays the second
# restart of a container: after CLONE (exit code 16), and when the agent asks. ../agent/own-server.ts has the other side of these files.
set -u
cd /run/mysqld || exit
# mysqld restarts itself only under a supervisor. It recognises one by this variable.
export MYSQLD_PARENT_PID=$$
server='' stopping=''
trap 'stopping=1; [[ -z $server ]] || kill -TERM "$server"' TERM INT

rm -f restart && mkfifo restart
while true; do
  read -r reason <restart || continue
  echo "mysqld is killed and started again: $reason" >&2
  touch restart-asked && kill -KILL "$(<server)"
done &

while [[ -z $stopping ]]; do
  bash "${BASH_SOURCE%/*}/ask.sh" prepare || { sleep 1; continue; }
  "$@" &
  server=$!
  echo "$server" >server
  [[ -z $stopping ]] || kill -TERM "$server"
  # The agent judges a start by the server's processor time, which it cannot see from its own container.
  while [[ -e starting ]] && cut -d ' ' -f 14,15 "/proc/$server/stat" >progress 2>/dev/null; do sleep 5; done &
  # `wait` returns early when the trap runs. The server has ended only when its process is gone.
  while wait "$server"; code=$?; kill -0 "$server" 2>/dev/null; do :; done
  [[ -z $stopping && ($code == 16 || -e restart-asked) ]] || exit "$code"
  server=''
done
