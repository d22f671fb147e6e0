# SPDX-License-Identifier: Apache-2.0
"""Many cells fit into one agent, and `explain` finds the one that needs attention."""

import resource

from lab import Lab, equal, main

HEAD = "sweep: 1\nname: m\ncommand: sh t.sh {n}\nobjective: {metric: loss}\n"


def more_cells_than_descriptors(lab: Lab) -> None:
    lab.write("p/t.sh", "echo loss=$1\n")
    path = lab.write("p/s.yaml", HEAD + f"code: [t.sh]\nmatrix: {{n: {list(range(130))}}}\n")
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (128, limits[1]))
    try:
        lab.winnow("run", path, "--http", "none", "--slots", "2")
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    equal(lab.json("show", "m")["trials"]["finished"], 130)


def explains_the_failed_cell(lab: Lab) -> None:
    lab.write("p/t.sh", "[ $1 != b ] && echo loss=1\n")
    path = lab.write("p/s.yaml", HEAD + "matrix: {n: [a, b, c]}\n")
    lab.winnow("run", path, "--http", "none", status=1)
    equal(lab.json("explain", "m")["name"], "m.b")
    equal(lab.json("retry", "m", "--dry-run")["trials"], ["m.b/0"])


main(more_cells_than_descriptors, explains_the_failed_cell)
