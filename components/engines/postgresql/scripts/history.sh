# The history of the data on this member's disk, and how far the data goes. Sourced after record.sh and members.sh.
# From the script: PGDATA; BIN, the folder with the programs of the data's major version.
#
# PostgreSQL numbers timelines: a promotion takes the next number. If two members are promoted from the same timeline without knowledge of
# each other, one number stands for two histories, and their history files can be equal. [Seen: a replica then streamed the WAL of one
# history over that of the other.] Patroni compares only numbers (postgresql/rewind.py). But the first record of a timeline differs: it has
# the time of the promotion, in microseconds. These scripts call that time the timeline's birth.
# shellcheck shell=bash

# This file has NUMBER=BIRTH for each timeline of the data, because PostgreSQL recycles WAL files, and with them the first record of a
# timeline. The file is part of the data, so that a copy of the leader's data has the leader's list.
readonly BIRTHS=/quorum/data/pgdata/quorum-timelines

# Without the name of a first file, pg_waldump takes the size of a segment from any file. It fails if that one has only zeros yet.
waldump() { # TIMELINE LSN [OPTION]
  local first files=("$PGDATA/pg_wal/$1"????????????????)
  printf -v first %s%08X%08X "$1" "$((16#${2%/*}))" "$((16#${2#*/} / $(from_control 'Bytes per WAL segment')))"
  "${BIN:?}/pg_waldump" --start="$2" "${@:3}" "$PGDATA/pg_wal/$first" "${files[-1]}"
}
from_control() { LC_ALL=C "$BIN/pg_controldata" "$PGDATA" | sed -n "s/^$1: *//p"; } # NAME

# Prints the number of the data's newest timeline. Numbers have eight hexadecimal digits, so they can be compared as text.
newest_timeline() {
  local file number newest
  printf -v newest %08X "$(from_control "Latest checkpoint's TimeLineID")"
  for file in "$PGDATA"/pg_wal/*.history; do
    number=$(basename "$file" .history)
    # An empty history file is damaged, and does not say where its timeline begins.
    if [[ -s $file && $number > $newest ]] && compgen -G "$PGDATA/pg_wal/$number????????????????" >/dev/null; then newest=$number; fi
  done
  echo "$newest"
}

# Prints where a timeline branched off the previous one: the last line of its history file says that.
begin_of() { awk 'NF > 1 { begin = $2 } END { print begin }' "$PGDATA/pg_wal/$1.history"; } # NUMBER

birth_of() { # NUMBER
  local known record
  if [[ $1 == 00000001 ]]; then echo 0; return; fi
  known=$(entry_of "$(cat "$BIRTHS" 2>/dev/null)" "$1")
  if [[ -z $known ]]; then
    record=$(waldump "$1" "$(begin_of "$1")" --limit=1 2>/dev/null)
    known=$(sed -n 's/.*; time \([^;]*\) UTC.*/\1/p' <<<"$record" | tr -cd 0-9)
  fi
  echo "${known:-unknown}"
}

# Writes the birth of a timeline into the file, which keeps the ten newest.
note_birth() { # NUMBER
  local births birth
  births=$(cat "$BIRTHS" 2>/dev/null)
  birth=$(birth_of "$1")
  [[ $birth != unknown && $(entry_of "$births" "$1") != "$birth" ]] || return 0
  births=$(without_entry "$births" "$1")
  printf %s "${births:+$births,}$1=$birth" | tr , '\n' | sort | tail -n 10 | paste -s -d , >"$BIRTHS.new"
  mv "$BIRTHS.new" "$BIRTHS"
}

# Prints where the last complete record begins, in 16 hexadecimal digits. A standby has received more than it has replayed, and a crashed
# server has written more than its control file says. So this function reads the WAL itself, from the last checkpoint on.
last_record() { # TIMELINE
  local begin said
  if ((16#$1 == $(from_control "Latest checkpoint's TimeLineID"))); then
    begin=$(from_control 'Latest checkpoint location')
  else
    begin=$(begin_of "$1")
  fi
  said=$(waldump "$1" "$begin" --quiet 2>&1)
  if [[ $said =~ WAL\ record\ at\ ([0-9A-F]+/[0-9A-F]+): ]]; then
    begin=${BASH_REMATCH[1]}
  else
    # The last record ends exactly with its file, and no next file exists. Slow, because this prints all records.
    said=$(waldump "$1" "$begin" 2>/dev/null | sed -n 's/.*, lsn: \([^,]*\),.*/\1/p' | tail -n 1)
    begin=${said:-$begin}
  fi
  printf '%08X%08X\n' "$((16#${begin%/*}))" "$((16#${begin#*/}))"
}

# Prints TIMELINE.BIRTH.RECORD.
position() {
  local timeline
  timeline=$(newest_timeline)
  echo "$timeline.$(birth_of "$timeline").$(last_record "$timeline")"
}

# Succeeds when this data has left the cluster's history: its newest timeline has another birth than the cluster record says. The leader
# writes the births of its timelines into the record.
has_other_history() {
  local timeline known birth
  # Without this file, the data is an incomplete copy.
  [[ -e $PGDATA/global/pg_control ]] || return 1
  timeline=$(newest_timeline)
  known=$(entry_of "$(annotation timelines)" "$timeline")
  [[ -n $known ]] || return 1
  birth=$(birth_of "$timeline")
  [[ $birth != unknown && $birth != "$known" ]]
}
