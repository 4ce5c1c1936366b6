#!/usr/bin/env bash
# Init container: creates an empty server on an empty disk. The accounts are the same on every member. They are created outside of the
# binary log, so a new member has executed no transaction of its own.
set -euo pipefail
source "${BASH_SOURCE%/*}/sql.sh"
source "${BASH_SOURCE%/*}/accounts.sh"
source "${BASH_SOURCE%/*}/disk.sh"

readonly DISK=/var/lib/mysql DATA=/var/lib/mysql/data NEW=/var/lib/mysql/data.new OWNER=/var/lib/mysql/quorum-member

if [[ -s $OWNER && $(<"$OWNER") != "$QUORUM_CLUSTER/$QUORUM_MEMBER" ]]; then
  echo "This disk belongs to $(<"$OWNER"), and this is $QUORUM_CLUSTER/$QUORUM_MEMBER: not started." >&2
  exit 1
fi
# The file is written only once: on a full disk it would stay empty.
[[ -s $OWNER ]] || printf '%s' "$QUORUM_CLUSTER/$QUORUM_MEMBER" >"$OWNER"

# The requests of `agent.js copy-anew` and `agent.js keep-data`. Their files are removed last, so after an interruption the work continues.
readonly COPY_ANEW=/var/lib/mysql/copy-anew KEEP_DATA=/var/lib/mysql/keep-data OLD=/var/lib/mysql/data.old SEEDED=/var/lib/mysql/seeded-for
# The command has checked the other members. After this many seconds that check says nothing.
readonly REQUEST_SECONDS=600
# An empty server takes about 200 MiB.
has_room_for_both() { has_free $((512 << 20)); }
if [[ -e $COPY_ANEW ]] && (($(date +%s) - $(stat --format=%Y "$COPY_ANEW") > REQUEST_SECONDS)); then
  echo "The request for a new copy is older than $REQUEST_SECONDS seconds: $QUORUM_MEMBER keeps its data."
elif [[ -e $COPY_ANEW ]]; then
  # Makes the agent copy the data. In a young cluster it would otherwise replicate everything (agent/decide/seeding.ts), and the logs may
  # lack what is missing here.
  printf 'copying -' >"$SEEDED"
  if [[ -d $DATA && ! -d $OLD ]] && has_room_for_both; then mv "$DATA" "$OLD"; fi
  rm -rf "$DATA"
  echo "$QUORUM_MEMBER starts empty, and its agent copies the primary's data."
  [[ ! -d $OLD ]] || echo "The previous data stays in $OLD until that copy begins."
elif [[ -e $KEEP_DATA && -d $OLD ]]; then
  rm -rf "$DATA" "$SEEDED"
  mv "$OLD" "$DATA"
  echo "$QUORUM_MEMBER has its previous data again."
fi
rm -f "$COPY_ANEW" "$KEEP_DATA"
# No server starts without its dictionary, mysql.ibd. A directory that was emptied by hand may still have other files, so it is kept.
if [[ -d $DATA ]]; then
  # During a copy the file has a suffix.
  dictionary=("$DATA"/mysql.ibd*)
  [[ -r $DATA && -x $DATA && ! -e ${dictionary[0]} ]] || exit 0
  remains=$DATA.remains-$(date +%s)
  mv "$DATA" "$remains"
  echo "The data directory of $QUORUM_MEMBER has no mysql.ibd. It is moved to $remains, and the member starts empty."
  echo "Delete that directory if the disk has no room for a second copy of the data."
fi

# The error of a failed statement quotes the text at which it failed.
without_passwords() { sed "s/ near '.*//"; }

# data.new becomes data only when it is complete, so an interrupted initialisation begins again.
rm -rf "$NEW"
mkdir -m 0750 "$NEW"
umask 077
first_statements >/tmp/accounts.sql
# lower_case_table_names is fixed at initialisation: a server does not start with another value.
names=$(sed -n 's/^lower_case_table_names = "\(.*\)"$/--lower-case-table-names=\1/p' <<<"${QUORUM_SETTINGS:-}")
mysqld --no-defaults --initialize-insecure ${names:+"$names"} --datadir="$NEW" --init-file=/tmp/accounts.sql --log-error-verbosity=1 \
  2> >(without_passwords >&2)
rm -f /tmp/accounts.sql
mv "$NEW" "$DATA"
echo "An empty server was made for $QUORUM_MEMBER."
