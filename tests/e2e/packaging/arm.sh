#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds winnow for 64-bit Arm on x86-64, and checks under qemu that it repeats every suggestion
# and pruning decision of sweeps that the x86-64 program ran. It installs Arm libraries, so run it
# in a system of its own:
#   sudo scripts/bare_debian.sh trixie root tests/e2e/packaging/arm.sh
set -eu
cd "$(dirname "$0")/../../.."
scripts/demo.sh
for sampler in tpe gp cmaes; do
    build/winnow run examples/curve-fit/sweep.yaml --quiet --http none --set "name=$sampler" \
        --set "search.sampler=$sampler" --set budget.trials=40
done

dpkg --add-architecture arm64
apt-get update -qq
libraries=$(awk '$1 == "build" && $2 ~ /-dev$/ { print $2 ":arm64" }' scripts/packages)
# Some manual pages differ between the architectures.
# shellcheck disable=SC2086 # one word a package
DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends \
    -o Dpkg::Options::=--force-overwrite qemu-user $libraries >/dev/null
cross=$PWD/build-arm/gcc
/usr/local/lib/micromamba create -y -p "$cross" --override-channels -c conda-forge \
    'gcc_impl_linux-aarch64>=16'

echo "== building for aarch64"
arm=/usr/lib/aarch64-linux-gnu
PKG_CONFIG_LIBDIR=$arm/pkgconfig:/usr/share/pkgconfig \
    cmake -S . -B build-arm -G Ninja -DWINNOW_TESTS=OFF -DWINNOW_WERROR=ON \
    -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 \
    -DCMAKE_C_COMPILER="$cross/bin/aarch64-conda-linux-gnu-gcc" \
    -DCMAKE_C_FLAGS="--sysroot=/ -idirafter /usr/include/aarch64-linux-gnu -B$arm" \
    -DCMAKE_EXE_LINKER_FLAGS="-Wl,-rpath-link,$arm" \
    -DCMAKE_CROSSCOMPILING_EMULATOR=qemu-aarch64 >/dev/null
ninja -C build-arm --quiet winnow winnow-trial

for sweep in xgboost-digits tpe gp cmaes; do
    qemu-aarch64 build-arm/winnow replay "$sweep" --check
done
