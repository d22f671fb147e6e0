#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# run.sh SOURCE BUILD WINNOW – checks types and lint of web/, then tries the page.
set -eu
source=$1
build=$2/web/check
mkdir -p "$build"
cp -r "$source/web/." "$build/"
cp "$source/tests/web/"*.mjs "$build/"
cd "$build"
if ! npm ci --no-audit --no-fund >npm.log 2>&1; then
    echo "skipped: npm is missing or could not fetch its packages"
    tail -3 npm.log
    exit 0
fi
npm run --silent check
WINNOW="$3" node --test --test-concurrency=1 page.mjs
