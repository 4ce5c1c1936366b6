#!/usr/bin/env bash
# An interactive client for the application's user, on the primary. Arguments go to mongosh (for example --eval). With --admin as the first
# argument it connects as quorum to the primary, or in a member's pod to that member.
set -euo pipefail
if [[ ${1:-} == --admin ]]; then
  export ADMIN=true
  shift
fi
if (($# == 0)); then set -- --shell; fi
exec mongosh --norc --nodb --eval "void load('${BASH_SOURCE%/*}/client.js')" "$@"
