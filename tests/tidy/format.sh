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
# A file is skipped if it passed before with the same content, version and style.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/winnow-lint
passed=$cache/format-$({ "$program" --version; cat .clang-format; } | sha256sum | cut -c1-64)
mkdir -p "$cache"
touch "$passed"
changed=$(find base core analysis figure samplers pruners store mlflow proto project http serving \
    agent workflow coordinator cli tests bench -path tests/tidy/bad -prune -o -name '*.[ch]' -print \
    2>/dev/null | sort | xargs sha256sum | { grep -vxFf "$passed" || true; })
[ -n "$changed" ] || exit 0
if ! errors=$(printf '%s\n' "$changed" | cut -c67- | xargs "$program" --dry-run -Werror 2>&1); then
    printf '%s\n' "$errors" | sed -n 's/:[0-9]*:[0-9]*: error:.*/: not as clang-format 14 leaves it/p' \
        | sort -u
    exit 1
fi
printf '%s\n' "$changed" >>"$passed"
