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
plain="$plain|^teams_(matrix|hidden)$|^workflow_reruns$"
plain="$plain|_(sampler_(contract|history)|samplers_(relate|tpe_failures))$|^t41(15|16|20)_"
plain="$plain|^programs_(options|convert)$|^t(3900_fixtures|7110_history)$"
# Races depend on speed, and so does the number of simulated seeds: these run in both builds.
both='^t(2010_kill|3000_chaos)$|^sim$'

# The other tests run only with sanitizers, if that build has them.
cmake --preset dev -DWINNOW_TESTS=ON >/dev/null
sanitized_only=$(ctest --preset dev -N -E "$plain|$both" | sed -n 's/^ *Test *#[0-9]*: //p')

WINNOW_UNBUILT_TESTS=$(echo "$sanitized_only" | paste -s -d ';') scripts/build.sh release
# The second build uses the CPU time that the first tests leave.
log=$(mktemp)
nice -n 19 scripts/build.sh dev >"$log" 2>&1 &
build=$!
trap 'kill "$build" 2>/dev/null || true; rm -f "$log"' EXIT
run_tests release build -E "^($(echo "$sanitized_only" | paste -s -d '|'))$"
wait "$build" || { cat "$log"; exit 1; }
export WINNOW_OBSERVER="$PWD/build/winnow" # see tests/integration/lab.py
run_tests dev build-dev -E "$plain"
exit "$status"
