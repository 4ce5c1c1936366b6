#!/usr/bin/env bash
# First process of the hub: etcd, the control plane, the name server and a kube-proxy, in a network namespace without a route out of this
# machine.
# Needs the variables TOOLS_ETCD, TOOLS_KUBERNETES, TOOLS_COREDNS (folders of the binaries), RUN_DIRECTORY, PKI, API_SERVER, NODE_PROGRAM,
# PROGRAM_DIRECTORY and CONTROLLERS (the script of the sandbox's controllers).
set -euo pipefail
# shellcheck source=SCRIPTDIR/supervise.sh
source "$(dirname "${BASH_SOURCE[0]}")/supervise.sh"

# control-plane.ts writes each program's arguments, one on each line.
run_with_arguments() {
    local program=$1 arguments
    mapfile -t arguments <"$RUN_DIRECTORY/conf/$(basename "$program").arguments"
    exec "$program" "${arguments[@]}"
}

run_etcd() { run_with_arguments "$TOOLS_ETCD/etcd"; }
run_kube-apiserver() { run_with_arguments "$TOOLS_KUBERNETES/kube-apiserver"; }
run_kube-controller-manager() { run_with_arguments "$TOOLS_KUBERNETES/kube-controller-manager"; }
run_kube-scheduler() { run_with_arguments "$TOOLS_KUBERNETES/kube-scheduler"; }
run_kube-proxy() { run_with_arguments "$TOOLS_KUBERNETES/kube-proxy"; }
run_coredns() { run_with_arguments "$TOOLS_COREDNS/coredns"; }
# Runs in the program's folder, which has the packages that the script imports.
run_controllers() {
    cd "$PROGRAM_DIRECTORY"
    exec "$NODE_PROGRAM" --import tsx "$CONTROLLERS"
}

api_server_is_ready() {
    curl --silent --fail --max-time 2 --cacert "$PKI/ca.crt" "$API_SERVER/readyz"
}

hostname quorum-hub
# In this order, each program finds those that it needs, and need not retry.
[[ ! -e $RUN_DIRECTORY/conf/etcd.arguments ]] || begin etcd
begin kube-apiserver
wait_until 120 api_server_is_ready
log "API server is ready"
begin kube-controller-manager
begin kube-scheduler
begin kube-proxy
# The next two need the cluster's first objects, which the command line creates.
wait_until 120 test -e "$RUN_DIRECTORY/bootstrapped"
begin coredns
begin controllers
supervise
