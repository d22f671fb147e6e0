#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# check_changed.sh SETTINGS COMMAND… runs a checker on the files that are named on standard input,
# except those that passed before with the same content. SETTINGS is whatever else decides the
# result, such as the checker's version and configuration.
set -eu
cache=${XDG_CACHE_HOME:-$HOME/.cache}/winnow-lint
passed=$cache/files-$(printf '%s\n' "$@" | sha256sum | cut -c1-64)
shift
mkdir -p "$cache"
touch "$passed"
hashes=$(xargs sha256sum)
changed=$(printf '%s\n' "$hashes" | grep -vxFf "$passed") || [ $? = 1 ]
[ -n "$changed" ] || exit 0
printf '%s\n' "$changed" | cut -c67- | xargs "$@"
printf '%s\n' "$changed" >>"$passed"
