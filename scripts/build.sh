#!/bin/sh
# Configures and builds one preset of CMakePresets.json, with ccache if it is there.
#   scripts/build.sh release|dev|tsan|… [TARGET…]      without targets: everything
# WINNOW_TESTS=OFF leaves out the tests and what only they need, and WINNOW_UNBUILT_TESTS=A;B
# the programs of these tests. WINNOW_WERROR=ON treats warnings as errors.
set -eu
cd "$(dirname "$0")/.."
preset=$1
shift
launcher=
if command -v ccache >/dev/null 2>&1; then
    launcher=-DCMAKE_C_COMPILER_LAUNCHER=ccache
fi
# Huge pages make the compiler about a fifth faster.
export GLIBC_TUNABLES="${GLIBC_TUNABLES-glibc.malloc.hugetlb=1}"
printf '== building %s\n' "$preset"
# shellcheck disable=SC2086 # nothing or one word
cmake --preset "$preset" -DWINNOW_TESTS="${WINNOW_TESTS:-ON}" \
    -DWINNOW_UNBUILT_TESTS="${WINNOW_UNBUILT_TESTS-}" \
    ${WINNOW_WERROR:+"-DWINNOW_WERROR=$WINNOW_WERROR"} $launcher >/dev/null
if [ $# -gt 0 ]; then
    set -- --target "$@"
fi
cmake --build --preset "$preset" -j "$(nproc)" "$@"
