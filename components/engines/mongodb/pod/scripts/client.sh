#!/usr/bin/env bash
# An interactive client for the application's user, on the primary. Arguments go to mongosh (for example --eval). With --admin as the first
# argument it connects as quorum to the primary, or in a member's pod to that member. mongosh itself reads the password from its file.
set -euo pipefail
user=$QUORUM_DATABASE account=app database=$QUORUM_DATABASE
host=$QUORUM_CLUSTER.$QUORUM_NAMESPACE.svc.$QUORUM_CLUSTER_DOMAIN topology=replicaSet=$QUORUM_CLUSTER
if [[ ${1:-} == --admin ]]; then
  shift
  user=quorum account=admin database=admin
  if [[ -n ${QUORUM_MEMBER:-} ]]; then host=127.0.0.1 topology=directConnection=true; fi
fi
if (($# == 0)); then set -- --shell; fi
password="encodeURIComponent(require('fs').readFileSync('/quorum/credentials/$account-password', 'utf8').trim())"
place="$host:27017/$database?$topology&authSource=$database&tls=true&tlsCAFile=/quorum/certificates/ca.crt"
# The log of mongosh has every command, and would fill the pod's /tmp.
exec mongosh --norc --nodb --eval "void config.set('disableLogging', true)" --eval "void (db = connect('mongodb://$user:' + $password + '@$place'))" "$@"
