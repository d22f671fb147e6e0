#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs the README's two commands, or COMMAND, on a copy of the checkout in a minimal Debian that has
# only git, the toolchain, and ccache to shorten the next run. Needs root, micromamba, and 6 GB of
# memory for that system.
#   scripts/bare_debian.sh bookworm|trixie [root|sudo|micromamba] [COMMAND]
# The second word says who runs them: root, a user with sudo, or a user who has micromamba
# instead of the toolchain.
# The demo's report is copied to build-bare/. Caches are in ~/.cache/winnow-bare.
set -eu
cd "$(dirname "$0")/.."
if [ $# -lt 1 ] || [ "$(id -u)" != 0 ]; then
    echo "usage, as root: scripts/bare_debian.sh bookworm|trixie [root|sudo|micromamba] [COMMAND]" >&2
    exit 2
fi
suite=$1 who=${2:-root} command=${3:-scripts/demo.sh && scripts/test.sh}
cache=${XDG_CACHE_HOME:-$HOME/.cache}/winnow-bare
certificates=/etc/ssl/certs/ca-certificates.crt

# Every mount is made in a private namespace, and ends with it, as does every process.
if [ -z "${WINNOW_BARE_DISK-}" ]; then
    scripts/bootstrap.sh bare
    scripts/toolchain.sh "$cache/toolchain"
    mkdir -p "$cache/root" "$cache/ccache" build-bare
    chmod 777 "$cache/ccache"
    disk=$(mktemp -d)
    trap 'rm -rf "$disk"' EXIT
    WINNOW_BARE_DISK=$disk unshare --mount --propagation private --pid --kill-child \
        scripts/bare_debian.sh "$suite" "$who" "$command"
    exit
fi

root=$cache/root
mount -t tmpfs -o mode=755 tmpfs "$root"
if [ -e "$cache/$suite.tar" ]; then
    tar -x -f "$cache/$suite.tar" -C "$root"
else
    echo "== installing a minimal Debian $suite"
    # An interrupted debootstrap can exit with status 0, but leaves its working directory.
    if ! debootstrap --variant=minbase --include=git,ccache "$suite" "$root" >"$cache/log" 2>&1 ||
        [ -e "$root/debootstrap" ]; then
        cat "$cache/log" >&2 && exit 1
    fi
    rm "$root"/var/cache/apt/archives/*.deb
    tar -c --one-file-system -f "$cache/$suite.part" -C "$root" .
    mv "$cache/$suite.part" "$cache/$suite.tar"
fi

# The second copy of the authorities survives the installation of ca-certificates.
cp -L --remove-destination /etc/resolv.conf /etc/hosts "$root/etc"
install -D -m 644 "$certificates" "$root$certificates"
install -D -m 644 "$certificates" "$root/usr/local/share/ca-certificates/machine.crt"

mkdir "$root/ccache" "$root/reports" "$root/old"
mount -t proc proc "$root/proc"
mount --rbind /sys "$root/sys"
mount --rbind /dev "$root/dev"
mount -t tmpfs tmpfs "$root/dev/shm"
mount --bind "$cache/ccache" "$root/ccache"
mount --bind build-bare "$root/reports"
chmod 1777 "$WINNOW_BARE_DISK" # some tests need a real disk
mount --bind "$WINNOW_BARE_DISK" "$root/tmp"

user=root home=/root
[ "$who" = root ] || user=newcomer home=/home/newcomer
mkdir -p "$root$home/winnow"
tar -c --exclude=./build --exclude='./build-*' --exclude=.winnow --exclude=node_modules . |
    tar -x --no-same-owner -C "$root$home/winnow"
if [ "$who" = micromamba ]; then
    cp "$(command -v micromamba)" "$root/usr/local/bin"
else
    mount --bind -o ro "$cache/toolchain" "$root/opt"
    # For COMMAND. On the PATH, it would stand in for a package that Debian lacks.
    cp "$(command -v micromamba)" "$root/usr/local/lib"
fi

# After a chroot, the kernel would refuse the user namespaces that some tests need.
cd "$root"
pivot_root . old
PATH=/opt/bin:/usr/local/bin:/usr/bin:/usr/sbin
hash -r
umount --lazy /old
cd "$home/winnow"

if [ "$who" != root ]; then
    useradd --home-dir "$home" "$user"
    chown -R "$user:" "$home"
fi
if [ "$who" = sudo ]; then
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -qq -y sudo >/dev/null
    echo "$user ALL=(ALL) NOPASSWD: ALL" >"/etc/sudoers.d/$user"
fi

setpriv --reuid "$user" --regid "$user" --init-groups env -i HOME="$home" PATH="$PATH" CI="${CI-}" \
    ${http_proxy:+"http_proxy=$http_proxy"} ${https_proxy:+"https_proxy=$https_proxy"} \
    NODE_EXTRA_CA_CERTS="$certificates" WINNOW_WERROR=ON CCACHE_DIR=/ccache CCACHE_UMASK=000 \
    CCACHE_BASEDIR="$PWD" CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 sh -c "$command"
[ ! -e build/demo.html ] || cp build/demo.html "/reports/$suite-$who.html"
