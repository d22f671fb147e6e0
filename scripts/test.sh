#!/bin/sh
# Installs what is missing, then builds and runs all tests, in the release build or with the
# address and undefined-behaviour sanitizers. With CI=true a skipped test is a failure, unless
# no package could make it run.
set -eu
cd "$(dirname "$0")/.."
scripts/bootstrap.sh build test

# A failure in one build does not keep the other from being tested.
status=0
run_tests() {
    preset=$1 excluded=$2
    printf '== testing %s\n' "$preset"
    # Many tests wait more than they compute.
    ctest --preset "$preset" -j "$((3 * $(nproc)))" -E "^($(joined '|' "$excluded"))$" || status=$?
}
list_tests() { ctest --preset "$1" -N 2>/dev/null | sed -n 's/^ *Test *#[0-9]*: //p'; }
joined() { echo "$2" | paste -s -d "$1"; }

# Containers often have a /dev/shm that is too small, or from which programs cannot run.
shm_is_usable() {
    [ -w /dev/shm ] && ! grep -q ' /dev/shm .*noexec' /proc/mounts &&
        [ "$(df -m --output=avail /dev/shm | tail -n 1)" -ge 4096 ]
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
plain="$plain|^test_(analysis_importance|engine_fair)$|^sim_same$"
# Races depend on speed, and so does the number of simulated seeds: these run in both builds.
both='^t(2010_kill|3000_chaos)$|^sim$'

# The other tests run only with sanitizers, if that build has them. grep selects them, because
# CTest ignores an expression with more than nine groups, and still succeeds.
cmake --preset dev -DWINNOW_TESTS=ON >/dev/null
dev_tests=$(list_tests dev)
plain_only=$(echo "$dev_tests" | grep -E "$plain")
sanitized_only=$(echo "$dev_tests" | grep -v -E "$plain|$both")

# The sanitized build uses the CPU time that the release build and its tests leave.
log=$(mktemp)
nice -n 19 scripts/build.sh dev >"$log" 2>&1 &
build=$!
trap 'kill "$build" 2>/dev/null || true; rm -f "$log"' EXIT
# Some warnings appear only with full optimisation.
WINNOW_WERROR=ON WINNOW_UNBUILT_TESTS=$(joined ';' "$sanitized_only") scripts/build.sh release
release_tests=$(list_tests release)
# The tests write no bytecode, so each Python process would compile the modules that it imports.
python3 -m compileall -q python tests/lib tests/integration
export WINNOW_OBSERVER="$PWD/build/winnow-observer" # see tests/integration/lab.py
# Syncing to a disk also takes CPU time. tests/schedule/disk_tests.cmake has exceptions.
if [ -z "${TMPDIR-}" ] && shm_is_usable; then
    export TMPDIR=/dev/shm
fi
run_tests release "$sanitized_only"

wait "$build" || { cat "$log"; exit 1; }
run_tests dev "$plain_only"

set -- build/Testing/Temporary/LastTest.log build-dev/Testing/Temporary/LastTest.log
[ "${CI-}" != true ] || set -- --strict "$@"
echo "$release_tests" "$dev_tests" | scripts/check_test_logs.py "$@" || status=$?
exit "$status"
