#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# headers_alone.sh GENERATED 'DIRECTORY…' COMPILER OPTION… – each header in the directories compiles
# alone, and when it is included twice. Runs in the root of the source tree. GENERATED is the
# directory of the generated headers.
set -eu
generated=$1
# shellcheck disable=SC2086 # one word a directory
included=$(find $2 -name '*.h' -o -name '*.def' -o -name '*.inc' -o -name '*.proto' | sort)
shift 2
# A header's result also depends on what it includes, so any change checks all of them again.
settings=$("$1" --version; echo "$included" | xargs sha256sum | sha256sum)
# These paths differ between clones, so they stay out of the command, which is part of the cache key.
export C_INCLUDE_PATH="$generated" CPATH="$PWD"
# shellcheck disable=SC2016 # expanded by the inner shell
echo "$included" | grep '\.h$' | scripts/check_changed.sh "$settings" sh -ec '
    for header; do
        echo "extern int alone;" | $0 -fsyntax-only -include "$header" -include "$header" -x c -
    done' "$*"
