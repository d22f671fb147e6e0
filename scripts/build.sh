#!/bin/sh
# Configures and builds one preset of CMakePresets.json, with ccache if it is there.
#   scripts/build.sh release|dev|tsan|… [TARGET…]      without targets: everything
# WINNOW_TESTS=OFF leaves out the tests and what only they need, and WINNOW_UNBUILT_TESTS=A;B
# the programs of these tests. WINNOW_WERROR=ON treats warnings as errors, and WINNOW_WEB=OFF
# leaves out the web page.
set -eu
cd "$(dirname "$0")/.."
. scripts/environment.sh
preset=$1
shift
# Adding ccache to an existing build would compile everything again.
launcher=
directory=build-$preset
[ "$preset" != release ] || directory=build
if [ ! -e "$directory/build.ninja" ] && command -v ccache >/dev/null 2>&1; then
    launcher=-DCMAKE_C_COMPILER_LAUNCHER=ccache
fi
# Huge pages make the compiler about a fifth faster.
export GLIBC_TUNABLES="${GLIBC_TUNABLES-glibc.malloc.hugetlb=1}"
printf '== building %s\n' "$preset"
# shellcheck disable=SC2086 # nothing or one word
cmake --preset "$preset" -DWINNOW_TESTS="${WINNOW_TESTS:-ON}" \
    -DWINNOW_UNBUILT_TESTS="${WINNOW_UNBUILT_TESTS-}" -DWINNOW_WEB="${WINNOW_WEB:-ON}" \
    ${WINNOW_WERROR:+"-DWINNOW_WERROR=$WINNOW_WERROR"} $launcher >/dev/null
if [ $# -gt 0 ]; then
    set -- --target "$@"
fi

# A terminal gets one line that is redrawn. Warnings and errors are printed in full.
show_progress() {
    awk -v tty="$([ -t 1 ] && echo 1)" '
        /^\[[0-9]+\/[0-9]+\] / { if (tty) { printf "\r%s\033[K", $1; drawn = 1; fflush() }; next }
        /^ninja: no work to do/ { next }
        { printf "%s%s\n", drawn ? "\r\033[K" : "", $0; drawn = 0; fflush() }
        END { if (drawn) printf "\r\033[K" }'
}
failed=$directory/build.failed
rm -f "$failed"
{ cmake --build --preset "$preset" -j "$(nproc)" "$@" 2>&1 || : >"$failed"; } |
    tee "$directory/build.log" | show_progress
if [ -e "$failed" ]; then
    printf '== the build failed; its whole log:\n'
    cat "$directory/build.log"
    exit 1
fi
