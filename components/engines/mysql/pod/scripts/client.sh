#!/usr/bin/env bash
# An interactive client for the write Service, as the application's user. Arguments are passed to mysql. With --admin as the first argument
# it connects as root to this member's own socket. No password is an argument or an environment variable.
set -euo pipefail
readonly SOCKET=/run/mysqld/mysqld.sock
# The vendor's image sets no locale. mysql would then take the input for latin1, and store broken text.
export LC_ALL=C.UTF-8
login() { printf '[client]\nuser=%s\npassword=%s\n' "$1" "$(<"/quorum/credentials/$2-password")"; } # USER ACCOUNT

if [[ ${1:-} == --admin ]]; then
  [[ -e $SOCKET ]] || { echo "root can connect only through a member's own socket: run this in the container mysql of a member" >&2; exit 1; }
  exec mysql --defaults-extra-file=<(login root root) --socket="$SOCKET" "${@:2}"
fi
exec mysql --defaults-extra-file=<(login "$QUORUM_DATABASE" app) --ssl-mode=VERIFY_IDENTITY --ssl-ca=/quorum/certificates/ca.crt \
  --connect-timeout=10 --host="$QUORUM_CLUSTER.$QUORUM_NAMESPACE.svc.$QUORUM_CLUSTER_DOMAIN" --database="$QUORUM_DATABASE" "$@"
