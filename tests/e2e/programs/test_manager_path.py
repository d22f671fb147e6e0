# SPDX-License-Identifier: Apache-2.0
"""Poetry chooses its environment by the `python` in PATH, so it must be asked with the user's."""
import os

from lab import equal, main

POETRY = """#!/bin/sh
shift
[ "$1" != printenv ] || echo "$PATH" >"$SEEN"
exec "$@"
"""
SWEEP = """sweep: 1
name: s
project: {freeze: true}
command: poetry run echo value={x}
objective: {metric: value}
space: {x: {choice: [1]}}
search: {sampler: grid}
"""


def the_manager_has_the_users_path(lab):
    os.chmod(lab.write("bin/poetry", POETRY), 0o755)
    lab.write("p/pyproject.toml", "[tool.poetry]\n")
    lab.env.update(PATH=lab.path("bin") + ":/usr/bin", SEEN=lab.path("seen"))
    for name in "VIRTUAL_ENV", "CONDA_DEFAULT_ENV":
        lab.env.pop(name, None)
    lab.winnow("run", lab.write("p/sweep.yaml", SWEEP), "--http", "none")
    with open(lab.path("seen")) as seen:
        equal(seen.read().strip(), lab.env["PATH"])


main(the_manager_has_the_users_path)
