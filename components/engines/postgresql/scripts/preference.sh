# The preferred leader (quorum.dev/preferred). It gets Patroni's lock before members that have the same data. Each member writes its own
# priority into the configuration of its Patroni, and also whether it may confirm writes (quorum.dev/draining).
# Sourced after record.sh and patroni.sh.
# shellcheck shell=bash

readonly PREFERENCE=/run/quorum/patroni/5-preference.yml

# Patroni promotes no member that is missing in the leader's failsafe list, as one is for some seconds after a restart. The others would
# still defer to its priority, and then nobody would lead [measured: Patroni 4.1.0].
may_be_promoted() {
  local lock
  lock=$(patronis leader) || return 0
  [[ $lock != *'"failsafe":"{'* || $lock == *"\\\"$QUORUM_MEMBER-0\\\":"* ]]
}

# Writes the preference of the last read record into Patroni's configuration. Succeeds when Patroni must reload it (reload.sh).
note_preference() {
  local priority=1 nosync=false tags
  if [[ $(annotation preferred) == "$QUORUM_MEMBER" ]] && may_be_promoted; then priority=2; fi
  if list_has "$(annotation draining)" "$QUORUM_MEMBER"; then nosync=true; fi
  tags="tags: { failover_priority: $priority, nosync: $nosync }"
  [[ $(cat "$PREFERENCE" 2>/dev/null) != "$tags" ]] && echo "$tags" >"$PREFERENCE"
}
