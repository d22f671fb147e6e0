#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Makes winnow-VERSION-linux-ARCH.tar.gz: the two programs with their libraries beside
# them, for systems with glibc 2.17 (2012) or newer. Compiler, old C library and libraries
# are packages of conda-forge, which micromamba puts into FOLDER.
#   packaging/portable.sh [FOLDER]          (default: build-portable)
set -eu
cd "$(dirname "$0")/.."
folder=$(mkdir -p "${1:-build-portable}" && cd "${1:-build-portable}" && pwd)
tools=$folder/tools
machine=$(uname -m)
triplet=$machine-conda-linux-gnu
platform=linux-${machine#x86_} # conda's name: linux-64 or linux-aarch64

if ! command -v micromamba >/dev/null 2>&1; then
    echo "micromamba is missing: see https://mamba.readthedocs.io to install it" >&2
    exit 1
fi
# The default build of libarchive links LZO, which is under the GPL.
packages="gcc_$platform>=16 sysroot_$platform=2.17 cmake>=4.4 ninja pkg-config protobuf-c \
libmicrohttpd gnutls libcurl jansson libuv zeromq libarchive=*=lgpl* libsqlite libsodium pcre2 \
yaml zlib ncurses libpq" # for libpq's header only: the system's is loaded on first use
if [ "$(cat "$tools/requested" 2>/dev/null)" != "$packages" ]; then
    echo "== fetching a compiler and libraries, up to 250 MB"
    action=create
    [ ! -d "$tools/conda-meta" ] || action=install
    # Nothing here needs ICU, which would double the size.
    printf '%s\n' "$packages" | MAMBA_PINNED_PACKAGES=icu=0 xargs micromamba "$action" -y \
        -p "$tools" --override-channels -c conda-forge
    printf '%s\n' "$packages" >"$tools/requested"
fi

echo "== building"
export PATH="$tools/bin:$PATH" PKG_CONFIG_LIBDIR="$tools/lib/pkgconfig"
unset PKG_CONFIG_PATH LD_LIBRARY_PATH
# RPATH, not RUNPATH: modules and environments set LD_LIBRARY_PATH to libraries that fit
# their programs. The second entry is for the wheel, which puts the program into bin/.
flags="-Wl,-rpath-link,$tools/lib -Wl,--disable-new-dtags -Wl,-rpath,\\\$ORIGIN/lib"
flags="$flags -Wl,-rpath,\\\$ORIGIN/../share/winnow/lib -specs=$folder/specs"
# This compiler would add its own directory, from which users must not load libraries.
sed 's/%{!static:-rpath [^}]*}//' "$("$triplet-gcc" -print-file-name=specs)" >"$folder/specs"
cmake --fresh -S . -B "$folder/build" -G Ninja -DCMAKE_BUILD_TYPE=Release -DWINNOW_TESTS=OFF \
    -DCMAKE_C_COMPILER="$tools/bin/$triplet-gcc" -DCMAKE_PREFIX_PATH="$tools" \
    -DCMAKE_SKIP_RPATH=ON -DCMAKE_EXE_LINKER_FLAGS="$flags" >"$folder/configure.log"
# A build tool uses SQLite, and nothing in this build has a path to it.
LD_LIBRARY_PATH=$tools/lib cmake --build "$folder/build" --target winnow

version=$(sed -n 's/^project(winnow VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
name=winnow-$version-linux-$machine
tree=$folder/$name
rm -rf "$tree"
mkdir -p "$tree/lib"
cp "$folder/build/winnow" "$folder/build/winnow-trial" LICENSE CHANGELOG.md "$tree"
cp -r packaging/completion examples "$tree"
mkdir -p "$tree/share/winnow"
cp -r packaging/pools packaging/kubernetes "$tree/share/winnow"

# Libraries of the C library itself must be those of the system.
needs() { "$triplet-readelf" -d "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'; }
on_first_use=$(grep -o 'lib[a-z]*\.so\.[0-9]*' base/sys/lazy.def | grep -v '^libpq')
todo="$(needs "$tree/winnow") $on_first_use"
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
copy_licences() { # PACKAGE.json
    unpacked=$(value extracted_package_dir "$1") texts=$tree/lib/licences/$(value name "$1")
    if [ ! -d "$unpacked/info" ]; then
        echo "the licences in '$unpacked' are missing: delete '$tools' to fetch them again" >&2
        exit 1
    fi
    # GCC's libraries keep theirs in share/. SQLite is in the public domain and has none.
    for source in "$unpacked/info/licenses" "$unpacked/share/licenses"; do
        [ ! -d "$source" ] || { mkdir -p "$texts" && cp -RL "$source/." "$texts"; }
    done
}
for file in "$tools"/conda-meta/*.json; do
    for library in "$tree"/lib/*.so*; do
        if grep -q "\"lib/$(basename "$library")\"" "$file"; then
            echo "$(value name "$file") $(value version "$file"): $(value license "$file")"
            copy_licences "$file"
            break
        fi
    done
done >"$tree/lib/LICENCES"
"$triplet-strip" "$tree/winnow" "$tree/winnow-trial" "$tree"/lib/*.so*
"$tree/winnow" manual "$tree/man1"

tar -C "$folder" --owner=0 --group=0 --sort=name -cf - "$name" | gzip -9n >"$folder/$name.tar.gz"
du -h "$folder/$name.tar.gz"
