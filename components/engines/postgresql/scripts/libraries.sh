# Libraries that the databases use and the members' next image may lack. PostgreSQL does not start without a library that it preloads, and
# the functions of an extension fail without theirs. pg_upgrade checks the same in each database (src/bin/pg_upgrade/function.c). Sourced by
# upgrade-check.sh.
# shellcheck shell=bash

# From the plan: QUORUM_MAJOR (PostgreSQL's), MAY_LACK (libraries, comma separated).
: "${QUORUM_MAJOR:?}"

readonly USED="SELECT DISTINCT 'library ' || library FROM (
  SELECT probin FROM pg_proc WHERE oid >= 16384
  UNION ALL SELECT
    CASE name WHEN 'local_preload_libraries' THEN 'plugins/' ELSE '' END || trim(unnest(string_to_array(setting, ',')), ' \"')
    FROM pg_settings WHERE name LIKE '%\\_preload\\_libraries' AND setting <> ''
) AS used (library) WHERE library <> ''"
# A name may have any character, also a line break. So each byte is printed as \xNN.
readonly DATABASES="SELECT 'database ' || regexp_replace(encode(convert_to(datname, 'UTF8'), 'hex'), '..', '\\\\x\\&', 'g')
  FROM pg_database WHERE datallowconn"

# Sets `used` to the libraries that the databases use, one a line, and `unread` to the databases that did not answer.
find_libraries() { # PRIMARY
  local databases bytes database answer
  used='' unread=''
  databases=$(sql_at "$1" postgres <<<"$DATABASES") || { unread=postgres; return; }
  while IFS= read -r bytes; do
    printf -v database %b "$bytes"
    if answer=$(sql_at "$1" "$database" <<<"$USED"); then used+=$answer$'\n'; else unread+="${unread:+, }${database@Q}"; fi
  done < <(sed -n 's/^database //p' <<<"$databases")
}

# Prints those of `used` that the image lacks. In an image that does not say where its libraries are, none is found.
missing_libraries() {
  local own=/usr/lib/postgresql/$QUORUM_MAJOR/lib library file
  [[ -d $own ]] || own=$(pg_config --pkglibdir 2>/dev/null) || own=/nowhere
  sed -n 's/^library //p' <<<"$used" | sort -u | while IFS= read -r library; do
    file=${library/#\$libdir/$own}
    [[ $file == /* ]] || file=$own/$file
    [[ -e $file || -e $file.so ]] || echo "${library##*/}"
  done
}

refuse_missing_libraries() {
  local primary used unread missing
  # The check of the members has passed, so the leader was allowed to be away. The restart may be its repair.
  primary=$(leader) || primary=''
  [[ -n $primary ]] || { log 'no member leads, so the libraries of the image are not checked'; return; }
  find_libraries "$primary"
  [[ -z $unread ]] || is_allowed "${MAY_LACK:-}" unchecked ||
    refuse "the account quorum cannot read which libraries these databases use: $unread. No member was touched. The server's reason is" \
      "above; usually GRANT CONNECT ON DATABASE ... TO quorum helps. To go on all the same: $(allow image unchecked)."
  missing=$(missing_libraries | paste -s -d ' ')
  # shellcheck disable=SC2086 # one word a library
  [[ -z $missing ]] || is_allowed "${MAY_LACK:-}" $missing ||
    refuse "the image has no library ${missing// /, }, which the databases use: a server would not start without one that it preloads," \
      "and the functions of an extension would fail. No member was touched. Name an image that has them (quorum:image), or drop what uses" \
      "them first. To go on all the same: $(allow image $missing)."
}
