#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# lint.sh [--new | FILE…] – clang-tidy for C, flake8 for Python, mypy for Python that is no
# test or example, and shellcheck for the programs of pools. Without arguments all C files;
# --new: what has come since FIRST, which the gate keeps clean. Needs the packages of the
# group `lint`; configures build-lint/.
set -eu
cd "$(dirname "$0")/.."
FIRST=f4df69c
jobs=${JOBS:-$(nproc)}
cache=${XDG_CACHE_HOME:-$HOME/.cache}/winnow-lint # outside the checkout, so that clones share it

new_files() {
    git -c diff.renameLimit=0 diff --name-only --diff-filter=A --find-renames=40% "$FIRST" -- \
        '*.c' '*.py' packaging/pools
}

if [ "${1-}" = --new ] && ! git rev-parse -q --verify "$FIRST^{commit}" >/dev/null; then
    echo "lint: SKIPPED, because a shallow clone has no history; run git fetch --unshallow"
    [ "${CI-}" != true ]
    exit
fi
case "${1-}" in
--new) files=$(new_files) ;;
'') files=$(git ls-files -- '*.c' ':!tests' ':!bench') ;;
*) files=$(printf '%s\n' "$@") ;;
esac
# what a rule of tests/tidy is to find fault with is no code
files=$(printf '%s\n' "$files" | grep -v '^tests/tidy/bad/' || true)
chosen() { printf '%s\n' "$files" | grep "$@" || true; }

c=$(chosen '\.c$')
if [ -n "$c" ]; then
    cmake -S . -B build-lint -G Ninja -DCMAKE_BUILD_TYPE=Debug >/dev/null
    ninja -C build-lint proto_gen scoring_gen tensorboard_gen wandb_gen >/dev/null # generated headers
    # shellcheck disable=SC2086 # one word a file
    scripts/clang_tidy.py --jobs "$jobs" build-lint $c
fi
python=$(chosen '\.py$')
if [ -n "$python" ]; then
    echo "flake8: $(printf '%s\n' "$python" | wc -l) files"
    printf '%s\n' "$python" |
        scripts/check_changed.sh "$(flake8 --version)" flake8 --max-line-length 100
    # examples import what is not installed
    typed=$(printf '%s\n' "$python" | grep -v '^tests/\|^examples/\|^python/' || true)
    # what they import may be older, and without types
    [ -z "$typed" ] || printf '%s\n' "$typed" | MYPYPATH=python xargs mypy --strict \
        --scripts-are-modules --follow-imports=silent --allow-untyped-calls \
        --cache-dir "$cache/mypy-scripts"
    packages=$(chosen '^python/.*\.py$')
    [ -z "$packages" ] || printf '%s\n' "$packages" |
        xargs mypy --config-file python/mypy.ini --cache-dir "$cache/mypy-packages"
    # calls of the public API, of which mypy must reject exactly the marked ones
    calls=tests/e2e/python/typed_calls.py
    [ -z "$packages$(chosen -x $calls)" ] ||
        mypy --config-file python/mypy.ini --cache-dir "$cache/mypy-packages" $calls
fi
pools=$(chosen '^packaging/pools/')
if [ -n "$pools" ]; then
    echo "shellcheck: $(printf '%s\n' "$pools" | wc -l) files"
    printf '%s\n' "$pools" | xargs shellcheck
fi
echo "lint: no findings"
