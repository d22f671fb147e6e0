#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# usage: check.sh WINNOW DIR...
#
# Tests WINNOW in each DIR, such as one on NFS 3 and one on NFS 4. Two clients must see
# these paths. Use test machines: one is cut off. The environment has these commands:
#
#   ON_A, ON_B     run their argument in a shell on that client, such as `ssh a`
#   CUT_A, HEAL_A  disconnect client A from the network, and connect it again
#   DENY           makes the server fail writes to the open file that its argument names,
#                  as `chattr +i` there does. By default B removes it: enough on NFS 3
#
# CHECKS selects some of the checks. Their files stay in DIR/winnow-check.*.
set -u
[ $# -ge 2 ] || { sed -n '3,13s/^# \?//p' "$0"; exit 2; }
: "${ON_A:?}" "${ON_B:?}" "${CUT_A:?}" "${HEAL_A:?}"
winnow=$1
shift

a() { $ON_A "cd '$work' || exit; export XDG_CACHE_HOME=\$PWD/../cache; $*"; }
b() { ON_A=$ON_B a "$@"; }
write() { b "printf '%s\n' $(printf '%q ' "${@:2}") >$1"; }
await() { a "for i in \$(seq 180); do $1 && exit; sleep 1; done; exit 1"; }
# start NAME COMMAND: on A, in a process group of its own.
start() { a "setsid sh -c 'echo \$\$ >../$1.pid; $2; touch ../$1.done' >../$1.log 2>&1 </dev/null &"; }
stop() { a "kill -s $1 -- -\$(cat ../$2.pid)"; }

# The third trial saves a checkpoint and hangs, unless it finds one.
write_sweep() {
    write s.yaml 'sweep: 1' 'name: s' 'command: sh fit.sh {x} {checkpoint_dir}' \
        'objective: {metric: loss, goal: min}' 'space: {x: [1, 2, 3, 4]}' \
        'search: {sampler: grid}' 'run: {checkpoint: local, parallel: 1}'
    write fit.sh 'if [ $1 = 3 ] && [ ! -e $2/saved ]; then touch $2/saved ../hangs; sleep 600; fi' \
        'echo loss=$1'
}

write_workflow() {
    write f.yaml 'sweep: 1' 'name: f' 'steps: {fit: {command: sh fit.sh, outputs: [out]}}'
    write fit.sh 'echo old >out'
}

expect_results() {
    diff <(b "$winnow trials s --columns state,value -o csv" | tr -d '\r' | sed 1d | sort) \
        <(printf 'finished,%s\n' 1 2 3 4)
}

start_and_hang() {
    write_sweep
    start run "$winnow run s.yaml --http none"
    await 'test -e ../hangs'
}

# Once, after the home's lease of 15 s. An NFS 4 server may make it wait for its own.
resume_on_b() {
    sleep 16
    b "timeout -k 5 240 $winnow resume s --http none"
    expect_results
}

# The agent unpacks the project after a write to an unrelated file has failed.
check_write_error() {
    write_workflow
    write ../other.sh 'exec 3>../other; until [ -e ../denied ]; do sleep 1; done' \
        'while :; do dd if=/dev/zero count=1 conv=fsync >&3 || touch ../failed; sleep 0.1; done'
    trap 'stop TERM other' EXIT
    start other 'sh ../other.sh'
    await 'test -e ../other'
    ${DENY:-b rm} "${work%/*}/other"
    a 'touch ../denied'
    await 'test -e ../failed'
    a "$winnow run f.yaml --http none"
}

# The pauses let A trust its cached attributes for longer and longer.
check_stale_step() {
    local run="$winnow run f.yaml --http none"
    write_workflow
    a "for pause in 3 7 13; do sleep \$pause; $run || exit; done"
    write fit.sh "echo new >out; touch '$work/../ran'"
    a "sleep 3; $run && test -e ../ran"
}

check_kill() {
    start_and_hang
    # The coordinator has left the process group.
    a 'read -r group <../run.pid; child=$(pgrep -P "$(pgrep -P $group)" -f coordinator) &&
        kill -s KILL -- -$group $child'
    resume_on_b
}

# When A returns, its command must exit and change nothing.
check_dead_holder() {
    start_and_hang
    trap '$HEAL_A; stop KILL run || true' EXIT
    $CUT_A
    resume_on_b
    $HEAL_A
    until a true; do sleep 1; done
    await 'test -e ../run.done'
    expect_results
}

# Needs Optuna in the clients' python3.
check_dead_script() {
    local run="$winnow optuna --http none --slots 1 python3 tune.py"
    write tune.py 'import optuna, os' 'study = optuna.create_study()' \
        'study.optimize(lambda trial: trial.suggest_float("x", 0, 1), n_trials=1)' \
        'os.system("[ -e ../hangs ] || { touch ../hangs; sleep 600; }")'
    trap '$HEAL_A; stop KILL run || true' EXIT
    start run "$run"
    await 'test -e ../hangs'
    sleep 16
    b "$run 2>&1" | grep 'already running'
    $CUT_A
    sleep 16
    b "timeout -k 5 240 $run"
}

status=0
for dir in "$@"; do
    for check in ${CHECKS:-write_error stale_step kill dead_holder dead_script}; do
        work=$($ON_B "mktemp -d '$dir/winnow-check.XXXXXX'")/project || exit 2
        $ON_B "mkdir '$work'" || exit 2
        SECONDS=0
        output=$(exec 2>&1; set -e; "check_$check") # in a condition, -e would be ignored
        case $? in
        0) echo "ok $check in $dir ($SECONDS s)" ;;
        *) printf 'FAILED %s in %s\n%s\n' "$check" "$work" "$output"; status=1 ;;
        esac
    done
done
exit $status
