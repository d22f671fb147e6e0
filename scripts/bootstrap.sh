#!/bin/sh
# Installs the Debian packages of the named groups of scripts/packages, those that are
# missing, and says before how much that is. Needs root or sudo only if something is missing.
#   scripts/bootstrap.sh build [demo|test|system|lint]
set -eu
here=$(cd "$(dirname "$0")" && pwd)

say() { printf '== %s\n' "$*"; }

installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' 2>/dev/null || true)
missing=
for group in "$@"; do
    for package in $(sed -n "s/^$group //p" "$here/packages"); do
        # Node.js from another source includes npm, and conflicts with Debian's package.
        if [ "$package" = npm ] && command -v npm >/dev/null 2>&1; then
            continue
        fi
        echo "$installed" | grep -qxF "installed $package" || missing="$missing $package"
    done
done
if [ -z "$missing" ]; then
    say "packages are installed: $*"
    exit 0
fi

sudo=
if [ "$(id -u)" != 0 ]; then
    if ! command -v sudo >/dev/null 2>&1; then
        say "packages are missing and this is not root, nor is there sudo; as root:" >&2
        say "apt-get install --no-install-recommends$missing" >&2
        exit 1
    fi
    sudo=sudo
fi
say "missing:$missing"
$sudo apt-get update -q
# shellcheck disable=SC2086 # one word a package
apt_install() {
    $sudo env DEBIAN_FRONTEND=noninteractive LC_ALL=C \
        apt-get install "$@" --no-install-recommends $missing
}
say "$(apt_install --assume-no 2>/dev/null |
    sed -n 's/.* \([0-9]*\) newly installed.*/\1 packages/p
        s/^Need to get \([^ ]* [kMG]B\).*/, \1 to fetch/p
        s/^After this operation, \([^ ]* [kMG]B\).*/, \1 on disk/p' | tr -d '\n')"
if [ -t 1 ]; then
    apt_install -y # with its own progress
else
    apt_install -q -y
fi
