#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# run.sh SOURCE BUILD prepare          copies web/ and its tests to BUILD and installs the packages
# run.sh SOURCE BUILD check            checks types and lint
# run.sh SOURCE BUILD FILE.mjs WINNOW  runs one file of tests
set -eu
source=$1
cache=${XDG_CACHE_HOME:-$HOME/.cache}/winnow-lint
mkdir -p "$cache" "$2/web/check"
cd "$2/web/check"

# The copy of the lock file inside node_modules records what is installed there.
installed() {
    cmp -s "$source/web/package-lock.json" node_modules/installed-lock.json
}

# Skipped if it passed before with the same sources, settings, packages and node.
check() {
    passed=$cache/web-$({
        node --version
        find src check.mjs ./*.js ./*.json -type f | sort | xargs sha256sum
    } | sha256sum | cut -c1-64)
    [ -e "$passed" ] || npm run --silent check
    touch "$passed"
}

# Installed once for each lock file, so that clones share the packages.
install() {
    packages=$cache/web-packages-$(sha256sum <package-lock.json | cut -c1-64)
    rm -rf node_modules
    if [ ! -d "$packages" ]; then
        npm ci --prefer-offline --no-audit --no-fund >npm.log 2>&1 || return
        cp package-lock.json node_modules/installed-lock.json
        new=$(mktemp -d "$cache/new.XXXXXX")
        mv node_modules "$new"
        mv -T "$new" "$packages" || rm -rf "$new" # another clone was faster
    fi
    ln -s "$packages/node_modules" .
}

if [ "$3" = prepare ]; then
    rm -rf src
    cp -r "$source/web/src" "$source/web/"*js "$source/web/"*.json "$source/tests/e2e/web/"*.mjs .
    installed || install || tail -3 npm.log
fi
if ! installed; then
    echo "skipped: npm is missing or could not fetch its packages"
    exit 0
fi
case $3 in
prepare) ;;
check) check ;;
*) WINNOW=$4 exec node "$3" ;;
esac
