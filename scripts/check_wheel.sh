#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds the wheel, installs it with pip outside the checkout, and runs two small sweeps with it.
# Needs micromamba. The toolchain and the build are in ~/.cache/winnow-wheel, which you can delete.
set -eu
cd "$(dirname "$0")/.."
scripts/bootstrap.sh wheel web
. scripts/environment.sh
# This Python is new enough for build_wheel.py, and bootstrap.sh has installed its venv.
python=$prefix/bin/python3

cache=${XDG_CACHE_HOME:-$HOME/.cache}/winnow-wheel
mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

quietly() {
    "$@" </dev/null >"$scratch/log" 2>&1 9>&- && return
    cat "$scratch/log" >&2
    echo "the check of the wheel failed in: $*" >&2
    exit 1
}

echo "== building the wheel"
# With the source at a fixed path, every clone finds the others' objects in ccache. Results of the
# last build are removed, because they could hide a broken step.
rm -rf "$cache/source" "$cache/portable/build" "$cache"/portable/winnow-*
mkdir "$cache/source"
# Without "." itself: tar fails if another stage of the gate adds its build directory meanwhile.
find . -mindepth 1 -maxdepth 1 ! -name .git ! -name build ! -name 'build-*' -print0 |
    tar -c --exclude=node_modules -f "$scratch/source.tar" --null -T -
tar -x --no-same-owner -f "$scratch/source.tar" -C "$cache/source"
# portable.sh copies licences from micromamba's packages, so those must be kept with the toolchain.
export CONDA_PKGS_DIRS="$cache/packages"
export CMAKE_C_COMPILER_LAUNCHER=ccache CCACHE_DEPEND=1 CCACHE_BASEDIR="$cache"
export NPM_CONFIG_CACHE="${NPM_CONFIG_CACHE:-$cache/npm}"
# Huge pages make the compiler about a fifth faster.
export GLIBC_TUNABLES="${GLIBC_TUNABLES-glibc.malloc.hugetlb=1}"
quietly "$python" "$cache/source/packaging/build_wheel.py" "$cache/portable"

echo "== installing the wheel"
cd "$scratch"
# Nothing of the checkout or of another installation may stand in for a part of the wheel.
as_new_user() { env -i HOME="$scratch" PATH="$scratch/venv/bin:/usr/bin:/bin" timeout 300 "$@"; }
quietly as_new_user "$python" -m venv venv
quietly as_new_user venv/bin/pip install --no-index --disable-pip-version-check \
    "$cache"/portable/winnow-*.whl

echo "== running sweeps with the wheel"
cat >sweep.yaml <<'END'
sweep: 1
name: command
command: python train.py {x}
objective: {metric: loss}
space: {x: {choice: [1, 2, 3]}}
search: {sampler: grid}
END
cat >train.py <<'END'
import sys
print(f"loss={(int(sys.argv[1]) - 2) ** 2}")
END
cat >function.py <<'END'
import winnow

def loss(trial):
    return (trial["x"] - 2) ** 2

if __name__ == "__main__":
    winnow.minimize(loss, {"x": [1, 2, 3]}, trials=3, name="function", home="home",
                    search={"sampler": "grid"})
END
cat >check.py <<'END'
import json
import subprocess

for sweep in "command", "function":
    trials = json.loads(subprocess.check_output(
        ["venv/bin/winnow", "trials", sweep, "--home", "home", "-o", "json"]))
    values = {trial["params"]["x"]: trial["value"] for trial in trials}
    assert values == {1: 1, 2: 0, 3: 1}, (sweep, trials)
END
quietly as_new_user venv/bin/winnow run sweep.yaml --home home --http none
quietly as_new_user venv/bin/python function.py
quietly as_new_user venv/bin/python check.py
echo "== the wheel works"
