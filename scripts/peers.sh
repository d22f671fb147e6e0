#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# peers.sh [PART…] – sweeps unchanged programs of the real frameworks, and compares winnow's
# results with the programs' own records. Without arguments it runs all parts, which
# tests/peers/parts.py lists. `gate` stands for those of the gate's stage `frameworks`.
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
exec python3 tests/peers/run.py "$@"
