#!/usr/bin/env bash
# Runs the vendor's programs in the database's image, as the program in the pod's other container asks (../runner.ts). So Node.js never runs
# in a vendor's image, and the vendor's programs never see the other container's token and keys.
set -u
cd "${QUORUM_RUN:-/quorum/run}" || exit
PATH=${QUORUM_PROGRAMS:+$QUORUM_PROGRAMS:}$PATH
# containerd 2 allows 1024 open files unless a process asks for more, and mongod aborts at that limit.
ulimit -Sn hard
trap 'exit 0' TERM INT

rm -f requests
mkfifo requests
# Descriptor 4 is the container's log, for a server that outlives its command.
exec 3<>requests 4>&2
# By this value the program notices a restart of this container, which has ended all commands.
date +%s%N >starting && mv starting started

while read -r -u 3 id; do
  (
    mapfile -d '' command <"$id.command"
    "${command[@]}" <"$id.in" >"$id.out" 2>"$id.err" 3>&- &
    echo $! >"$id.pid"
    wait $! 2>/dev/null
    echo $? >"$id.ending" && mv "$id.ending" "$id.exit"
  ) &
  disown # Otherwise bash logs each command that is killed.
done
