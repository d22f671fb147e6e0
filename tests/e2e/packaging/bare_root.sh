#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Tests the wheel that packaging/build_wheel.py has left in DIRECTORY, on the oldest system that
# it supports: a read-only root with only glibc 2.17, a shell and Python 3.9, as an ordinary
# user without a network. Needs micromamba and user namespaces. Its mounts are private.
#   tests/e2e/packaging/bare_root.sh [DIRECTORY]          (default: build-portable)
set -eu
here=$(cd "$(dirname "$0")" && pwd)
folder=$(cd "${1:-$here/../../../build-portable}" && pwd)
sysroot=$folder/tools/$(uname -m)-conda-linux-gnu/sysroot
set -- "$folder"/winnow-*.whl
if [ $# != 1 ] || [ ! -f "$1" ]; then
    echo "expected exactly one wheel in '$folder': run packaging/build_wheel.py" >&2
    exit 1
fi

create() { micromamba create -y -q --override-channels -c conda-forge -p "$@"; }
python=$folder/bare-root/python sandbox=$folder/bare-root/sandbox
[ -x "$sandbox/bin/bwrap" ] || create "$sandbox" bubblewrap
export CONDA_OVERRIDE_GLIBC=2.17
[ -x "$python/bin/python" ] || create "$python" python=3.9 pip bash coreutils sed

# The dynamic loader is in /lib64 on x86-64, and in /lib on Arm.
exec "$sandbox/bin/bwrap" --unshare-all --unshare-user --uid 1000 --gid 1000 --cap-drop ALL \
    --die-with-parent --proc /proc --dev /dev --tmpfs /tmp --tmpfs /user --chdir /user \
    --ro-bind "$sysroot/lib64" /lib64 --symlink lib64 /lib --ro-bind "$python" "$python" \
    --symlink "$python/bin/bash" /bin/sh --ro-bind "$here/bare_root.py" /bare_root.py \
    --ro-bind "$here/../../lib/terminal.py" /terminal.py \
    --ro-bind "$1" "/${1##*/}" --remount-ro / --clearenv --setenv HOME /user \
    --setenv PATH "$python/bin" "$python/bin/python" /bare_root.py "/${1##*/}"
