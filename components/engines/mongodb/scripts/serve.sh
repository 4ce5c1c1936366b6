#!/usr/bin/env bash
# Start of the database container: waits until this member may start, and executes mongod.
#
# The cluster is formed here and not by the membership job, because the first user can be created only over the localhost exception, from
# inside the member. The job names the member in the cluster record (quorum.dev/forming). The record makes a second replica set impossible:
# once it has a cluster, a member with an empty disk forms nothing. Such a member starts without a configuration and without a vote, and
# copies all data from the others (initial sync).
# From the pod: AUTHORITY (the path for the CA's certificate).
set -euo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/member.sh"
source "${BASH_SOURCE%/*}/members.sh"
source "${BASH_SOURCE%/*}/admission.sh"

readonly DISK=/quorum/data
readonly DATA=$DISK/db
readonly OWNER=$DISK/quorum-member
# The identity of the cluster that the data belongs to.
readonly IDENTITY=$DISK/quorum-cluster
# This file exists while this member forms the cluster, until the record lists the member.
readonly UNFINISHED=$DISK/quorum-forming
# The number of the return (quorum.dev/returning) for which this disk was emptied last.
readonly RETURNED=$DISK/quorum-returned
# This file exists while this member copies data and has no vote. It has the votes and priority that the member gets back.
readonly VOTE=$DISK/quorum-vote
readonly PRIVATE=/run/quorum

trap 'exit 0' TERM INT

# The files beside DATA say nothing: MongoDB's manual tells an administrator to empty only DATA, so that a member copies everything again.
has_data() { [[ -e $DATA/WiredTiger ]]; }
data_identity() { if [[ -e $IDENTITY ]]; then cat "$IDENTITY"; else echo unknown; fi; }

# mongod requires that only its user can read these files, and Kubernetes also lets the group read a mounted Secret. mongod keeps the CA's
# certificate that it was started with, so scripts that connect to it use this copy, whatever is mounted later.
copy_secrets() {
  rm -f "$PRIVATE"/{keyfile,member.pem}
  (
    umask 377
    cat /quorum/credentials/keyfile >"$PRIVATE/keyfile"
    cat /quorum/certificates/node.{key,crt} >"$PRIVATE/member.pem"
  )
  cp -f /quorum/certificates/ca.crt "$AUTHORITY"
}

empty_disk() { rm -rf "$DATA" "$IDENTITY" "$VOTE"; }

replica_set() { # VERB [NAME=VALUE...]
  env VERB="$1" "${@:2}" mongosh --quiet --norc --nodb "${BASH_SOURCE%/*}/replica-set.js"
}

# Gives up the vote of a member whose disk is empty. Fails while the others have no primary.
abstain() {
  local answer
  answer=$(replica_set abstain KNOWN="$record_members" OUTPUT="$VOTE" DEADLINE="$(($(date +%s) + 20))" 2>&1) ||
    { wait_because "has an empty disk, and waits until it has no vote: ${answer##*REFUSED: }"; return 1; }
  [[ -z $answer ]] || echo "$answer" >&2
}

# Gets the vote back when all data is copied. Runs beside mongod.
vote_again() {
  until [[ $(bash "${BASH_SOURCE%/*}/health.sh" role 2>/dev/null) == SECONDARY ]]; do sleep 5; done
  until record_read && replica_set vote KNOWN="$record_members" OUTPUT="$VOTE"; do sleep 10; done
  rm -f "$VOTE"
}

# Succeeds when a member with an empty disk may start. The disk gets the identity of the cluster whose data the member will copy.
comes_in() { abstain && printf '%s' "$record_cluster_id" >"$IDENTITY"; }

# After an interrupted attempt to form the cluster, the data is removed: no client knew a password yet, and no write was acknowledged.
resume_forming() { [[ -e $IDENTITY ]] || rm -rf "$DATA"; }

# Runs beside mongod. It writes the replica set's id to the disk and into the record, where the membership job waits for it. Until the job
# has entered this member into the record, a restart continues the forming.
form() {
  local id
  until replica_set form OUTPUT="$PRIVATE/formed"; do sleep 1; done
  id=$(<"$PRIVATE/formed")
  printf '%s' "$id" >"$IDENTITY"
  until record_read && [[ $record_forming != "$QUORUM_MEMBER" ]]; do
    [[ $record_cluster_id == "$id" ]] || record_write "cluster-id=$id" || true
    sleep 1
  done
  rm -f "$UNFINISHED"
}

# A member that was away for longer than the oplog reaches must copy everything again. So the oplog gets 10 % of the disk. mongod's own
# default is 5 % of the free disk, and 990 MB at least, which is what any disk below 20 GB gets
# (https://www.mongodb.com/docs/manual/core/replica-set-oplog/). Its maximum, 50 GB, holds here, too: the disk of driver "local" may be a
# whole machine's.
# The size is an argument and not a part of the configuration, because a larger disk must restart no member. It has an effect only when the
# oplog is created.
oplog_megabytes() {
  local size
  size=$(($(df --output=size --block-size=1M "$DISK" | tail -n 1) / 10))
  echo "$((size < 990 ? 990 : size > 51200 ? 51200 : size))"
}

umask 077
check_owner
copy_secrets
await_admission
mkdir -p "$DATA"
log "$QUORUM_MEMBER starts$([[ $forms == false ]] || echo ', and forms the cluster')"
# A member that comes back must find itself in the replica set (health.sh).
if has_data && list_has "$record_members" "$QUORUM_MEMBER"; then
  touch "$PRIVATE/looking"
else
  rm -f "$PRIVATE/looking"
fi
if [[ $forms == true ]]; then form & fi
if [[ -e $VOTE ]]; then vote_again & fi
# The processor's check and numactl are also in the image's entrypoint (docker-library/mongo, docker-entrypoint.sh). Without AVX, or before
# ARMv8.2-A, mongod dies without a message. Processors do not report their ARM version, but any of these features came with it.
lacking=''
case $(uname -m) in
  x86_64) grep -qw avx /proc/cpuinfo || lacking='has no AVX' ;;
  aarch64) grep -qwE 'fphp|dcpop|sha3|sm3|sm4|asimddp|sha512|sve' /proc/cpuinfo || lacking='is older than ARMv8.2-A' ;;
esac
[[ -z $lacking ]] || log "the processor of this machine $lacking, which MongoDB needs: mongod will end with status 132"
# On machines with several memory nodes (NUMA), the kernel would otherwise fill one of them first.
interleaved=()
if numactl --interleave=all true 2>/dev/null; then interleaved=(numactl --interleave=all); fi
exec "${interleaved[@]}" mongod --config /quorum/configuration/mongod.conf --oplogSize "$(oplog_megabytes)"
