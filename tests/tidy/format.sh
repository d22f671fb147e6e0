#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# format.sh ROOT – every C file is as clang-format 14 leaves it. Exits 77 (skipped) without
# that version, because others format differently.
set -eu
cd "$1"
program=clang-format-14
command -v "$program" >/dev/null || program=clang-format
if ! "$program" --version 2>/dev/null | grep -q 'version 14\.'; then
    echo "skipped: clang-format 14 not found; apt-get install clang-format"
    exit 77
fi
errors=$(find base core analysis figure samplers pruners store metrics proto package http serving \
    agent client workflow coordinator cli tests bench -path tests/tidy/bad -prune -o -name '*.[ch]' -print \
    2>/dev/null | sort | scripts/check_changed.sh "$("$program" --version; cat .clang-format)" \
    "$program" --dry-run -Werror 2>&1) && exit 0
printf '%s\n' "$errors" | sed -n 's/:[0-9]*:[0-9]*: error:.*/: not as clang-format 14 leaves it/p' \
    | sort -u | grep . || printf '%s\n' "$errors"
exit 1
