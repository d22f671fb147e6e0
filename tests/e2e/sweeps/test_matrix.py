# SPDX-License-Identifier: Apache-2.0
"""A matrix starts, continues and ends like one sweep, and runs only what is missing."""

import os
import subprocess

from lab import WINNOW, Lab, equal, main, wait_for
from mock_pool import pool_program
from terminal import Terminal

TRIAL = """echo "$1 $2 $3 $4 ${{PLACE:-here}}" >>{top}/ran
while [ -e {top}/block ]; do sleep 0.05; done
[ ! -e {top}/broken-$1 ] && echo loss=$(($2 * 100 + $3 * 10 + $4))
"""
GRID = """sweep: 1
name: paper
command: sh t.sh {{dataset}} {{depth}} {{x}} {{seed}}
objective: {{metric: loss}}
space: {{x: {{choice: [1, 2]}}}}
search: {{sampler: grid}}
repeats: {{seeds: {seeds}}}
matrix:
  dataset: [{datasets}]
  method: {{flat: {{params: {{depth: 1}}}}, deep: {{params: {{depth: {depth}}}}}}}
"""
NO_PAGE = ("--http", "none")


def write(lab: Lab, datasets="a", seeds=(0,), depth=2, more="") -> str:
    if not os.path.exists(lab.path("p/t.sh")):
        lab.write("p/t.sh", TRIAL.format(top=lab.folder))
    text = GRID.format(datasets=datasets, seeds=list(seeds), depth=depth)
    return lab.write("p/s.yaml", text + more)


def runs(datasets="a", depths=(1, 2), xs=(1, 2), seeds=(0,), place="here") -> list[str]:
    return sorted(f"{dataset} {depth} {x} {seed} {place}"
                  for dataset in datasets for depth in depths for x in xs for seed in seeds)


def ran_by(lab: Lab, *args, status=0) -> list[str]:
    lab.write("ran", "")
    lab.winnow(*args, *NO_PAGE, status=status)
    return sorted(lab.lines("ran"))


def table(lab: Lab) -> dict[str, float]:
    return {"{dataset} {method}".format(**row["params"]): row["metrics"]["loss"]["mean"]
            for row in lab.json("table", "paper") if row["metrics"]}


def only_what_is_missing_runs(lab: Lab) -> None:
    equal(ran_by(lab, "run", write(lab)), runs())
    equal(ran_by(lab, "run", write(lab)), [])
    equal([cell["decision"] for cell in lab.json("plan", write(lab, "b, a", depth=3))["cells"]],
          ["new", "new", "nothing", "replace"])
    equal(ran_by(lab, "run", write(lab, "b, a")), runs("b"))
    equal(ran_by(lab, "run", write(lab, "a", (0, 4))), runs(seeds=[4]))
    equal(table(lab), {"a flat": 112, "a deep": 212})
    equal(ran_by(lab, "run", write(lab, "a, b", (0, 4))), runs("b", seeds=[4]))
    equal(ran_by(lab, "run", write(lab, "b", (0, 4), 3)), runs("b", [3], seeds=(0, 4)))
    equal(table(lab), {"b flat": 112, "b deep": 312})
    equal(ran_by(lab, "run", write(lab, "b", (0, 4), 5), "--continue"),
          runs("b", [5], seeds=(0, 4)))
    equal(table(lab), {"b flat": 112, "b deep": 312})
    equal(ran_by(lab, "run", write(lab), "--new"), runs())
    equal(ran_by(lab, "confirm", "paper", "-k", "1", "--repeats", "3"),
          runs(xs=[1], seeds=(1, 2, 3)))
    equal(table(lab), {"a flat": 112, "a deep": 212})


def cells_follow_their_programs(lab: Lab) -> None:
    path = write(lab, "a, b")
    lab.winnow("run", path, *NO_PAGE)
    equal(lab.json("plan", write(lab, "a, b", depth=3))["cost"],
          "2 cells to keep, 2 to start over (the file differs in params.depth)")
    for answer, status, loss in (("n", 2, 210), ("", 2, 210), ("y", 0, 310)):
        terminal = Terminal([WINNOW, "run", path, *NO_PAGE], cwd=lab.folder, env=lab.env)
        assert "2 to start over" in terminal.expect("[y/c/N] ")
        terminal.type(answer + "\n")
        terminal.finish(status)
        equal(table(lab)["a deep"], loss)
    equal(ran_by(lab, "run", write(lab, "b, a")), [])
    equal(lab.json("best", "paper.a.deep")["value"], 210)
    swapped = lab.read(path).replace("deep", "flat").replace("flat", "deep", 1)
    lab.write(path, swapped.replace("depth", "layers").replace("[1, 2]", "[1, 2, 3]"))
    equal(ran_by(lab, "run", path), runs("ab", xs=[3]))
    equal(list(table(lab).items()),
          [("b deep", 110), ("a deep", 110), ("b flat", 210), ("a flat", 210)])
    equal(lab.json("best", "paper.a.deep")["value"], 110)
    assert not lab.json("show", "paper.a.deep").get("warnings")
    equal(ran_by(lab, "run", path, "--new", "--set", "matrix.method=deep",
                 "--set", "matrix.dataset=[a]"), runs(depths=[1], xs=(1, 2, 3)))
    equal(len(table(lab)), 4)


