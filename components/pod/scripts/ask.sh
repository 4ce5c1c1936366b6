#!/usr/bin/env bash
# Asks the agent in the pod's other container, and succeeds if it says yes (../agent/hooks.ts). Arguments: NAME [ARGUMENT...].
# It fails after QUORUM_SILENCE seconds without a sign of life (default 15), so a dead agent does not hold the database up.
set -u
cd "${QUORUM_RUN:-/quorum/run}" || exit
readonly id=$$$RANDOM$RANDOM
readonly pipe=$1.$id question=$1.asked
trap 'rm -f "$pipe" "$question"' EXIT
mkfifo "$pipe" && exec 3<>"$pipe" || exit
printf '%s\0' "$id" "${@:2}" >"$pipe.new" && mv "$pipe.new" "$question" || exit

while read -r -t "${QUORUM_SILENCE:-15}" -u 3 answer; do
  [[ -z $answer ]] || { [[ $answer == yes ]]; exit; }
done
echo "the agent does not answer: $1" >&2
exit 1
