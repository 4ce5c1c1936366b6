#!/usr/bin/env bash
# The process of the client pod. It ends when the pod has not been used for half a minute. A process that was started by `kubectl exec` has
# no parent in the pod, like this process itself.
set -uo pipefail
trap 'exit 0' TERM
readonly PATIENCE=30

without_parent() {
  local key value count=0
  while read -r key value; do [[ $key$value != PPid:0 ]] || ((++count)); done < <(cat /proc/[0-9]*/status 2>/dev/null)
  echo "$count"
}

for ((alone = 0; alone < PATIENCE; alone++)); do
  if (($(without_parent) > 1)); then alone=0; fi
  sleep 1
done
