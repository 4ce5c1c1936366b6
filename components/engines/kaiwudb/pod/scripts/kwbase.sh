#!/usr/bin/env bash
# Runs KaiwuDB's program with these arguments. For the server, it also limits the time of a drain.
set -u
# The program's libraries, as in the vendor's own deployment by YAML files.
export LD_LIBRARY_PATH=/kaiwudb/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
readonly PROGRAM=/kaiwudb/bin/kwbase
[[ $1 == start ]] || exec "$PROGRAM" "$@"

# Files of large queries stay behind when the server is killed (mmap_file.cpp).
rm -f "${TMPDIR:-/tmp}"/kwdb_*

# After this time the server is killed, however much of the grace period is left. Clients and leases have gone within 20 s. A drain then
# often continues for minutes, to hand over leadership that no node waits for, while other members wait for their turn. Members that were
# killed then lost nothing. `timeout` cannot do this: it ends with 125 when it is the first process of a container. Nor can the agent: no
# process in a container can kill the first one.
readonly DRAIN_SECONDS=35
"$PROGRAM" "$@" &
server=$!
trap 'kill -TERM "$server"; { sleep "$DRAIN_SECONDS"; kill -KILL "$server"; } &' TERM INT
while true; do
  code=0
  wait "$server" || code=$?
  # wait returns early when the trap runs.
  kill -0 "$server" 2>/dev/null || exit "$code"
done