def a_label_replaces_a_passed_value(lab: Lab) -> None:
    path = write(lab)
    lab.winnow("run", path, *NO_PAGE)
    text = lab.read(path).replace("{dataset}", "{data}")
    lab.write(path, text.replace("[a]", "{A: {params: {data: a}}}"))
    equal(ran_by(lab, "run", path), [])
    equal(table(lab), {"A flat": 110, "A deep": 210})


def cells_follow_their_config_values(lab: Lab) -> None:
    lab.write("p/t.sh", f"echo $(grep ^epochs $1) $2 >>{lab.folder}/ran; echo loss=1")
    for freeze in ("true", "false"):
        def run(base: str, seeds: str, axis: str = "") -> list[str]:
            lab.write("p/base.yaml", "method: z\n" + base)
            return ran_by(lab, "run", lab.write("p/s.yaml", f"""sweep: 1
name: m{freeze}
command: sh t.sh {{config}} {{seed}}
config: base.yaml
objective: {{metric: loss}}
project: {{freeze: {freeze}}}
repeats: {{seeds: [{seeds}]}}
matrix: {{method: [a], {axis}}}
"""))

        equal(run("epochs: 4\nx: [a, 0.10]", "1"), ["epochs: 4 1"])
        equal(run("# note\nepochs: 4\nx:\n- 'a'\n- 0.1", "1, 2"), ["epochs: 4 2"])
        assert "out of date" not in str(lab.json("show", f"m{freeze}.a"))
        equal(run("epochs: 8\nx: [a, 0.1]", "1, 3", "epochs: [4, 8]"),
              ["epochs: 4 3", "epochs: 8 1", "epochs: 8 3"])
        equal(run("epochs: 4\nx: [b, 0.1]", "1"), ["epochs: 4 1"])


def mixed_settings_are_recorded(lab: Lab) -> None:
    def mixed_after(*args: str) -> "str | None":
        lab.winnow("run", *args, *NO_PAGE)
        parent, = (run for run in lab.json("runs") if "winnow.matrix" in run["tags"])
        return parent["tags"].get("winnow.matrix.mixed")

    flat = ("--set", "matrix.method=flat")
    equal(mixed_after(write(lab, "a, b")), None)
    equal(mixed_after(write(lab, "a, b"), *flat, "--set", "run.parallel=1"), None)
    equal(mixed_after(write(lab, "a, b", depth=3), *flat), "params.depth")
    equal(mixed_after(write(lab, "a, b", seeds=[1]), *flat), "repeats.seeds")
    equal(mixed_after(write(lab, "a, b")), "")


def rows_run_side_by_side(lab: Lab) -> None:
    path, block = write(lab, "a, b, c, d"), lab.write("block", "")

    def start(row: str, selects=True):
        selection = ("--set", f"matrix.dataset={row}") * selects
        return lab.start("run", path, *selection, "--slots", "1", *NO_PAGE, env={"PLACE": row})

    commands = [start("a"), start("b")]
    wait_for("two rows of a new matrix", lambda: len(lab.lines("ran")) == 2)
    commands.append(start("c"))
    wait_for("a later row", lambda: len(lab.lines("ran")) == 3)
    commands.append(start("d", selects=False))
    wait_for("the rest", lambda: len(lab.lines("ran")) == 4)
    os.remove(block)
    equal([command.wait() for command in commands], [0] * 4)
    equal(sorted(lab.lines("ran")), [run for row in "abcd" for run in runs(row, place=row)])
    equal(len(table(lab)), 8)


def unfinished_cells_wait_for_their_turn(lab: Lab) -> None:
    random = ("--set", "search.sampler=random", "--set", "budget.trials=2")
    block = lab.write("block", "")
    first = lab.start("run", write(lab), *random, *NO_PAGE)
    wait_for("a trial", lambda: lab.lines("ran"))
    first.end()
    os.remove(block)
    equal(ran_by(lab, "run", write(lab, "a, b"), *random, "--set", "matrix.dataset=b"), runs("b"))
    equal(ran_by(lab, "run", write(lab, "b"), *random), [])
    equal(ran_by(lab, "run", write(lab, "a, b"), *random), runs("a"))
    equal(lab.json("show", "paper")["trials"]["cancelled"], 0)


def failed_cells_run_again(lab: Lab) -> None:
    lab.write("broken-a", "")
    equal(ran_by(lab, "run", write(lab, "b, a"), status=1), runs("ab"))
    equal(table(lab), {"b flat": 110, "b deep": 210})
    assert "lists: paper.a.flat" in lab.winnow("importance", "paper", status=2).err
    lab.write("p/t.sh", lab.read("p/t.sh").replace("broken", "fixed").replace("here", "new"))
    equal(ran_by(lab, "run", write(lab, "b, a"), "--continue"), runs("a", place="new"))
    equal(len(table(lab)), 4)
    equal(ran_by(lab, "confirm", "paper", "-k", "1", "--repeats", "2"),
          runs("a", xs=[1], seeds=(1, 2), place="new") + runs("b", xs=[1], seeds=(1, 2)))


