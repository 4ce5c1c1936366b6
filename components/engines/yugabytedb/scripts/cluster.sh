# Questions about the universe, for the membership job and the upgrade check. Sourced after record.sh, job.sh and yugabyte.sh.
# shellcheck shell=bash

: "${MASTERS:?}"

is_alive() { read_tservers && lists_tserver "$1"; } # TSERVER
master_is_alive() { read_masters && lists_master "$1"; } # MASTER
has_leader() { masters_now 2>/dev/null | grep -q ' LEADER$'; }
leader() { masters_now 2>/dev/null | awk '$3 == "LEADER" { print $1 }'; }

# The masters' last answers. Scripts decide by these only after the masters have answered: no answer means neither "dead" nor "none".
# shellcheck disable=SC2034 # the scripts that source this file use it
masters=''
tservers='' config=''
# shellcheck disable=SC2034
read_masters() { masters=$(masters_now 2>/dev/null); }
read_tservers() { tservers=$(tservers_now 2>/dev/null); }
read_config() { config=$(admin get_universe_config 2>/dev/null | tr -d '\n ') && [[ $config == *'"clusterUuid":"'* ]]; }
lists_master() { grep -qE "^$(address_of "$1") ALIVE (LEADER|FOLLOWER)$" <<<"$masters"; } # MASTER
lists_tserver() { grep -q "^$(address_of "$1") ALIVE " <<<"$tservers"; } # TSERVER

# Prints the names of the members at these addresses. Other addresses, and UNKNOWN, belong to no member.
names_of() { # ADDRESS...
  local address
  for address; do [[ $address != "$(address_of "${address%%.*}")" ]] || echo "${address%%.*}"; done
}
alive_tservers() {
  # shellcheck disable=SC2046 # one word an address
  names_of $(awk '$2 == "ALIVE" { print $1 }' <<<"$tservers")
}
planned_masters() { tr ',' '\n' <<<"$MASTERS" | cut -d . -f 1; }

# Succeeds when the process itself answers, whatever the masters know of it. The console needs no certificate.
master_runs() { [[ -n $(release_at "$(address_of "$1")" 7000) ]]; } # MASTER
tserver_runs() { [[ -n $(release_at "$(address_of "$1")" 9000) ]]; } # TSERVER
a_master_runs() {
  local member
  for member in $(planned_masters); do if master_runs "$member"; then return; fi; done
  return 1
}

# Prints the masters, and those of these tservers, that are away: not listed as alive, or silent. Both are checked, because the masters
# count a tserver as alive for a minute after its last heartbeat. Fails when the masters do not answer.
away() { # TSERVER...
  local member
  read_masters && read_tservers || return 1
  for member in $(planned_masters); do
    if lists_master "$member" && master_runs "$member"; then continue; fi
    echo "$member"
  done
  for member; do
    if lists_tserver "$member" && tserver_runs "$member"; then continue; fi
    echo "$member"
  done
}
# Runs a command of yb-admin until it is answered. The result is the same when the blacklist or the placement is changed twice.
change() { await "yb-admin $1 is not answered" admin "$@"; } # COMMAND...

says_identity() {
  read_config || return 1
  identity=$(sed -nE 's/.*"clusterUuid":"([^"]+)".*/\1/p' <<<"$config")
  [[ -n $identity ]]
}
# Prints the addresses of the tservers on the blacklist: the masters move data off these.
blacklisted() {
  await 'the masters do not answer' read_config
  sed -nE 's/.*"serverBlacklist":\{"hosts":\[([^]]*)\].*/\1/p' <<<"$config" | { grep -oE '"host":"[^"]+"' || true; } | cut -d '"' -f 4
}

# Succeeds when every tablet has all its copies, as the masters' leader counts them. Fails when the leader does not answer.
all_replicated() {
  local host answer
  host=$(leader) && [[ -n $host ]] || return 1
  answer=$("$TOOLS/curl" --silent --fail --max-time 5 "http://$host:7000/api/v1/health-check") || return 1
  [[ $(tr -d ' \n' <<<"$answer") == *'"under_replicated_tablets":[]'* ]]
}

# Prints the release that a process runs, without its build. An upgrade within a series must be finalized, too (upgrade guide, "Finalize"),
# so the record has releases as quorum.dev/series.
release_at() { # ADDRESS WEB-PORT
  local answer
  answer=$("$TOOLS/curl" --silent --fail --max-time 5 "http://$1:$2/api/v1/version" | tr -d ' \n') || return
  sed -nE 's/.*"version_number":"([0-9]+(\.[0-9]+)+)".*/\1/p' <<<"$answer"
}
leaders_release() {
  local host
  host=$(leader) && [[ -n $host ]] && release_at "$host" 7000
}
is_older() { [[ $1 != "$2" && $(printf '%s\n' "$1" "$2" | sort -V | head -n 1) == "$1" ]]; } # RELEASE than RELEASE
