#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds the preset `coverage`, runs the tests, and prints the line coverage of each directory.
#   scripts/coverage.sh [CTEST-OPTION…]     default: the tests of scripts/test.sh, and the simulation
# build-coverage/uncovered.txt then lists the lines that did not run. A process that is killed
# writes no counters, so code that only such a process reaches counts as uncovered.
set -eu
cd "$(dirname "$0")/.."
scripts/bootstrap.sh build web test cover
. scripts/environment.sh
[ $# -gt 0 ] || set -- --label-exclude '^(system|slow|fault|tidy|web|install)$'

scripts/build.sh coverage
prefer_python "$PWD/build-coverage/toolchain"
find build-coverage -name '*.gcda' -delete
status=0
ctest --preset coverage -j "$((3 * $(nproc)))" "$@" || status=$?
gcovr -j "$(nproc)" --root . --exclude '(build[^/]*|tests|bench|examples)/' \
    --txt build-coverage/uncovered.txt --csv build-coverage/coverage.csv build-coverage

# The first columns are the file, its lines, and those of them that ran.
awk -F , 'NR > 1 {
    for (dir = $1; sub("/[^/]*$", "", dir);) { lines[dir] += $2; covered[dir] += $3 }
}
END {
    for (dir in lines) if (lines[dir] > 0)
        printf "%-32s %5.1f %% of %d lines\n", dir, 100 * covered[dir] / lines[dir], lines[dir]
}' build-coverage/coverage.csv | LC_ALL=C sort
exit "$status"
