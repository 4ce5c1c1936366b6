#!/usr/bin/env bash
# New passwords for the five accounts that Quorum creates (shared/rotation.sh). First the servers accept the new passwords beside the
# current ones (manual, "Dual Password Support"). Then pods and applications get the new ones. Both are valid until the next rotation.
#
# The new passwords are stored in the Secret as next-KEY before a server gets them. At the end they replace the current ones.
set -euo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/job.sh"
source "${BASH_SOURCE%/*}/sql.sh"
source "${BASH_SOURCE%/*}/rotation.sh"

WRITE=$(write_service)
readonly WRITE NEXT=("${KEYS[@]/#/next-}")

next() { secret "next-$1"; }
takes_writes() { [[ $(sql_at "$WRITE" 2>/dev/null <<<'SELECT @@global.super_read_only') == 0 ]]; }
takes_next() { # HOST
  # sql_at reads its password from this place (connect.sh).
  local PASSWORD_FILES=$WORK/next-
  [[ $(sql_at "$1" 2>/dev/null <<<'SELECT 1') == 1 ]]
}
member_takes_next() { takes_next "$(address_of "$1")"; }

# Succeeds when the server has stored the newest password for replication. Its agent gives it that password, which must happen
# before the previous one ends. The primary of asynchronous replication stores none.
replicates_with_newest() { # MEMBER
  local kept statement="SELECT user_password FROM mysql.slave_master_info WHERE channel_name IN ('', 'group_replication_recovery')"
  kept=$(sql_at "$(address_of "$1")" <<<"$statement") && [[ -z $kept || $kept == "$(secret replication-password)" ]]
}

prepare() {
  local member
  [[ ! -e $WORK/next-admin-password ]] || return 0
  for member in $(words "$record_members"); do
    await "$member does not replicate with the newest password yet" replicates_with_newest "$member"
  done
  make_passwords next-
  store_passwords "${NEXT[@]}"
  fetch_passwords rotated "${NEXT[@]}"
}

# One statement changes all accounts or none. If two jobs run it, REPLACE lets only one succeed. A second change would end the passwords
# that pods still use.
change_accounts() {
  step 'give the accounts new passwords, beside the current ones'
  sql_at "$WRITE" <<SQL
ALTER USER quorum@'%' IDENTIFIED BY '$(next admin-password)' REPLACE '$(secret admin-password)' RETAIN CURRENT PASSWORD,
  root@localhost IDENTIFIED BY '$(next root-password)' RETAIN CURRENT PASSWORD,
  replication@'%' IDENTIFIED BY '$(next replication-password)' RETAIN CURRENT PASSWORD,
  clone@'%' IDENTIFIED BY '$(next clone-password)' RETAIN CURRENT PASSWORD,
  '$QUORUM_DATABASE'@'%' IDENTIFIED BY '$(next app-password)' RETAIN CURRENT PASSWORD
SQL
}

put_in_place() {
  local key
  step 'store the new passwords in the Secret, for pods and applications'
  for key in "${KEYS[@]}"; do
    mv "$WORK/next-$key" "$WORK/$key"
    : >"$WORK/next-$key"
  done
  printf %s "$ROTATE" >"$WORK/rotated"
  store_passwords rotated "${KEYS[@]}" "${NEXT[@]}"
}

read_record
stop_if_superseded
fetch_passwords rotated "${NEXT[@]}"
if ! is_rotated; then
  prepare
  await 'no primary takes writes' takes_writes
  takes_next "$WRITE" || change_accounts
  # A replica may get the change later than the primary.
  for member in $(words "$record_members"); do
    await "$member does not take the new passwords" member_takes_next "$member"
  done
  put_in_place
fi
log "done: the passwords are those of number $ROTATE (quorum:credentials.rotate)"
