#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# nfs_requests.sh WINNOW [SECONDS] – prints the NFS requests of one trial that takes SECONDS and saves
# a model in a project of 100 files. Run it in a directory on NFS, on an otherwise idle client.
set -eu
winnow=$(realpath "$1")
top=$(mktemp -d -p "$PWD")
trap 'cd /; rm -rf "$top"' EXIT
calls() { awk '$1 == "rpc" { print $2 }' /proc/net/rpc/nfs; }

mkdir "$top/lib"
cd "$top"
for i in $(seq 100); do echo "v = $i" >"lib/m$i.py"; done
cat >sweep.yaml <<END
sweep: 1
name: s
command: sh -c 'sleep ${2:-0}; echo {x} >model.pt; echo loss={x}'
objective: {metric: loss}
space: {x: {float: [0, 1]}}
keep_files: true
END
requests() {
    rm -rf .winnow
    before=$(calls)
    "$winnow" run sweep.yaml --set "budget.trials=$1" --slots 1 --http none -q >/dev/null || return
    echo $(($(calls) - before))
}
requests 1 >/dev/null # fills the client's caches
# The difference leaves out what a sweep costs once.
few=$(requests 2)
many=$(requests 12)
echo "$(((many - few) / 10)) requests per trial"
