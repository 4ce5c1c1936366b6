# Checks whether the member's disk has room for writes. Sourced after record.sh. From the script: DISK (where the disk is mounted).
# shellcheck shell=bash

# Seconds between two checks.
readonly LOOK_INTERVAL=10

# Prints the free and the total bytes of the disk.
space() { df --block-size=1 --output=avail,size "${DISK:?}" | tail -n 1; }
has_free() { # BYTES
  local free _
  read -r free _ < <(space) || return
  ((free >= $1))
}

# Prints the least free space for writes, in bytes: a fiftieth of the disk, but at least 16 MiB and at most 1 GiB. 16 MiB is one segment of
# PostgreSQL's log. MySQL's tablespaces grow by 4 MiB at a time, but the log of one transaction can be larger.
least_room() { # SIZE
  local room=$(($1 / 50))
  ((room > 16 << 20)) || room=$((16 << 20))
  ((room < 1 << 30)) || room=$((1 << 30))
  echo "$room"
}

# Succeeds when FACTOR times the least space is free. A disk that was full needs twice the least space before it counts as having room.
disk_has_room() { # [FACTOR]
  local free size
  read -r free size < <(space) || return
  ((free >= $(least_room "$size") * ${1:-1}))
}

# Updates $disk_full, and the record's list of members with a full disk, which must not lead. Fails when no check is due yet.
disk_full='' looked_at=''
look_at_disk() {
  local full
  [[ -z $looked_at ]] || is_due "$looked_at" "$LOOK_INTERVAL" || return
  looked_at=$SECONDS
  if disk_has_room ${disk_full:+2}; then disk_full=''; else disk_full=1; fi
  full=$(annotation full)
  if [[ -n $disk_full ]] && ! list_has "$full" "$QUORUM_MEMBER"; then
    log "the disk of $QUORUM_MEMBER is full; free and total space: $(df --human-readable --output=avail,size "$DISK" | tail -n 1)"
    record_read && record_write "full=$(list_add "$(annotation full)" "$QUORUM_MEMBER")"
  elif [[ -z $disk_full ]] && list_has "$full" "$QUORUM_MEMBER"; then
    log "the disk of $QUORUM_MEMBER has room again"
    record_read && record_write "full=$(list_drop "$(annotation full)" "$QUORUM_MEMBER")"
  fi
  return 0
}
