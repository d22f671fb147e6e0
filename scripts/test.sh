#!/bin/sh
# Installs what is missing, then builds and runs all tests, in the release build or with the
# address and undefined-behaviour sanitizers. With CI=true a skipped test is a failure, unless
# the machine lacks the privileges for it.
set -eu
cd "$(dirname "$0")/.."
scripts/bootstrap.sh build test

# A failure in one build does not keep the other from being tested.
status=0
run_tests() {
    preset=$1 directory=$2
    shift 2
    printf '== testing %s\n' "$preset"
    # Many tests wait more than they compute.
    ctest --preset "$preset" -j "$((2 * $(nproc) + 1))" "$@" || status=$?
    [ "${CI-}" = true ] || return 0
    if grep -a '^skipped: ' "$directory/Testing/Temporary/LastTest.log" |
        grep -v 'only root\|no [a-z]* namespaces\|control groups\|one CPU'; then
        echo "with CI=true these tests must run: install what they need" >&2
        status=1
    fi
}

# These tests gain little from sanitizers. They check the source,
plain='^tidy_|_docs$|_help$'
# mostly run other programs or wait for them,
plain="$plain|^first_sweep_|^pool_(programs|slurm|ssh)$|_(python_env|sklearn|containers|git)$"
plain="$plain|^python_|^import_optuna$|^answer_bucket_profiles$|^serving_differential$|_image$"
plain="$plain|^programs_frameworks$|^t7130_web_pages$|^workflow_examples$|^monitoring_retraining$"
# or repeat many times what other tests do under sanitizers.
plain="$plain|^teams_(matrix|hidden)$|^workflow_reruns$|^test_(pruner_contract|samplers_walk)$"
plain="$plain|_(sampler_(contract|history)|samplers_(relate|tpe_failures))$|^t41(15|16|20)_"
plain="$plain|^programs_(options|convert)$|^t(3900_fixtures|7110_history)$"
# Races depend on speed, and so does the number of simulated seeds: these run in both builds.
both='^t(2010_kill|3000_chaos)$|^sim$'

# The other tests run only with sanitizers, if that build has them. grep selects them, because
# CTest ignores an expression with more than nine groups, and still succeeds.
cmake --preset dev -DWINNOW_TESTS=ON >/dev/null
tests=$(ctest --preset dev -N | sed -n 's/^ *Test *#[0-9]*: //p')
plain_only=$(echo "$tests" | grep -E "$plain")
sanitized_only=$(echo "$tests" | grep -v -E "$plain|$both")
joined() { echo "$2" | paste -s -d "$1"; }

# The sanitized build uses the CPU time that the release build and its tests leave.
log=$(mktemp)
nice -n 19 scripts/build.sh dev >"$log" 2>&1 &
build=$!
trap 'kill "$build" 2>/dev/null || true; rm -f "$log"' EXIT
WINNOW_UNBUILT_TESTS=$(joined ';' "$sanitized_only") scripts/build.sh release
run_tests release build -E "^($(joined '|' "$sanitized_only"))$"
wait "$build" || { cat "$log"; exit 1; }
export WINNOW_OBSERVER="$PWD/build/winnow" # see tests/integration/lab.py
run_tests dev build-dev -E "^($(joined '|' "$plain_only"))$"
exit "$status"
