#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Makes winnow-VERSION-linux-x86_64.tar.gz: the two programs with their libraries beside
# them, for systems with glibc 2.17 (2012) or newer. Compiler, old C library and libraries
# are packages of conda-forge, which micromamba puts into FOLDER.
#   packaging/portable.sh [FOLDER]          (default: build-portable)
set -eu
cd "$(dirname "$0")/.."
folder=$(mkdir -p "${1:-build-portable}" && cd "${1:-build-portable}" && pwd)
tools=$folder/tools
triplet=x86_64-conda-linux-gnu

if ! command -v micromamba >/dev/null 2>&1; then
    echo "micromamba is missing: see https://mamba.readthedocs.io to install it" >&2
    exit 1
fi
# Nothing here needs ICU, which would double the size.
if [ ! -x "$tools/bin/$triplet-gcc" ]; then
    echo "== fetching a compiler and libraries, about 250 MB"
    MAMBA_PINNED_PACKAGES=icu=0 micromamba create -y -q -p "$tools" \
        --override-channels -c conda-forge \
        gcc_linux-64 sysroot_linux-64=2.17 cmake ninja pkg-config protobuf-c \
        libmicrohttpd libcurl jansson libuv zeromq libarchive libsqlite libsodium pcre2 yaml zlib ncurses
fi

echo "== building"
export PATH="$tools/bin:$PATH" PKG_CONFIG_LIBDIR="$tools/lib/pkgconfig"
unset PKG_CONFIG_PATH LD_LIBRARY_PATH
# RPATH, not RUNPATH: modules and environments set LD_LIBRARY_PATH to libraries that fit
# their programs.
flags="-Wl,-rpath-link,$tools/lib -Wl,--disable-new-dtags -Wl,-rpath,\\\$ORIGIN/lib"
cmake -S . -B "$folder/build" -G Ninja -DCMAKE_BUILD_TYPE=Release -DWINNOW_TESTS=OFF \
    -DCMAKE_C_COMPILER="$tools/bin/$triplet-gcc" -DCMAKE_PREFIX_PATH="$tools" \
    -DCMAKE_SKIP_RPATH=ON -DCMAKE_EXE_LINKER_FLAGS="$flags" >"$folder/configure.log"
cmake --build "$folder/build" --target winnow manual

version=$(sed -n 's/^project(winnow VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
name=winnow-$version-linux-x86_64
tree=$folder/$name
rm -rf "$tree"
mkdir -p "$tree/lib"
cp "$folder/build/winnow" "$folder/build/winnow-trial" LICENSE "$tree"
cp -r "$folder/build/man1" packaging/completion examples "$tree"
mkdir -p "$tree/share/winnow"
cp -r packaging/pools "$tree/share/winnow"

# Libraries of the C library itself must be those of the system.
needs() { "$triplet-readelf" -d "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'; }
todo="$(needs "$tree/winnow") libcurl.so.4" # the latter is loaded when it is needed
while [ -n "$todo" ]; do
    next=
    for library in $todo; do
        if [ ! -e "$tree/lib/$library" ] && [ -e "$tools/lib/$library" ]; then
            cp -L "$tools/lib/$library" "$tree/lib/"
            next="$next $(needs "$tree/lib/$library")"
        fi
    done
    todo=$(printf '%s\n' "$next" | xargs)
done
# This ncurses finds no terminals that Debian or Fedora describe: their folders have
# letters for names, its own have numbers.
for terminal in xterm xterm-256color xterm-direct screen screen-256color tmux tmux-256color \
    tmux-direct linux vt100 vt220 rxvt rxvt-256color alacritty foot kitty wezterm st st-256color \
    putty putty-256color konsole konsole-256color gnome gnome-256color vte vte-256color; do
    for file in "$tools"/share/terminfo/*/"$terminal"; do
        letter=$tree/lib/terminfo/$(basename "$(dirname "$file")")
        mkdir -p "$letter"
        cp -L "$file" "$letter/"
    done
done
# The bundled packages and their licences.
value() { sed -n "s/^ *\"$1\": \"\(.*\)\",*$/\1/p" "$2" | head -1; }
for file in "$tools"/conda-meta/*.json; do
    for library in "$tree"/lib/*.so*; do
        if grep -q "\"lib/$(basename "$library")\"" "$file"; then
            echo "$(value name "$file") $(value version "$file"): $(value license "$file")"
            break
        fi
    done
done >"$tree/lib/LICENCES"
"$triplet-strip" "$tree/winnow" "$tree/winnow-trial" "$tree"/lib/*.so*

tar -C "$folder" --owner=0 --group=0 --sort=name -cf - "$name" | gzip -9n >"$folder/$name.tar.gz"
du -h "$folder/$name.tar.gz"
