# The election of a leader after all members were down. If Patroni's objects are lost or older than the data, Patroni would let the member
# lead that starts first. So each member writes into the cluster record how far its data goes (quorum.dev/positions), before it starts
# Patroni. When a majority has done that, the member with the newest data starts alone (quorum.dev/elected), and the others follow it.
# Sourced by serve.sh, after record.sh, member.sh, members.sh, patroni.sh, cluster.sh and history.sh.
#
# With durability quorum only a member with every acknowledged write is promoted. So the newest data is on the newest timeline, and has the
# last record of that timeline.
# shellcheck shell=bash disable=SC2154 # record_* variables come from record.sh

# How long a majority waits for further members after the last answer. Members that are starting write their position within seconds.
readonly PATIENCE_SECONDS=15
readonly ELECTED_SECONDS=60

# Succeeds when another member holds Patroni's lock, and has renewed it since the previous call. An old lock does not count.
renewed=''
another_renews_lock() {
  local lock before=$renewed
  renewed=''
  lock=$(patronis leader) || return 1
  lock=$(json lock <<<"$lock")
  [[ ${lock% *} != @(-|"$HOSTNAME"|) ]] || return 1
  renewed=${lock#* }
  [[ -n $before && $renewed != "$before" ]]
}

# Calls who-leads.py with Patroni's ConfigMaps, in which Patroni has noted the cluster's state.
who_leads() { # QUESTION [ARGUMENT...]
  local object
  for object in config leader sync; do
    if object=$(patronis "$object"); then tr -d '\n' <<<"$object"; fi
    echo
  done | python3 "${BASH_SOURCE%/*}/who-leads.py" "$@"
}

# Removes data that has left the cluster's history, as soon as there is a leader to copy from. Until then, the member waits.
leave_other_history() {
  has_other_history || return 0
  until record_read && has_leader; do
    wait_because "has data of another history with the same timeline number, and waits for a leader to copy from"
  done
  log "$QUORUM_MEMBER removes its data, which has left the cluster's history: it is copied again from the leader"
  empty_disk
}

# Succeeds when Patroni runs on another member: not all members were down. All are asked at the same time, and the first answer counts.
another_runs() {
  local member answer
  read -r -t 4 answer < <(
    for member in ${record_members//,/ }; do
      [[ $member != "$QUORUM_MEMBER" ]] || continue
      if rest GET "$(address_of "$member")" liveness &>/dev/null; then echo "$member"; fi &
    done
    wait
  ) && [[ -n $answer ]]
}

# Returns when this member's Patroni may start, to lead or to follow.
await_leader_or_election() {
  local timeline mine='' answers='' seen='' since=$SECONDS chosen lock
  timeline=$(newest_timeline)
  while true; do
    record_read || { pause 1; continue; }
    if [[ $(annotation elected) == "$QUORUM_MEMBER" ]]; then
      # This member was elected, and its container restarted before it led.
      forget_last_leader
      return
    fi
    if [[ -z $(annotation elected) ]] && another_runs && who_leads remembers "$timeline"; then return; fi
    if another_renews_lock; then return; fi
    if [[ -n $(annotation elected) ]]; then
      wait_for_elected
      continue
    fi
    if [[ -z $mine ]]; then
      mine=$(position)
      log "no member leads. $QUORUM_MEMBER has timeline $((16#$timeline)), up to ${mine##*.}"
    fi
    answers=$(annotation positions)
    if [[ $(entry_of "$answers" "$QUORUM_MEMBER") != "$mine" ]]; then
      answers=$(without_entry "$answers" "$QUORUM_MEMBER")
      record_write "positions=${answers:+$answers,}$QUORUM_MEMBER=$mine" 2>/dev/null || true
      continue
    fi
    if [[ $answers != "$seen" ]]; then seen=$answers since=$SECONDS; fi
    if chosen=$(who_leads elect "$record_members" "$answers" "$(annotation preferred)"); then
      if [[ $chosen == "$QUORUM_MEMBER" ]] && { all_have_answered || ((SECONDS >= since + PATIENCE_SECONDS)); }; then
        lock=''
        if all_have_answered; then lock=',"leader":null'; fi
        # The election is a single write: if two members try it, the API server refuses the second one.
        record_write "elected=$QUORUM_MEMBER" positions= 2>/dev/null || continue
        log "$QUORUM_MEMBER has the newest data of those that have answered: it leads"
        forget_last_leader "$lock"
        return
      fi
    elif ((SECONDS >= since + PATIENCE_SECONDS)) && who_leads remembers "$timeline"; then
      # For example, one of two members is away. Patroni lets the other lead only if it has everything that the last leader had.
      log 'too few members have answered: Patroni decides by its own notes'
      return
    else
      say_once "$QUORUM_MEMBER waits until enough of $record_members have said which data they have"
    fi
    pause 1
  done
}
all_have_answered() {
  local member
  for member in ${record_members//,/ }; do [[ -n $(entry_of "$(annotation positions)" "$member") ]] || return 1; done
}

# The elected member leads within seconds, or replays its log first. If it does neither for a minute, the others elect again.
elected_since=''
wait_for_elected() {
  local elected state
  elected=$(annotation elected)
  say_once "$QUORUM_MEMBER waits until $elected leads, which has the newest data"
  state=$(rest GET "$(address_of "$elected")" patroni 2>/dev/null | json state) || state=silent
  if [[ $state == starting ]]; then
    elected_since=''
  elif ((SECONDS >= ${elected_since:=$SECONDS} + ELECTED_SECONDS)); then
    elected_since=''
    record_write elected= && log "$elected was elected and does not lead ($state): the others elect again"
  fi
  pause 1
}

# Removes Patroni's notes from before all members stopped. With them, Patroni would wait for members that now wait for this one, or for WAL
# that is lost with them. The lock is removed only when every member has answered: a missing member may hold it. It expires after 20 s.
forget_last_leader() { # [MORE annotations of the object leader]
  until resume_patroni || is_missing config; do pause 1; done
  change_notes sync '"leader":null,"sync_standby":null,"quorum":null'
  change_notes leader "\"optime\":null${1:-}"
}
change_notes() { # OBJECT ANNOTATIONS
  until kube PATCH "$(configmap_url "$1")" "{\"metadata\":{\"annotations\":{$2}}}" &>/dev/null || is_missing "$1"; do pause 1; done
}
