#!/bin/sh
# Installs what is missing, then builds and runs the tests. With CI=true a skipped test is a
# failure, unless no package could make it run.
set -eu
cd "$(dirname "$0")/.."

usage="usage: scripts/test.sh            run the unit tests and end-to-end tests of every feature
       scripts/test.sh --all      add sanitizers, fault injection and the slow tests; installs a
                                  browser and PostgreSQL
       scripts/test.sh --system   as root: install sshd and Slurm, and run the tests that need
                                  them or root
       scripts/test.sh --stress   run the end-to-end tests in random order, beside four busy
                                  processes"

fail() {
    echo "$*" >&2
    exit 2
}

as_root='^(root|system)$'
case "$*" in
'')
    select_by=--label-exclude labels='^(system|slow|fault|sim|fuzz|tidy|web|install)$'
    scripts/bootstrap.sh build web test
    ;;
--all | --stress)
    select_by=--label-exclude labels='^system$'
    scripts/bootstrap.sh build web test all
    ;;
--system)
    [ "$(id -u)" = 0 ] || fail "scripts/test.sh --system must run as root"
    select_by=--label-regex labels=$as_root
    scripts/bootstrap.sh build web test all system
    ;;
-h | --help) exec echo "$usage" ;;
*) fail "$usage" ;;
esac

. scripts/environment.sh
export XDG_CACHE_HOME="${XDG_CACHE_HOME:-$HOME/.cache}"
export NPM_CONFIG_CACHE="${NPM_CONFIG_CACHE:-$XDG_CACHE_HOME/npm}" # instead of ~/.npm

# ctest complains about each program that is not built yet.
list_tests() { ctest -N --preset "$@" 2>/dev/null | sed -n 's/^ *Test *#[0-9]*: //p'; }
joined() { echo "$2" | paste -s -d "$1"; }

# A failure in one build does not keep the other from being tested.
status=0
run_tests() (
    preset=$1 excluded=$2
    printf '== testing %s\n' "$preset"
    # Browsers and shells write to the home directory. npm still needs the user's registry.
    export NPM_CONFIG_USERCONFIG="${NPM_CONFIG_USERCONFIG:-$HOME/.npmrc}"
    export HOME="$scratch"
    unset XDG_CONFIG_HOME XDG_DATA_HOME XDG_STATE_HOME
    shift 2
    # Many tests wait more than they compute.
    ctest --preset "$preset" -j "$((3 * $(nproc)))" "$select_by" "$labels" "$@" \
        -E "^($(joined '|' "$excluded"))$"
)

# Containers often have a /dev/shm that is too small, or from which programs cannot run.
shm_is_usable() {
    [ -w /dev/shm ] && ! grep -q ' /dev/shm .*noexec' /proc/mounts &&
        [ "$(df -m --output=avail /dev/shm | tail -n 1)" -ge 4096 ]
}

prepare_run() {
    prefer_python "$scratch/toolchain"
    # The tests write no bytecode, so each Python process would compile the modules that it imports.
    python3 -m compileall -q python tests/lib
    export WINNOW_OBSERVER="$PWD/build/winnow" # see tests/lib/lab.py
    # Syncing to a disk also takes CPU time. Tests with the label `disk` unset TMPDIR.
    if [ -z "${TMPDIR-}" ] && shm_is_usable; then
        export TMPDIR=/dev/shm
    fi
}

# The arguments are the logs of the builds, and standard input has the names of the tests.
check_logs() {
    [ "${CI-}" != true ] || set -- --strict --root-tests "$root_tests" "$@"
    scripts/check_test_logs.py "$@"
}

scratch=$(mktemp -d)
background=
trap 'kill $background 2>/dev/null || true; rm -rf "$scratch"' EXIT
trap 'exit 1' INT TERM

# This continues the demo's build, and adds only the programs of the chosen tests.
if [ $# = 0 ]; then
    scripts/build.sh release winnow
    tests=$(list_tests release "$select_by" "$labels")
    root_tests=$(list_tests release --label-regex "$as_root")
    # shellcheck disable=SC2046 # names of targets
    scripts/build.sh release winnow-trial send_request example_embed \
        $(echo "$tests" | grep ^test_)
    prepare_run
    run_tests release '' || status=$?
    echo "$tests" | check_logs build/Testing/Temporary/LastTest.log || status=$?
    exit "$status"
fi

if [ "$1" = --stress ]; then
    scripts/build.sh release winnow
    others=$(list_tests release -R '^(test|sim|tidy|fuzz)(_|$)')
    WINNOW_UNBUILT_TESTS=$(joined ';' "$others") scripts/build.sh release
    prepare_run
    for _ in 1 2 3 4; do
        while :; do :; done &
        background="$background $!"
    done
    run_tests release "$others" --schedule-random
    exit
fi

# The unit tests, the simulation and one script per feature run only with sanitizers.
scripts/build.sh dev winnow-trial
sanitized='^(unit|sim|fuzz|sanitized)$'
sanitized_only=$(list_tests dev -L "$sanitized" -LE '^(no_sanitizers|both_builds)$')
release_only=$(list_tests dev -LE "$sanitized" && list_tests dev -L '^no_sanitizers$')

# The sanitized build uses the CPU time that the release build and its tests leave.
nice -n 19 scripts/build.sh dev >"$scratch/build.log" 2>&1 &
background=$!
# Some warnings appear only with full optimisation.
WINNOW_WERROR=ON WINNOW_UNBUILT_TESTS=$(joined ';' "$sanitized_only") scripts/build.sh release
# Listing tests replaces CTest's log, so it must precede the run.
release_tests=$(list_tests release "$select_by" "$labels")
root_tests=$(list_tests release --label-regex "$as_root")
prepare_run
run_tests release "$sanitized_only" || status=$?

wait "$background" || { cat "$scratch/build.log"; exit 1; }
background=
dev_tests=$(list_tests dev "$select_by" "$labels")
run_tests dev "$release_only" || status=$?

echo "$release_tests" "$dev_tests" |
    check_logs build/Testing/Temporary/LastTest.log build-dev/Testing/Temporary/LastTest.log ||
    status=$?
exit "$status"
