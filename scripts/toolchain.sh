#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Installs GCC, CMake and Node.js from conda-forge for use with Debian's libraries. The commands
# are in PREFIX/bin, and their packages in PREFIX/lib/toolchain. Needs micromamba.
#   scripts/toolchain.sh PREFIX
set -eu
[ $# = 1 ] || { echo "usage: scripts/toolchain.sh PREFIX" >&2 && exit 2; }
mkdir -p "$1/bin" "$1/lib/toolchain"
prefix=$(cd "$1" && pwd)
packages=$prefix/lib/toolchain
cd "$(dirname "$0")/.."
wanted=$(awk '$1 !~ /^#/ && $3 ~ />=/ { print $3 }' scripts/packages)
[ "$wanted" != "$(cat "$packages/requested" 2>/dev/null)" ] || exit 0

# The compiler is kept apart, or it would link the libraries that the others bring.
install() { xargs "${MAMBA_EXE:-micromamba}" create -y -p "$1" --override-channels -c conda-forge; }
echo "== installing a toolchain from conda-forge into $prefix"
rm -rf "$packages/gcc" "$packages/others"
echo "$wanted" | grep -E '^g(cc|xx)' | install "$packages/gcc"
echo "$wanted" | grep -vE '^g(cc|xx)' | install "$packages/others"

# conda-forge's settings would make programs load libraries from the compiler's directory. These
# name Debian's directories for this architecture instead.
rm -rf "$packages"/gcc/*-conda-linux-gnu/sysroot
specs=$("$packages/gcc/bin/gcc" -print-file-name=specs)
"$packages/gcc/bin/gcc" -dumpspecs >"$specs.new"
printf '*multilib:\n.:../lib:%s-linux-gnu ;\n\n' "$(uname -m)" >>"$specs.new"
mv "$specs.new" "$specs"

for name in cc gcc c++ g++; do
    rm -f "$prefix/bin/$name"
    cat >"$prefix/bin/$name" <<END
#!/bin/sh
self=\$(readlink -f "\$0")
exec "\${self%/*}/../lib/toolchain/gcc/bin/$name" --sysroot=/ "\$@"
END
    chmod +x "$prefix/bin/$name"
done
ln -sf ../lib/toolchain/gcc/bin/gcov "$prefix/bin"
for name in cmake cpack ctest node npm; do
    ln -sf "../lib/toolchain/others/bin/$name" "$prefix/bin"
done
echo "$wanted" >"$packages/requested"
