# Removal of the whole database (`pulumi destroy`), as the members see it. Sourced by preStop hooks after record.sh.
#
# When one member stops, the others elect a leader and accept writes. If all members stop one after another, that would be a series of
# failovers: each disk would end with a different history, and the last member alone could acknowledge writes. So the first member that
# stops closes the database for writes, and all members receive every acknowledged write before any of them ends.
#
# A member knows by two facts together that the database is being removed: its own StatefulSet is being deleted, and so is the CronJob of
# the client pod. Pulumi deletes in the reverse order of creation, and creates that CronJob after all members. The CronJob stays when a
# member restarts, when its node is drained, and when the member is retired.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh

# Succeeds only when the API server says that the object is being deleted, is gone, or must have no pods. Without an answer it fails.
is_deleted() { # ACCOUNT URL
  local answer
  if answer=$(kube_as "$1" GET "$2?pretty=false" 2>/dev/null); then
    [[ $answer == *'"deletionTimestamp":'* || $answer == *'"spec":{"replicas":0,'* ]]
  else
    [[ $answer == *'"code":404'* ]]
  fi
}
# Succeeds when Kubernetes will not start this member again.
is_ending() { is_deleted "$OWN_ACCOUNT/" "$own_server/apis/apps/v1/namespaces/$QUORUM_NAMESPACE/statefulsets/$QUORUM_MEMBER"; }
is_being_removed() {
  is_ending &&
    is_deleted "$ACCOUNT/" "${RECORD_URL%%/apis/*}/apis/batch/v1/namespaces/$QUORUM_NAMESPACE/cronjobs/$QUORUM_CLUSTER-client"
}

# Succeeds when the record, as it was read last, says that the database is closed for writes. The membership job of the next update opens it
# again (procedure.sh).
is_closing() { [[ -n $(annotation closing) ]]; }

# Marks the database in the record as closed, and removes the address of the write Service. Until it is opened, no member writes an address.
# Sets closed_at: the time in seconds since 1970, which is the same for all members.
close_database() {
  local attempt
  for attempt in 1 2 3 4 5; do
    if record_read; then
      # Shell arithmetic would run commands in any other text.
      closed_at=$(annotation closing)
      [[ $closed_at =~ ^[1-9][0-9]*$ ]] || closed_at=$(date +%s)
      if is_closing; then return 0; fi
      if record_write "closing=$closed_at" address=; then
        log "the whole database is being removed: $QUORUM_MEMBER closes it for writes"
        return 0
      fi
    fi
    sleep 0.5
  done
  log "the cluster record could not be written in $attempt attempts: $QUORUM_MEMBER stops without closing the database for writes"
  return 1
}
