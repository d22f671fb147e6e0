#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# peers.sh [PART…] – sweeps unchanged programs of the real frameworks, and compares winnow's
# results with the programs' own records. Without arguments it runs all parts, which
# tests/peers/parts.py lists. It is not part of the gate.
#
# peers.sh models [--count N] [--seed N] [--only NUMBER|LIBRARY…] [--jobs N] – compares serve,
# score and models check with the libraries' predictions, for random models.
#
#   WINNOW_PEERS_ENV   an environment that has the frameworks already; otherwise micromamba
#                      installs them from conda-forge into ~/.cache/winnow-peers
#   WINNOW_UNDER_TEST  the program to test; otherwise build/winnow is built
#   WINNOW_KEEP=1      keep the sweeps' directories
set -eu
cd "$(dirname "$0")/.."
export PYTHONDONTWRITEBYTECODE=1
needs=$(python3 tests/peers/parts.py "$@")
environment=$(printf '%s\n' "$needs" | head -n 1)
packages=$(printf '%s\n' "$needs" | tail -n +2)
if [ "$environment" = several ]; then
    printf '%s\n' "$packages" | xargs -L 1 scripts/peers.sh
    exit
fi

prefix=${WINNOW_PEERS_ENV:-${XDG_CACHE_HOME:-$HOME/.cache}/winnow-peers${environment:+-$environment}}
if [ -z "${WINNOW_PEERS_ENV-}" ]; then
    installed=$prefix/winnow-packages
    action=create
    if [ -e "$installed" ] && [ "$environment" != newest ]; then
        action=install
        packages=$(printf '%s\n' "$packages" | grep -vxFf "$installed" || true)
    fi
    if [ -n "$packages" ]; then
        if ! command -v micromamba >/dev/null; then
            echo "peers.sh: micromamba is not on PATH; install it, or set WINNOW_PEERS_ENV" >&2
            exit 2
        fi
        # shellcheck disable=SC2086 # one word a package
        micromamba "$action" -y -q -p "$prefix" --override-channels -c conda-forge $packages
        printf '%s\n' "$packages" >>"$installed"
    fi
fi
if [ ! -x "$prefix/bin/python" ]; then
    echo "peers.sh: '$prefix' has no bin/python; remove it, or correct WINNOW_PEERS_ENV" >&2
    exit 2
fi

if [ -z "${WINNOW_UNDER_TEST-}" ]; then
    scripts/build.sh release winnow winnow-trial
    export WINNOW_UNDER_TEST="$PWD/build/winnow"
fi
PATH=$prefix/bin:$PATH PYTHONPATH=$PWD/tests/lib exec python tests/peers/run.py "$@"
