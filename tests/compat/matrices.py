# SPDX-License-Identifier: Apache-2.0
"""A matrix that the release stored keeps its results, and continues without running them again."""
from commands import in_formats
from harness import Workspace
from homes import LOSS, RUN, TRAIN, sweep_file

MATRIX = LOSS + """\
command: sh count.sh {x} {depth} {dataset} {seed} [ --heads {heads} ]
space: {x: {float: [0, 5]}}
search: {sampler: random, seed: 1}
budget: {trials: 2}
repeats: {seeds: [%s]}
matrix:
  method: {flat: {params: {depth: 1}}, deep: {params: {depth: %d, heads: 4}}}
  dataset: [%s]
"""
# The second version leaves edited, replaced and removed cells in the home.
VERSIONS = [MATRIX % ("3", 2, "b, a, c"), MATRIX % ("3, 1", 3, "b, a")]
READS = [*in_formats("table paper", "trials paper", "best paper", "trials paper.a.deep"),
         "export paper --format csv", "export paper --format jsonl"]


def matrix(space: Workspace) -> None:
    ledger = space.root / "ledger"
    space.write({"count.sh": f'echo "$*" >>{ledger}\n{TRAIN}'})
    for version in VERSIONS:
        space.write({"paper.yaml": sweep_file("paper", version)})
        space.require(space.old, f"run paper.yaml {RUN}")
    for seeds in "1, 2, 3", "1, 2":
        space.write({"fewer.yaml": sweep_file("fewer", MATRIX % (seeds, 2, "a"))})
        space.require(space.old, f"run fewer.yaml {RUN}")

    def read(program: str) -> dict[str, object]:
        return {command: space.observe(program, command) for command in READS}

    stored, trained = read(space.old), ledger.read_text()
    space.compare_all("", stored, read(space.new))
    space.require(space.new, f"run paper.yaml {RUN}")
    space.compare("trainings", trained, ledger.read_text())
    space.compare_all("after run: ", stored, read(space.new))

    space.write({"fresh.yaml": sweep_file("fresh", MATRIX % ("1, 2", 2, "a"))})
    space.require(space.new, f"run fresh.yaml {RUN}")
    space.compare("the table after removing a seed", space.require(space.new, "table fresh"),
                  space.require(space.new, "table fewer"))
