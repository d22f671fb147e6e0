# SPDX-License-Identifier: Apache-2.0
"""Every metric of a trial with repeats combines its runs."""

import sqlite3
from contextlib import closing
from pathlib import Path

from lab import Lab, equal, main, wait_for

SWEEP = """sweep: 1
name: %s
command: sh -c 'echo loss={repeat} cube=$(({repeat} * {repeat} * {repeat} * {x}))'
objective: {metric: loss}
space: {x: [1]}
search: {sampler: grid}
repeats: {max: 3, read: %s}
"""


def run(lab: Lab, read: str) -> None:
    lab.winnow("run", lab.write("sweep.yaml", SWEEP % (read, read)), "--sample", "off")


def combined(lab: Lab) -> None:
    for read, cube in ("mean", 12), ("median", 8):
        run(lab, read)
        equal(len(lab.json("trials", read, "--filter", f"metrics.cube = {cube}")), 1)
        equal(lab.json("show", f"{read}/0")["metrics"], {"loss": 2, "cube": cube})
        runs = lab.json("show", read, "--descendants")["descendants"]
        equal([one["metrics"] for one in runs], [{"loss": n, "cube": n**3} for n in (1, 2, 3)])


def earlier_release(lab: Lab) -> None:
    """Releases before 0.4.0 stored the values of the first run."""
    run(lab, "mean")
    with closing(sqlite3.connect(f"{lab.home}/store.db")) as db, db:
        equal(db.execute("UPDATE latest SET value = 1 WHERE value = 12").rowcount, 1)
        db.executescript("DROP VIEW v_run_results; DROP TABLE selected_values;"
                         " DROP TABLE file_receipts; PRAGMA user_version = 9")
    equal(lab.json("show", "mean/0")["metrics"]["cube"], 12)
    run(lab, "median")
    equal(len(lab.json("trials", "mean", "--filter", "metrics.cube = 12")), 1)
    with closing(sqlite3.connect(f"{lab.home}/store.db")) as db:
        equal(db.execute("SELECT repeat, value FROM v_run_results WHERE sweep = 'mean'"
                         " AND key = 'cube' ORDER BY 1").fetchall(), [(1, 1), (2, 8), (3, 27)])


SEEDED = """sweep: 1
name: seeded
command: sh -c 'echo {x}:{seed}:$WINNOW_SEED >>%s/ran; echo loss={seed}'
space: {x: {choice: [1, 2]}}
search: {sampler: grid}
"""


def listed_seeds(lab: Lab) -> None:
    def write(seeds: list[int]) -> str:
        keys = f"objective: {{metric: loss}}\nrepeats: {{seeds: {seeds}}}\n"
        return lab.write("sweep.yaml", SEEDED % lab.folder + keys)

    lab.winnow("run", write([7]))
    lab.winnow("run", write([7, 5]))
    lab.winnow("confirm", "seeded", "--repeats", "3")
    ran = sorted(Path(lab.folder, "ran").read_text().split())
    equal(ran, [f"{x}:{seed}:{seed}" for x in (1, 2) for seed in (5, 6, 7, 8)])
    lab.winnow("edit", "seeded", write([7]))
    equal([row["metrics"]["loss"]["mean"] for row in lab.json("table")], [(6 + 8) / 2] * 2)
    assert lab.json("best")["confirmed"]


def edited_seeds(lab: Lab) -> None:
    sweep = SEEDED.replace("loss={seed}", "loss={seed} other={seed}") % lab.folder
    wanted = set()
    for points, seeds in (([1], [4]), ([1], [2]), ([1], [2, 4, 12]), ([1], [2, 4]),
                          ([1, 2], [30, 12]), ([1, 2], [12, 30]), ([1, 2], [4, 2, 12])):
        keys = f"objective: {{metric: loss}}\nrepeats: {{seeds: {seeds}}}\n"
        lab.winnow("run", lab.write("sweep.yaml", sweep.replace("[1, 2]", str(points)) + keys),
                   *["--continue"] * (seeds == [30, 12]), "--http", "none")
        wanted |= {f"{x}:{seed}:{seed}" for x in points for seed in seeds}
        equal(sorted(lab.lines("ran")), sorted(wanted))
        mean = sum(seeds) / len(seeds)
        equal([(row["metrics"]["other"]["mean"], row["metrics"]["other"]["runs"])
               for row in lab.json("table")], [(mean, len(seeds))] * len(points))
        best = lab.json("best")
        equal((best["value"], best.get("confirmed")), (mean, None))
        equal(lab.json("show", "seeded/0")["metrics"]["other"], mean)
    assert "WINNOW_SEED=30 " in lab.json("show", "seeded/0.4")["command"]
    lab.winnow("replay", "seeded", "--check")
    lab.fails("edit", "seeded", "--set", f"repeats.seeds={list(range(100, 130))}", status=None,
              says="more than 32 runs")
    lab.winnow("reproduce", "seeded/0.4")
    equal(lab.lines("ran")[len(wanted):], ["1:30:30"])


