#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# compat.sh [COMMIT [PROGRAM]] – checks that what worked with the last release works the same with
# PROGRAM (default: build/winnow). COMMIT is that release, by default from CHANGELOG.md. It is built
# once, in ~/.cache/winnow-compat. The checks are in tests/compat/. It is not part of the gate.
#
#   WINNOW_COMPAT_ONLY   run only these subjects of tests/compat/run.py, as in "reads writes"
#   WINNOW_COMPAT_PORT   the first of 100 ports to listen on; otherwise the kernel picks them
#   WINNOW_KEEP=1        keep the homes and logs
set -eu
if [ $# -gt 2 ]; then
    echo "usage: scripts/compat.sh [COMMIT [PROGRAM]]" >&2
    exit 2
fi
top=$(cd "$(dirname "$0")/.." && pwd)
program=$(realpath -e "${2:-$top/build/winnow}")
last=$(sed -nE '/^Commit [0-9a-f]{8},/{s/^Commit ([0-9a-f]+).*/\1/p;q}' "$top/CHANGELOG.md")
commit=$(git -C "$top" rev-parse --verify "${1:-$last}^{commit}")
release=${XDG_CACHE_HOME:-$HOME/.cache}/winnow-compat/$commit

mkdir -p "$(dirname "$release")"
exec 9>"$release.lock"
flock 9
if [ ! -e "$release/complete" ]; then
    echo "== building $commit"
    rm -rf "$release"
    mkdir "$release"
    git -C "$top" archive "$commit" | tar -x -C "$release"
    launcher=$(command -v ccache || true)
    # These settings let ccache reuse objects that were compiled in other directories.
    export CCACHE_BASEDIR="$release" CCACHE_NOHASHDIR=1
    cmake -S "$release" --preset release -DWINNOW_TESTS=OFF -DWINNOW_WEB=OFF \
        -DWINNOW_WERROR="${WINNOW_WERROR:-OFF}" -DCMAKE_C_COMPILER_LAUNCHER="$launcher" >/dev/null
    ninja -C "$release/build" -j "$(nproc)" --quiet winnow winnow-trial
    touch "$release/complete"
fi
exec 9>&-

PYTHONDONTWRITEBYTECODE=1 exec python3 "$top/tests/compat/run.py" "$release" "$program"