def changed_code_and_data(lab: Lab) -> None:
    def commit() -> None:
        subprocess.run("git init -q && echo : >>t.sh && git add t.sh && "
                       "git -c user.name=a -c user.email=a@b commit -qm change",
                       shell=True, check=True, cwd=lab.path("p"))

    more = f"project: {{git: {lab.path('p')}}}\ninputs: {{data: {lab.write('data', '1')}}}"
    path = write(lab, more=more)
    commit()
    assert "changed between" not in lab.winnow("run", path, *NO_PAGE).out
    commit()
    assert "changed between" in lab.winnow("run", write(lab, "a, b", more=more), *NO_PAGE).out
    lab.write("data", "22")
    equal(ran_by(lab, "run", path), runs("ab"))
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    lab.winnow("submit", write(lab), "--new", "--follow")
    remote = ("--follow", "--connect", endpoint)
    assert "changed between" not in lab.winnow("submit", write(lab, "a, b"), *remote).err
    commit()
    assert "changed between" in lab.winnow("submit", write(lab, "a, b, c"), *remote).err


def cells_equal_single_sweeps(lab: Lab) -> None:
    text = """sweep: 1
command: [awk, 'BEGIN {{ for (i = 1; i < 4; i++) print "loss=" ({x} - {goal}) ^ 2 / i }}']
objective: {metric: loss}
space: {x: {float: [0, 1]}}
search: {sampler: tpe, seed: 5}
budget: {trials: 16}
run: {parallel: 1}
"""

    def trials(name: str) -> list:
        return [(trial["params"], trial["value"]) for trial in lab.json("trials", name)]

    lab.winnow("run", lab.write("m.yaml", text + "name: m\nmatrix: {goal: [0, 1]}"), *NO_PAGE)
    for goal in 0, 1:
        alone = lab.write("s.yaml", text + f"name: s{goal}\nparams: {{goal: {goal}}}")
        lab.winnow("run", alone, *NO_PAGE)
        equal(trials(f"m.{goal}"), trials(f"s{goal}"))
    assert trials("m.0")[-1][0]["x"] != trials("m.1")[-1][0]["x"]


def a_detached_matrix_keeps_its_pool(lab: Lab) -> None:
    site = lab.write("site", pool_program(idle_s=2, job="export PLACE=pool"))
    os.chmod(site, 0o755)
    block = lab.write("block", "")
    notify = f"notify: {{on: finished, command: sh -c 'echo done >>{lab.folder}/notified'}}"
    lab.winnow("run", write(lab, more=notify), "--pool", site, "--max-jobs", "1", "--detach",
               "--listen", "tcp://127.0.0.1:*", *NO_PAGE)
    wait_for("a trial", lambda: lab.lines("ran"))
    lab.winnow("run", write(lab, "a, b", more=notify), "--detach", *NO_PAGE)
    os.remove(block)
    wait_for("the notification", lambda: lab.lines("notified"))
    equal(sorted(lab.lines("ran")), runs("ab", place="pool"))
    equal(lab.lines("notified"), ["done"])


def a_submitted_matrix_is_stopped_and_resumed(lab: Lab) -> None:
    coordinator, _ = lab.coordinator()
    lab.winnow("submit", write(lab))
    equal(lab.json("pause", "paper")["state"], "paused")
    equal(lab.json("stop", "paper")["state"], "stopped")
    coordinator.end()
    equal(ran_by(lab, "resume", "paper.a.flat"), runs(depths=[1]))
    equal(ran_by(lab, "confirm", "paper", "-k", "1", "--repeats", "2", status=1),
          runs(depths=[1], xs=[1], seeds=(1, 2)))
    equal(ran_by(lab, "resume", "paper"), runs(depths=[2]))
    equal(lab.state("paper"), "finished")


def cells_that_share_a_file_get_a_warning(lab: Lab) -> None:
    lab.write("p/t.sh", "echo $1 >model.pt; mkdir $1; until [ -e a -a -e b ]; do sleep 0.05; done\n"
                        "sleep 0.05; echo loss=1")
    path = lab.write("p/s.yaml", "sweep: 1\nname: m\ncommand: sh t.sh {dataset}\n"
                                 "project: {copy: false}\nmatrix: {dataset: [a, b]}")
    said = lab.winnow("run", path, "--slots", "2", "--cpus", "2", "--no-bind", *NO_PAGE).err
    assert "model.pt' was written by concurrent trials" in said, said


main(only_what_is_missing_runs, failed_cells_run_again, cells_equal_single_sweeps,
     a_detached_matrix_keeps_its_pool, a_submitted_matrix_is_stopped_and_resumed,
     cells_that_share_a_file_get_a_warning, changed_code_and_data, cells_follow_their_programs,
     cells_follow_their_config_values, mixed_settings_are_recorded,
     a_label_replaces_a_passed_value, rows_run_side_by_side, unfinished_cells_wait_for_their_turn)
