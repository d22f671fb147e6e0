# SPDX-License-Identifier: Apache-2.0
"""Every metric of a trial with repeats combines its runs."""

import sqlite3
from contextlib import closing

from lab import Lab, equal, main

SWEEP = """sweep: 1
name: %s
command: sh -c 'echo loss={repeat} cube=$(({repeat} * {repeat} * {repeat} * {x}))'
objective: {metric: loss}
space: {x: [1]}
search: {sampler: grid}
repeats: {max: 3, read: %s}
"""


def run(lab: Lab, read: str) -> None:
    lab.winnow("run", lab.write("sweep.yaml", SWEEP % (read, read)))


def combined(lab: Lab) -> None:
    for read, cube in ("mean", 12), ("median", 8):
        run(lab, read)
        equal(len(lab.json("trials", read, "--filter", f"metrics.cube = {cube}")), 1)
        equal(lab.json("show", f"{read}/0")["metrics"], {"loss": 2, "cube": cube})
        runs = lab.json("show", read, "--descendants")["descendants"]
        equal([one["metrics"] for one in runs], [{"loss": n, "cube": n**3} for n in (1, 2, 3)])


def earlier_release(lab: Lab) -> None:
    run(lab, "mean")
    with closing(sqlite3.connect(f"{lab.home}/store.db")) as db, db:
        equal(db.execute("UPDATE latest SET value = 1 WHERE value = 12").rowcount, 1)
    equal(lab.json("show", "mean/0")["metrics"]["cube"], 12)
    run(lab, "median")
    equal(len(lab.json("trials", "mean", "--filter", "metrics.cube = 12")), 1)


main(combined, earlier_release)
