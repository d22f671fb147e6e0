#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The Debian package as a new machine gets it: makes a bare Debian 12 in FOLDER (or takes
# the one that is there), installs the package, works as an ordinary user, and removes it
# again. Needs root and debootstrap.
#   tests/e2e/install/bare_root.sh PACKAGE.deb FOLDER
set -eu
package=$1
root=$2
here=$(cd "$(dirname "$0")" && pwd)

say() { printf '== %s\n' "$*"; }
inside() { chroot "$root" sh -eu -c "$1"; }
as_user() { chroot "$root" su - alice -c "$1"; }

finish() {
    umount "$root/proc" "$root/dev/pts" "$root/dev" 2>/dev/null || true
}

if [ ! -e "$root/etc/debian_version" ]; then
    say "a bare Debian in $root"
    debootstrap --variant=minbase bookworm "$root" >/dev/null
    cp /etc/resolv.conf "$root/etc/"
fi
trap finish EXIT
mount -t proc proc "$root/proc"
mount --bind /dev "$root/dev"
mount --bind /dev/pts "$root/dev/pts"
inside 'id alice >/dev/null 2>&1 || useradd -m -s /bin/bash alice'

say "apt install"
cp "$package" "$root/tmp/winnow.deb"
inside 'export DEBIAN_FRONTEND=noninteractive
    apt-get update -q >/dev/null
    apt-get install -q -y --no-install-recommends man-db bash-completion >/dev/null 2>&1
    before=$(df -k / | tail -1 | awk "{ print \$3 }")
    apt-get install -q -y --no-install-recommends /tmp/winnow.deb >/tmp/apt.log 2>&1
    grep "newly installed" /tmp/apt.log
    after=$(df -k / | tail -1 | awk "{ print \$3 }")
    echo "$(((after - before) / 1024)) MB on disk"'

say "a sweep as an ordinary user"
sed 's/^name: .*/name: digits/' >"$root/home/alice/sweep.yaml" <<'END'
sweep: 1
name: NAME
command: echo loss={x}
objective: {metric: loss}
space: {x: {float: [0, 1]}}
budget: {trials: 20}
END
as_user 'winnow run -q sweep.yaml'
as_user 'winnow best -o json | grep -q "\"value\"" && winnow ls'

say "the manual"
as_user 'MANPAGER=cat MANWIDTH=100 man winnow-run | grep -A1 "^NAME"'

say "completion"
as_user 'bash -ic "
    . /usr/share/bash-completion/completions/winnow
    COMP_LINE=\"winnow show dig\" COMP_POINT=15
    _winnow 2>/dev/null; echo \"\${COMPREPLY[@]}\" | grep -x digits" 2>/dev/null'

say "removed again"
inside 'DEBIAN_FRONTEND=noninteractive apt-get purge -q -y --autoremove winnow >/dev/null 2>&1
    left=$(find / -xdev \( -path /proc -o -path /home -o -path /tmp -o -path /var/log \
        -o -path /var/cache \) -prune -o -name "*winnow*" -print)
    if [ -n "$left" ]; then echo "left behind: $left"; exit 1; fi'
test -d "$root/home/alice/.winnow"
say "only the home is left"
