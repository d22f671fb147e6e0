#!/bin/sh
# Installs what is missing, then builds and runs all tests as released, and again with the
# address and undefined-behaviour sanitizers. With CI=true a skipped test is a failure, unless
# the machine lacks the privileges for it.
set -eu
cd "$(dirname "$0")/.."
scripts/bootstrap.sh build test

run_tests() {
    preset=$1 directory=$2
    shift 2
    printf '== testing %s\n' "$preset"
    # Many tests wait more than they compute.
    ctest --preset "$preset" -j "$((2 * $(nproc) + 1))" "$@"
    [ "${CI-}" = true ] || return 0
    if grep -a '^skipped: ' "$directory/Testing/Temporary/LastTest.log" |
        grep -v 'only root\|no [a-z]* namespaces\|control groups\|one CPU'; then
        echo "with CI=true these tests must run: install what they need" >&2
        return 1
    fi
}

scripts/build.sh release
# The second build uses the CPU time that the first tests leave.
log=$(mktemp)
nice -n 19 scripts/build.sh dev >"$log" 2>&1 &
build=$!
trap 'kill "$build" 2>/dev/null || true; rm -f "$log"' EXIT
run_tests release build
wait "$build" || { cat "$log"; exit 1; }
# These tests run only once, because they gain little from sanitizers. They check the source,
once='^tidy_|_docs$|_help$'
# mostly run other programs,
once="$once|^first_sweep_|^pool_(programs|slurm|ssh)$|_(python_env|sklearn|containers)$"
# or repeat many times what unit and fuzz tests do under sanitizers.
once="$once|_(sampler_contract|samplers_relate|samplers_tpe_failures)$|^t41(15|16|20)_"
once="$once|^programs_options$|_optuna_scripts$"
run_tests dev build-dev -E "$once"
