#!/usr/bin/env bash
# First process of the object store, which runs in the hub's network.
# Needs the variables VERSITYGW (the binary), ADDRESS, ROOT_ACCESS_KEY, ROOT_SECRET_KEY and RUN_DIRECTORY.
set -euo pipefail
# shellcheck source=SCRIPTDIR/supervise.sh
source "$(dirname "${BASH_SOURCE[0]}")/supervise.sh"

run_versitygw() { exec "$VERSITYGW" --port "$ADDRESS" --quiet posix "$RUN_DIRECTORY/buckets"; }

hostname quorum-store
begin versitygw
supervise
