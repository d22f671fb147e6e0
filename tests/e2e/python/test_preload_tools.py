# SPDX-License-Identifier: Apache-2.0
"""run.preload with stand-ins for uv and JAX."""
from __future__ import annotations

import os
import sys

from lab import Lab, equal

UV = f"""#!/bin/sh
export UV=/bin/sh
shift
if [ "$1" = python ]; then shift; else echo "uv read $1"; fi
{sys.executable} "$@"
exit $?
"""
SCRIPT = """import os, library
print(library.pid == os.getpid())
print("value=1")
"""
JAX_SCRIPT = """import os, library
print(cache := os.getenv("JAX_COMPILATION_CACHE_DIR"))
print(os.getenv("JAX_PERSISTENT_CACHE_MIN_COMPILE_TIME_SECS"))
if cache and os.path.isdir(cache):
    print(len(os.listdir(cache)), oct(os.stat(cache).st_mode)[-3:], sep=":")
    with open(f"{cache}/{os.getpid()}", "w") as file:
        file.truncate(600 * 2**20)
print("value=1")
"""


def outputs(command: str, script: str, *packages: str) -> list[list[str]]:
    lab = Lab()
    os.chmod(lab.write("project/bin/uv", UV), 0o755)
    lab.write("project/train.py", script)
    for name in "library", *packages:
        lab.write(f"site-packages/{name}/__init__.py", "import os\npid = os.getpid()\n")
    lab.write("project/.venv/pyvenv.cfg", "")
    lab.env["PYTHONPATH"] = lab.path("site-packages")
    lab.winnow("run", lab.write("project/sweep.yaml", f"""sweep: 1
name: s
command: {command}
objective: {{metric: value}}
space: {{n: {{int: [0, 2]}}}}  # in WINNOW_PARAM_N
search: {{sampler: grid}}
run: {{preload: true}}
keep_files: true
"""), "--slots=1", "--http=none", "-q")
    return [lab.winnow("logs", f"s/{number}").out.splitlines()[:-1] for number in range(3)]


def check_uv() -> None:
    with_metadata = f"# /// script\n# ///\n{SCRIPT}"
    preloaded = [["True"], ["False"], ["False"]]
    equal(outputs("bin/uv run train.py", SCRIPT), preloaded)
    equal(outputs("bin/uv run python train.py", with_metadata), preloaded)
    equal(outputs("bin/uv run train.py", with_metadata), [["uv read train.py", "True"]] * 3)
    equal(outputs("sh -c 'echo $UV_NO_SYNC; echo value=1'", ""), [["1"]] * 3, "a linked .venv")


def check_jax() -> None:
    command = f"{sys.executable} train.py"
    trials = outputs(command, JAX_SCRIPT, "jax")
    cache = trials[0][0]
    equal(trials, [[cache, "0", f"{files}:700"] for files in (0, 1, 0)])
    assert not os.path.exists(cache), "the cache outlived its agent"
    equal(outputs(f"env JAX_COMPILATION_CACHE_DIR=mine {command}", JAX_SCRIPT, "jax"),
          [["mine", "None"]] * 3)


check_uv()
check_jax()
