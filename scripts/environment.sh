# shellcheck shell=sh
# SPDX-License-Identifier: Apache-2.0
# Sourced at the top of the checkout. Sets $prefix to the directory below which
# scripts/bootstrap.sh has installed the packages, and makes builds use them.
tools=$PWD/build-tools
prefix=/usr
if [ -d "$tools/conda-meta" ]; then
    prefix=$tools
    export PATH="$tools/bin:$PATH" CC="$tools/bin/gcc" CMAKE_PREFIX_PATH="$tools"
    export PKG_CONFIG_LIBDIR="$tools/lib/pkgconfig:$tools/share/pkgconfig"
    # Modules and other environments set these for their own compilers, libraries and Python.
    unset PKG_CONFIG_PATH LD_LIBRARY_PATH CPATH LIBRARY_PATH CFLAGS LDFLAGS PYTHONHOME
fi

# Puts the python3 that has the packages first on the PATH. Links in the new directory DIR keep the
# toolchain ahead of the older versions beside that python3.
prefer_python() { # DIR
    mkdir -p "$1"
    for program in cc c++ gcov cmake cpack ctest node npm; do
        if found=$(command -v "$program"); then ln -sf "$found" "$1"; fi
    done
    PATH=$1:$prefix/bin:$PATH
}
