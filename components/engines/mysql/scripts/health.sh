#!/usr/bin/env bash
# The probes of pods from before the agent answered them. An update changes the mounted scripts of all pods at once, and replaces the pods
# one by one. Without this file, the kubelet would kill every server that still waits for its turn. No current pod uses it.
set -euo pipefail
source "${BASH_SOURCE%/*}/sql.sh"
readonly MAX_LAG=${QUORUM_MAX_LAG:?}
source "${BASH_SOURCE%/*}/replication.sh"

[[ ${1:?} != alive ]] || exit 0
answer=$(in_and_caught_up | sql_local)
[[ $answer == in ]]
