#!/usr/bin/env bash
# An interactive client for the write Service, as the application's user. Arguments are passed to mysql. With --root as the first argument
# it connects as root to this member's own socket. The client pod has no such socket.
set -euo pipefail
source "${BASH_SOURCE%/*}/sql.sh"
# The vendor's image sets no locale. mysql would then take the input for latin1, and store broken text.
export LC_ALL=C.UTF-8
if [[ ${1:-} == --root ]]; then
  [[ -e $SOCKET ]] || {
    echo "root can connect only through a member's own socket: run this in the container mysql of a member" >&2
    exit 1
  }
  exec mysql --defaults-extra-file=<(printf '[client]\nuser=root\npassword=%s\nsocket=%s\n' "$(secret root-password)" "$SOCKET") "${@:2}"
fi
exec mysql \
  --defaults-extra-file=<(printf '[client]\nuser=%s\npassword=%s\n%s\n' "$QUORUM_DATABASE" "$(secret app-password)" "$(verified)") \
  --connect-timeout=10 --host="$(write_service)" --database="$QUORUM_DATABASE" "$@"
