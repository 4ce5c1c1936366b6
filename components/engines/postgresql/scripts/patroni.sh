# Access to Patroni's REST API, to Patroni's objects in Kubernetes, and to PostgreSQL. Passwords come from files: none is ever an argument
# or an environment variable. Sourced by PostgreSQL's other scripts, after record.sh if they use that.
# shellcheck shell=bash
source "${BASH_SOURCE%/*}/connect.sh"

# Debian's psql is a wrapper that needs Perl, which not every image has. So the folder of the cluster's major version comes first.
for each in /usr/lib/postgresql/${QUORUM_MAJOR:-*}/bin; do PATH=$each:$PATH; done

# The folder with the members' certificate and the CA's certificate (shared/certificates.sh).
readonly CERTIFICATES=${QUORUM_CERTIFICATES:-/quorum/certificates}
readonly AUTHORITY=$CERTIFICATES/ca.crt

# Sends a request to a member's Patroni. A request that changes something needs a password and a client certificate. Every request verifies
# the server, so that only a member can get the password.
rest() { # METHOD HOST PATH [BODY]
  http --cacert "$AUTHORITY" --cert "$CERTIFICATES/node.crt" --key "$CERTIFICATES/node.key" \
    --connect-timeout 3 --max-time "${REST_SECONDS:-5}" --request "$1" \
    --config <([[ $1 == GET ]] || printf 'user = "quorum:%s"\n' "$(secret patroni-password)") \
    ${4:+--header 'Content-Type: application/json' --data "$4"} \
    "https://$2:8008/$3"
}

# Calls the function QUESTION of patroni.py. Every image with Patroni has Python, but not every one has jq.
json() { python3 "${BASH_SOURCE%/*}/patroni.py" "$@"; } # QUESTION [ARGUMENT...] <JSON

# Prints one of Patroni's ConfigMaps: config, leader, sync or failover. Fails when it does not exist or the API server does not answer.
patronis() { kube GET "$(configmap_url "$1")?pretty=false" 2>/dev/null; } # OBJECT
configmap_url() { echo "${RECORD_URL%%/apis/*}/api/v1/namespaces/$QUORUM_NAMESPACE/configmaps/$QUORUM_CLUSTER-$1"; }
# Sets REPLY to the ConfigMap, or to nothing when it does not exist. Fails only when the API server does not answer.
find_patronis() { # OBJECT
  if REPLY=$(patronis "$1"); then return; fi
  [[ $REPLY == *'"code":404'* ]] && REPLY=''
}
is_missing() { find_patronis "$1" && [[ -z $REPLY ]]; } # OBJECT

# Changes Patroni's settings where they differ. They are in a ConfigMap that every member's Patroni reads, whichever member leads. Fails
# when the ConfigMap does not exist. The REST API must not be used for this: when no member leads, a request to it can result in two leaders
# (cluster.sh, members_now).
configure() { # SETTINGS as JSON; null removes a value
  local config change
  config=$(patronis config) || return 1
  change=$(json change_of "$1" <<<"$config" 2>/dev/null) || return 1
  [[ -z $change ]] || kube PATCH "$(configmap_url config)" "$change" >/dev/null
}
# Ends Patroni's pause, which is left from a removal of the whole database (stop-together.sh). During the pause, no member starts its server
# or replaces a lost leader.
resume_patroni() { configure '{"pause":null}'; }

# Writes a password file for libpq, which accepts only plain files that no other user can read.
password_file() { # FILE USER KEY
  (umask 077 && printf '*:*:*:%s:%s\n' "$2" "$(secret "$3")" >"$1")
}

# Prints connection parameters that verify the server. With channel binding a client authenticates only to a server that knows the password
# and is the other end of the same TLS connection (https://www.postgresql.org/docs/18/libpq-connect.html, channel_binding).
verified() { echo "sslmode=verify-full sslrootcert=$AUTHORITY channel_binding=require connect_timeout=5"; }

# Start-up options, which take precedence over the settings of a database's owner. ../session-options.ts has the same, with the reasons.
readonly SESSION_OPTIONS="-c search_path=pg_catalog,pg_temp -c role=none -c row_security=off -c local_preload_libraries= \
-c client_encoding=UTF8 -c standard_conforming_strings=on -c array_nulls=on -c transform_null_equals=off \
-c DateStyle=ISO,MDY -c IntervalStyle=postgres -c TimeZone=UTC -c extra_float_digits=1 -c bytea_output=hex -c quote_all_identifiers=off \
-c client_min_messages=warning \
-c statement_timeout=0 -c lock_timeout=0 -c transaction_timeout=0 -c idle_in_transaction_session_timeout=0 -c idle_session_timeout=0 \
-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed -c synchronous_commit=on"

# The only way in which scripts run SQL. SQL_SECONDS is its time limit. Errors are terse: otherwise psql also prints the statement that
# failed, which may contain a password's verifier.
sql() { # CONNECTION [OPTION...] <SQL
  local connection=$1
  shift
  PGOPTIONS=$SESSION_OPTIONS ${SQL_SECONDS:+timeout "$SQL_SECONDS"} psql "$connection" \
    --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --set=VERBOSITY=terse "$@"
}

# As superuser, on this member's own server.
sql_here() { sql 'host=/run/postgresql dbname=postgres user=postgres' "$@"; } # [OPTION...] <SQL

# Prints what PostgreSQL stores of a password. Statements contain this verifier in place of the password.
verifier() { python3 "${BASH_SOURCE%/*}/verifier.py"; } # <PASSWORD
