#!/bin/sh
# Installs the missing packages of the named groups of scripts/packages: Debian's if the toolchain
# is there, the user may and apt has them, and otherwise those of conda-forge, into build-tools/.
#   scripts/bootstrap.sh GROUP…
set -eu
cd "$(dirname "$0")/.."
. scripts/environment.sh
set -f # some names have a `*`
groups=$*
micromamba=${MAMBA_EXE:-micromamba}

say() { printf '== %s\n' "$*"; }
has() { command -v "$1" >/dev/null 2>&1; }

packages() { # COLUMN
    for group in $groups; do
        [ "$group" != web ] || [ "${WINNOW_WEB-}" != OFF ] || continue
        awk -v group="$group" -v n="$1" '$1 == group && $n != "-" { print $n }' scripts/packages
    done | sort -u
}

missing_in_toolchain() {
    for package in $(packages 3 | grep '>='); do
        least=${package#*>=}
        case $package in
        gcc*) program=${CC:-cc} ;;
        gxx*) program=c++ ;;
        nodejs*) program=node ;;
        *) program=${package%>=*} ;;
        esac
        version=$($program --version 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+){2}' | head -n 1)
        printf '%s\n' "$least" "$version" | sort -CV || printf ' %s' "$package"
    done
}

# ---- Debian ----

missing_in_debian() {
    installed=
    if has dpkg-query; then
        installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n')
    fi
    for package in $(packages 2); do
        echo "$installed" | grep -qxF "installed $package" || printf ' %s' "$package"
    done
}

# Clusters have sudo too. An attempt without the right to it asks for a password, and is reported.
may_sudo() {
    has sudo && { id -nG | grep -qwE 'sudo|admin|wheel' || sudo -n -l apt-get >/dev/null 2>&1; }
}

apt_is_locked() {
    for lock in /var/lib/apt/lists/lock /var/cache/apt/archives/lock /var/lib/dpkg/lock-frontend; do
        if [ -e "$lock" ] && grep -qs ":$(stat -c %i "$lock") " /proc/locks; then
            return 0
        fi
    done
    return 1
}

# apt can wait for only one of its locks.
apt_get() {
    while :; do
        if apt_is_locked; then
            say "waiting for another apt to finish"
            while apt_is_locked; do sleep 1; done
        fi
        # shellcheck disable=SC2086 # nothing or one word
        $sudo env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=-1 "$@" && return
        apt_is_locked || return 1
    done
}

# shellcheck disable=SC2086 # one word a package
install_from_debian() {
    sudo=
    [ "$(id -u)" = 0 ] || sudo=sudo
    say "missing:$missing"
    apt_get update -q || say "some of apt's sources failed; trying the others"
    # Another distribution's apt may not have these names.
    apt-get install --simulate --no-install-recommends $missing >/dev/null || return 1
    quiet=-q
    [ ! -t 1 ] || quiet=
    apt_get install $quiet -y --no-install-recommends $missing || exit
}

# ---- conda-forge ----

install_from_conda() {
    action=create before=
    if [ -e "$tools/requested" ]; then
        action=install before=$(cat "$tools/requested")
    fi
    # shellcheck disable=SC2046,SC2086 # one word a package
    wanted=$(printf '%s\n' $before $(packages 3) | sort -u)
    if [ "$wanted" = "$before" ]; then
        say "packages are installed in $tools: $groups"
        return
    fi
    has "$micromamba" || explain_both_ways
    say "installing packages from conda-forge into $tools"
    # shellcheck disable=SC2086
    "$micromamba" "$action" -y -p "$tools" --override-channels -c conda-forge $wanted
    echo "$wanted" >"$tools/requested"
}

explain_both_ways() {
    cat >&2 <<END
Packages are missing, and could not be installed. Do one of these, then run this script again:
- On Debian 12 or 13${outdated:+, put$outdated on the PATH}${missing:+, as root:
    apt-get update && apt-get install --no-install-recommends$missing}
- On any Linux, without root: put micromamba on the PATH (see https://mamba.readthedocs.io).
  The packages then come from conda-forge, and stay in $tools.
END
    exit 1
}

missing=$(missing_in_debian)
outdated=$(missing_in_toolchain)
if [ "$prefix" = "$tools" ] || [ -n "$outdated" ]; then
    install_from_conda
elif [ -z "$missing" ]; then
    say "packages are installed: $groups"
elif ! { has apt-get && { [ "$(id -u)" = 0 ] || may_sudo; } && install_from_debian; }; then
    install_from_conda
fi
