#!/usr/bin/env bash
# An interactive client for the application's user, on any ready member. With --admin, in a member's container: for root, by its
# certificate. Further arguments go to the command `sql`.
set -euo pipefail
if [[ ${1:-} == --admin ]]; then
  exec bash "${BASH_SOURCE%/*}/kwbase.sh" sql --certs-dir=/run/quorum/certificates --host=localhost:26257 --database="$QUORUM_DATABASE" "${@:2}"
fi
login=$QUORUM_DATABASE:$(</quorum/credentials/app-password)
host=$QUORUM_CLUSTER.$QUORUM_NAMESPACE.svc.$QUORUM_CLUSTER_DOMAIN:26257
# The client warns about the keys beside a CA's certificate.
install -D -m 0644 /quorum/certificates/ca.crt /tmp/authority/ca.crt
# The URL is in the environment, because other processes can see arguments.
export KWBASE_URL="postgresql://$login@$host/$QUORUM_DATABASE?sslmode=verify-full&sslrootcert=/tmp/authority/ca.crt"
exec bash "${BASH_SOURCE%/*}/kwbase.sh" sql "$@"
