# The cluster record: annotations on the EndpointSlice of the write Service, and the one address in that EndpointSlice.
# The API server orders all writes to it (optimistic locking by resourceVersion), so only one of two concurrent writers succeeds.
#   quorum.dev/cluster-id   identity of the cluster, written once, when it is formed
#   quorum.dev/made         when this record was created (Pulumi writes it)
#   quorum.dev/formed       true: a cluster existed already when this record was created (Pulumi writes it)
#   quorum.dev/primary      the member that leads
#   quorum.dev/preferred    the member that leads when all members are healthy
#   quorum.dev/members      members whose data is part of the cluster, comma separated
#   quorum.dev/planned      members that the newest update wants: no other member is admitted
#   quorum.dev/leaving      members that are leaving: they are not admitted (admission.sh)
#   quorum.dev/retired      members that have left for good: they are not admitted either
#   quorum.dev/returning    MEMBER=NUMBER: retired members that are planned again, and come back with an empty disk, once for each number
#   quorum.dev/found        MEMBER=CLUSTER: members whose disk has data of another cluster; CLUSTER is empty for an empty disk
#   quorum.dev/adopting     set until the data of an earlier stack is taken over: members with an empty disk report that too
#   quorum.dev/full         members whose disk is full: they must not lead (disk.sh)
#   quorum.dev/forming      the member on which the cluster is being formed, until that is done
#   quorum.dev/closing      since when the whole database is being removed: no member accepts writes (removal.sh)
#   quorum.dev/turn         the member that is about to stop, until it has started again: no other member stops before that (turns.sh)
#   quorum.dev/plan         the input of the newest update's membership job (Pulumi writes it)
#   quorum.dev/rotate       the number of the passwords that the newest update asks for (Pulumi writes it)
#   quorum.dev/outside      names outside of Kubernetes that the newest update wants in the members' certificate (Pulumi writes it)
#   quorum.dev/pods         the pods that the newest update wants (Pulumi writes it)
#   quorum.dev/checked      the pods for which the last check before a restart has passed
#   quorum.dev/first        the member that the newest update restarts first (Pulumi writes it)
#   quorum.dev/policy       set when there is an admission policy (Pulumi writes it)
#   quorum.dev/zones        zones that Quorum found, when quorum:zones names none; with quorum.dev/spread (Pulumi writes both)
# For single engines only:
#   quorum.dev/bootstrap    MySQL: the member that may start the group again when no member is in it
#   quorum.dev/switchover   MySQL: the next leader, while leadership moves. Only the membership job changes roles then
#   quorum.dev/settings     PostgreSQL: hash and names of the settings that its members took from quorum:settings
#   quorum.dev/positions    PostgreSQL: MEMBER=POSITION, how far the data of each member goes, while no member leads (election.sh)
#   quorum.dev/elected      PostgreSQL: the member with the newest data, until it leads
#   quorum.dev/timelines    PostgreSQL: NUMBER=BIRTH of the leader's newest timelines (history.sh)
#   quorum.dev/draining     PostgreSQL: members that are about to leave, and must confirm no more writes (preference.sh)
#   quorum.dev/copying      PostgreSQL: the member that could not follow the leader and is copied again (follow.sh)
#   quorum.dev/caches       KaiwuDB: the sizes that its caches were given last
# Sourced by other scripts. Needs QUORUM_NAMESPACE, QUORUM_RECORD and the token of the pod's service account. In a Kubernetes cluster
# without the record (layout cluster-per-zone) it uses the mounted access to the one that has it.
# shellcheck shell=bash

readonly OWN_ACCOUNT=/var/run/secrets/kubernetes.io/serviceaccount RECORD_ACCESS=${QUORUM_RECORD_ACCESS:-/quorum/record-access}
is_remote() { [[ -e $RECORD_ACCESS/server ]]; }
own_server="https://${KUBERNETES_SERVICE_HOST:-kubernetes.default.svc}:${KUBERNETES_SERVICE_PORT:-443}"
record_path="/apis/discovery.k8s.io/v1/namespaces/${QUORUM_NAMESPACE:?}/endpointslices/${QUORUM_RECORD:?}"
if is_remote; then readonly ACCOUNT=$RECORD_ACCESS; else readonly ACCOUNT=$OWN_ACCOUNT; fi
record_url() { if is_remote; then echo "$(<"$RECORD_ACCESS/server")$record_path"; else echo "$own_server$record_path"; fi; }
RECORD_URL=$(record_url)
# curl and openssl (lay-tools.sh): the image of a database may lack them.
readonly TOOLS=${QUORUM_TOOLS:-/quorum/tools}

log() { printf '%s %s\n' "$(date -u +%H:%M:%S)" "$*" >&2; }