def a_pruned_run_beats_the_means(lab: Lab) -> None:
    lab.write("t.sh", "echo loss=$1; [ $1 != 1 ] || while echo loss=99; do sleep 0.1; done")
    lab.winnow("run", lab.write("s.yaml", """sweep: 1
name: s
command: sh t.sh {x}
space: {x: {choice: [1, 3, 2]}}
search: {sampler: grid}
objective: {metric: loss, read: best}
stop: {pruner: threshold, upper: 50}
repeats: 2
"""))
    [other] = lab.json("trials", "s", "--filter", "params.x = 2")
    assert f"best finished trial is {other['number']} (2)" in lab.winnow("best").err
    lab.winnow("exclude", "s", "best")
    assert "was pruned" not in lab.winnow("best").err


def without_objective(lab: Lab) -> None:
    lab.winnow("run", lab.write("sweep.yaml", SEEDED % lab.folder + "repeats: {seeds: [611, 614]}"))
    table = lab.winnow("trials").out
    assert "612.5" in table and "exit_status" not in table, table
    more = lab.write("sweep.yaml", SEEDED % lab.folder + "repeats: {seeds: [611, 614, 2]}")
    assert "has changed" not in lab.winnow("run", more).err


CRASHING = """sweep: 1
name: crashing
command: sh -c '[ {dataset}{seed} != 12 -o -e %s/fixed ] && echo loss={dataset}{seed} m={m}'
space: {dataset: {choice: [1, 2]}, m: {choice: [1, 2]}}
search: {sampler: grid}
objective: {metric: loss}
repeats: {seeds: [0, 1, 2]}
"""


def a_crashed_seed_is_retried(lab: Lab) -> None:
    def means() -> list[float]:
        return [row["metrics"]["loss"]["mean"] for row in lab.json("table", "--by", "m")]

    lab.winnow("run", lab.write("sweep.yaml", CRASHING % lab.folder))
    equal(means(), [21, 21])
    table = lab.winnow("table", "--by", "m").out
    assert "in 2 cells, a configuration with a better mean" in table, table
    assert "only its best dataset" in table, table
    lab.write("fixed", "")
    equal(lab.json("retry", "crashing")["retried"], 2)
    lab.winnow("resume", "crashing")
    equal(means(), [11, 11])
    equal(lab.json("best", "crashing")["value"], 11)


def a_later_seed_is_stopped_and_fixed(lab: Lab) -> None:
    script = f"[ $1 = 0 ] || {{ echo $1 >{lab.folder}/hangs; sleep 600; }}; echo loss=1"
    lab.write("p/t.sh", script)
    sweep = ("sweep: 1\nname: s\ncommand: sh t.sh {seed} {x}\nspace: {x: {choice: [1]}}\n"
             "search: {sampler: grid}\nobjective: {metric: loss}\nrepeats: {seeds: [0, 1, 2]}")
    run = lab.start("run", lab.write("p/s.yaml", sweep), "--slots", "1", "--http", "none")
    wait_for("the second seed", lambda: lab.lines("hangs"))
    lab.winnow("stop", "s/0")
    run.wait()
    equal(lab.json("show", "s/0")["state"], "cancelled")
    lab.write("p/t.sh", "echo loss=4")
    lab.winnow("retry", "s/0")
    lab.winnow("resume", "s", "--http", "none")
    equal(lab.json("best", "s")["value"], 3)
    assert "changed between runs" in lab.winnow("table").out


main(combined, earlier_release, listed_seeds, without_objective, a_crashed_seed_is_retried,
     a_later_seed_is_stopped_and_fixed, a_pruned_run_beats_the_means, edited_seeds)
