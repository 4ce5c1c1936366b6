# The mark of a database that was closed for writes before it was removed. A member with the mark has every acknowledged transaction. So a
# later stack can start without waiting for all members (membership.sh). Sourced after sql.sh.
#
# The mark is an empty transaction with a GTID of its own. A server can write it while it is super_read_only (seen on 9.7.4). So no
# transaction can be acknowledged after it, and replicas execute it after all others. The mark is replicated, and stays on the disks after
# the stack is removed. Its number is odd. Before a server is opened again, the next even number is written. So an even number says that the
# data may have changed since.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh

readonly MARK=c105ed00-0000-4000-8000-000000000000

# COMMAND... sends statements to a server: sql_local, or sql_at HOST.
# Prints the last mark, or 0 when there is none. Fails when the server does not answer.
last_mark() { # COMMAND...
  local executed
  executed=$("$@" 2>/dev/null <<<'SELECT @@global.gtid_executed') || return
  mark_in "$executed"
}
# A list of executed and received transactions may name marks several times.
mark_in() { # TRANSACTIONS
  local rest=$1 number last=0
  while [[ $rest =~ $MARK:([0-9:-]+)(.*) ]]; do
    number=${BASH_REMATCH[1]##*[:-]} rest=${BASH_REMATCH[2]}
    last=$((number > last ? number : last))
  done
  echo "$last"
}
is_closed() { (($1 % 2)); } # NUMBER

# Writing a mark that exists already has no effect.
write_mark() { # NUMBER COMMAND...
  "${@:2}" <<<"SET gtid_next='$MARK:$1'; BEGIN; COMMIT; SET gtid_next='AUTOMATIC'"
}

# Writes the mark of a closed database. Its number comes from the time of the closing. So hooks that run at once write the same one, and each
# closing has another one, even if a member has missed the last.
mark_closed() { # TIME COMMAND...
  local last next=$(($1 * 2 + 1))
  shift
  last=$(last_mark "$@") || return
  ! is_closed "$last" || return 0
  write_mark "$((next > last ? next : last + 1))" "$@"
}

# Writes the mark of an opened database. Runs before a server accepts writes. The closing mark may still be in the relay log.
mark_open() { # MEMBER
  local held last
  held=$(transactions_at "$1") || return
  last=$(mark_in "$held")
  ((last == 0)) || write_mark "$((last + last % 2))" sql_at "$(address_of "$1")"
}
