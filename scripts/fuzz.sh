#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds the fuzz targets with libFuzzer, and runs each of them from its corpus.
#   scripts/fuzz.sh SECONDS [NAME…]     without names: every directory of tests/fuzz/corpora
# New inputs go to build-fuzz/corpora/, and those that fail to build-fuzz/findings/.
set -eu
cd "$(dirname "$0")/.."
[ $# -ge 1 ] || { echo "usage: scripts/fuzz.sh SECONDS [NAME…]" >&2 && exit 2; }
seconds=$1
shift
# shellcheck disable=SC2046 # the names have no spaces
[ $# -gt 0 ] || set -- $(ls tests/fuzz/corpora)
scripts/bootstrap.sh build test fuzz
# shellcheck disable=SC2046
WINNOW_WEB=OFF scripts/build.sh fuzz $(printf 'fuzz_%s ' "$@")

failed=0
for name; do
    mkdir -p "build-fuzz/corpora/$name" build-fuzz/findings
    log=build-fuzz/$name.log
    if "build-fuzz/tests/bin/fuzz_$name" -max_total_time="$seconds" \
        -artifact_prefix="build-fuzz/findings/$name-" "build-fuzz/corpora/$name" \
        "tests/fuzz/corpora/$name" >"$log" 2>&1; then
        echo "ok $name: $(tail -n 1 "$log")"
    else
        tail -n 60 "$log"
        echo "FAILED $name"
        failed=$((failed + 1))
    fi
done
echo "$(($# - failed)) passed, $failed failed"
[ "$failed" = 0 ]
