#!/usr/bin/env bash
# An interactive client for the write Service, as the application's user. Arguments are passed to mysql. With --admin as the first argument
# it connects to this member as the administrator (../applier.ts). With --admin --root it has all privileges, in a read-only session: the
# replicas would refuse some of its statements. No password is an argument or an environment variable.
set -euo pipefail
readonly RUN=/run/mysqld AUTHORITY=--ssl-ca=/quorum/certificates/ca.crt
# The vendor's image sets no locale. mysql would then take the input for latin1, and store broken text.
export LC_ALL=C.UTF-8
login() { printf '[client]\nuser=%s\npassword=%s\n' "$1" "$(<"/quorum/credentials/$2-password")"; } # USER ACCOUNT

if [[ ${1:-} == --admin ]]; then
  [[ -e $RUN/mysqld.sock ]] || { echo "the administrator can connect only beside a server: run this in the container mysql of a member" >&2; exit 1; }
  shift
  by_port=(quorum_admin root) by_socket=(quorum_admin root)
  if [[ ${1:-} == --root ]]; then
    by_port=(quorum admin) by_socket=(root root)
    set -- --init-command='SET transaction_read_only=ON' "${@:2}"
  fi
  # Applications cannot use up the connections of the reserved port. The socket also works with an expired certificate.
  port=(--host="$(<$RUN/address)" --port=33062 --ssl-mode=VERIFY_CA "$AUTHORITY")
  if mysql --defaults-extra-file=<(login "${by_port[@]}") "${port[@]}" --connect-timeout=5 --execute='DO 0' </dev/null &>/dev/null; then
    exec mysql --defaults-extra-file=<(login "${by_port[@]}") "${port[@]}" "$@"
  fi
  exec mysql --defaults-extra-file=<(login "${by_socket[@]}") --socket=$RUN/mysqld.sock "$@"
fi
exec mysql --defaults-extra-file=<(login "$QUORUM_DATABASE" app) --ssl-mode=VERIFY_IDENTITY "$AUTHORITY" \
  --connect-timeout=10 --host="$QUORUM_CLUSTER.$QUORUM_NAMESPACE.svc.$QUORUM_CLUSTER_DOMAIN" --database="$QUORUM_DATABASE" "$@"
