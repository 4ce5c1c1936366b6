#!/usr/bin/env bash
# The check before members are restarted. Every member must lead or follow closely, so that one at a time can be away. Only the one that is
# restarted first may be away already, because the restart may be its repair. And the next image must have Patroni 4.1, and every library
# that the databases use. This script changes no member.
set -euo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/job.sh"
source "${BASH_SOURCE%/*}/patroni.sh"
source "${BASH_SOURCE%/*}/cluster.sh"
source "${BASH_SOURCE%/*}/sql-at.sh"
source "${BASH_SOURCE%/*}/libraries.sh"

# From the plan: MAY_BE_AWAY (members, comma separated; * is all of them), MAX_LAG (bytes), TIMEOUT (seconds). From the record: FIRST (the
# member that is restarted first).
: "${MAX_LAG:?}" "${TIMEOUT:?}"

# How long the check waits for members: enough for a failover, and for the start of a member that stopped a moment ago.
readonly PATIENCE=120

follows_closely() { list_has "$(up_to_date)" "$1"; } # MEMBER

read_record
end_if_checked
# Preview refuses the tags that it knows. A digest, or an image of one's own, shows its Patroni only here.
patroni=$(patroni --version) || refuse "the image has no Patroni that starts. Name an image with PostgreSQL and Patroni (quorum:image)."
[[ $patroni =~ ([0-9]+)\.([0-9]+) ]] ||
  refuse "the image's Patroni does not say its version. Name an image with Patroni 4.1 or newer (quorum:image)."
((BASH_REMATCH[1] * 100 + BASH_REMATCH[2] >= 401)) ||
  refuse "the image has $patroni, which reports a lagging replica as ready. Name an image with Patroni 4.1 or newer (quorum:image)."
: "${FIRST:=$(annotation first)}"
if [[ -z $record_cluster_id ]]; then
  note_checked
  log 'done: nothing was formed yet, so there is nothing to restart'
  exit
fi
# shellcheck disable=SC2034 # cluster.sh asks them
MEMBERS=$record_members
password_file "$PASSWORDS" quorum admin-password
for member in $(words "$(list_drop "$record_members" "$FIRST")"); do
  left=$((PATIENCE - SECONDS))
  why="$member neither leads nor follows the primary closely"
  if follows_closely "$member"; then
    log "$member leads or follows the primary closely"
  elif is_allowed "${MAY_BE_AWAY:-}" "$member"; then
    log "$why, and quorum:allowChanges lets the update go on"
  elif ! wait_until "$((left > 0 ? left : 0))" "$why" follows_closely "$member"; then
    refuse "$why, and a restart would take another member away. Bring it back first. No member was touched." \
      "To go on all the same: $(allow membersAway "$member")."
  fi
done
refuse_missing_libraries
note_checked
log 'done: the members may be restarted, one by one'