# Prints the answer. Fails when the status is not a success.
http() { # OPTION... URL
  local answer status
  answer=$("$TOOLS/curl" --silent --show-error --write-out '\n%{http_code}' "$@") || return 1
  status=${answer##*$'\n'}
  answer=${answer%$'\n'*}
  printf '%s\n' "$answer"
  [[ $status == 2* ]] && return
  log "HTTP $status from ${*: -1} $(sed -nE 's/.*"message": ?"(([^"\\]|\\.)*)".*/\1/p' <<<"$answer")"
  return 1
}

# Token and body are passed through pipes, because other processes can read arguments.
# ACCOUNT is the path up to the names `token` and `ca.crt`: a directory with its slash, or DIRECTORY/ZONE. (remotes.sh).
kube_as() { # ACCOUNT METHOD URL [BODY]
  local account=$1 method=$2 url=$3 body=${4:-}
  printf '%s' "$body" | http --connect-timeout 2 --max-time 5 --request "$method" --cacert "${account}ca.crt" \
    --header @<(printf 'Authorization: Bearer %s' "$(<"${account}token")") \
    ${body:+--header 'Content-Type: application/merge-patch+json' --data-binary @-} \
    "$url"
}
kube() { kube_as "$ACCOUNT/" "$@"; } # METHOD URL [BODY]

# Sets VARIABLE to the text of PATTERN's group, or to nothing. Starts no process, because waiting members read the record every second.
find_in_record() { # VARIABLE PATTERN
  if [[ $record_json =~ $2 ]]; then printf -v "$1" %s "${BASH_REMATCH[1]}"; else printf -v "$1" %s ''; fi
}
find_annotation() { find_in_record "$1" "\"quorum\.dev/$2\":\"([^\"]*)\""; } # VARIABLE NAME
annotation() { # NAME
  find_annotation REPLY "$1"
  echo "$REPLY"
}

# shellcheck disable=SC2034 # the scripts that source this file use them
record_json='' record_version='' record_cluster_id='' record_primary='' record_members='' record_retired='' record_leaving='' \
  record_planned='' record_returning='' record_switchover='' record_forming='' record_bootstrap='' record_turn='' record_address=''

fetch_record() { record_json=$(kube GET "$RECORD_URL?pretty=false" 2>&1); }

# Reads the record into the variables above. Fails when the API server does not answer.
record_read() {
  # The address of the other Kubernetes cluster may change while the pod runs.
  ! is_remote || RECORD_URL=$(record_url)
  fetch_record || { record_json=''; return 1; }
  find_in_record record_version '"resourceVersion":"([0-9]+)"'
  find_annotation record_cluster_id cluster-id
  find_annotation record_primary primary
  find_annotation record_members members
  find_annotation record_retired retired
  find_annotation record_leaving leaving
  find_annotation record_planned planned
  find_annotation record_returning returning
  find_annotation record_switchover switchover
  find_annotation record_forming forming
  find_annotation record_bootstrap bootstrap
  find_annotation record_turn turn
  find_in_record record_address '"addresses":\["([^"]*)"\]'
}

# The job of a killed update must not undo what a later update did. QUORUM_PLAN has an annotation of the record as it was when the job was
# created (NAME=VALUE). With another value in the record, the job is out of date. A write is refused when the record has changed since it
# was read, so an out-of-date job never writes. Members have no QUORUM_PLAN.
is_superseded() { [[ -n ${QUORUM_PLAN:-} && $(annotation "${QUORUM_PLAN%%=*}") != "${QUORUM_PLAN#*=}" ]]; }
stop_if_superseded() {
  is_superseded || return 0
  log "REFUSED: a newer update has made another plan, and this job is out of date: it changes nothing any more."
  exit 1
}

# Writes annotations (an empty value removes one). With address=IP it writes the address behind the write Service; address= closes that
# Service. Fails when another writer has changed the record since record_read. Ends an out-of-date job.
record_write() { # NAME=VALUE...
  local annotations='' endpoints='' pair name value
  stop_if_superseded
  for pair in "$@"; do
    name=${pair%%=*} value=${pair#*=}
    if [[ $name == address ]]; then
      if [[ -n $value ]]; then
        endpoints=",\"endpoints\":[{\"addresses\":[\"$value\"],\"conditions\":{\"ready\":true}}]"
      else
        endpoints=',"endpoints":[]'
      fi
    elif [[ -n $value ]]; then
      annotations+="${annotations:+,}\"quorum.dev/$name\":\"$value\""
    else
      annotations+="${annotations:+,}\"quorum.dev/$name\":null"
    fi
  done
  kube PATCH "$RECORD_URL?fieldManager=quorum" \
    "{\"metadata\":{\"resourceVersion\":\"$record_version\",\"annotations\":{$annotations}}$endpoints}" >/dev/null
}

# Succeeds when this many seconds have passed since SINCE, an earlier value of $SECONDS. That variable follows the machine's clock. If the
# clock was set back, the time counts as over: otherwise a member would pause its regular checks for hours.
is_due() { ((SECONDS - $1 >= $2 || SECONDS < $1)); } # SINCE SECONDS

# Lists are comma separated.
list_has() { [[ ",$1," == *",$2,"* ]]; } # LIST ENTRY
list_add() { if [[ -z $1 ]]; then echo "$2"; elif list_has "$1" "$2"; then echo "$1"; else echo "$1,$2"; fi; }
list_drop() {
  local each others=''
  for each in ${1//,/ }; do [[ $each == "$2" ]] || others+="${others:+,}$each"; done
  echo "$others"
}
