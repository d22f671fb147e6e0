# SPDX-License-Identifier: Apache-2.0
"""Frozen sweeps take edits between commands, and trials record their version of the code."""

import sys

from commands import POOL, Project
from lab import equal, main

LOCAL = ["--slots", "1", "--http", "none"]
FROZEN = "project: {freeze: true}\n"
UPDATED = "updated the sweep's snapshot with the changed files "
MIXED = "the code changed between runs "


def run(lab, trials, more="", command="sh t.sh {x}", place=LOCAL, status=0, agrees=False):
    lab.write("p/s.yaml", f"sweep: 1\nname: s\ncommand: {command}\nobjective: {{metric: loss}}\n"
              f"space: {{x: {{float: [0, 1]}}}}\nbudget: {{trials: {trials}}}\n{more}")
    return text_of(lab.winnow("run", "p/s.yaml", *place, *["--continue"] * agrees, status=status))


def text_of(result):
    return " ".join((result.out + result.err).split())


def script(lab, loss, before=""):
    lab.write("p/t.sh", f"{before}\necho loss={loss}\n")


def values(lab):
    return [row["value"] for row in sorted(lab.json("trials", "s"), key=lambda row: row["number"])]


def next_command_takes_edits(lab, place=LOCAL):
    script(lab, 1, f"echo 'echo loss=2' >{lab.folder}/p/t.sh")
    text = run(lab, 2, FROZEN, place=place)
    assert "changed" not in text, text
    assert "--continue" in run(lab, 2, FROZEN, place=place, status=1)
    assert UPDATED not in run(lab, 2, FROZEN, place=place, agrees=True)
    text = run(lab, 3, FROZEN, place=place, agrees=True)
    assert UPDATED + "('t.sh')" in text and "before an edit" not in text, text
    equal(values(lab), [1, 1, 2])
    for output in [text, text_of(lab.winnow("best", "s")), text_of(lab.winnow("table", "s"))]:
        equal(output.count(MIXED + "('t.sh')"), 1, output)
        assert "trials 0-1 ran version 1; trial 2 ran version 2" in output, output
    lab.check_replay()


def ignored_library_is_frozen(lab):
    lab.write("p/.gitignore", "third_party/\n")
    library = lab.write("p/third_party/lib/net.sh", "loss=1\n")
    lab.write("p/third_party/lib/weights.pt", "w" * 2_000_000)
    script(lab, "$loss", ". third_party/lib/net.sh; test -s third_party/lib/weights.pt || exit 1; "
                         f"echo loss=2 1<>{library}")
    run(lab, 2, FROZEN, "env WINNOW_FLUSH=0 sh t.sh {x}")
    text = run(lab, 3, FROZEN, "env WINNOW_FLUSH=0 sh t.sh {x}", agrees=True)
    equal(values(lab), [1, 1, 2])
    assert MIXED + "('third_party/lib/net.sh')" in text, text


def in_a_pool(lab):
    Project(lab, 0)
    next_command_takes_edits(lab, POOL)


def other_files_and_the_key(lab):
    script(lab, "$1")
    run(lab, 1)
    lab.write("p/run.log", "output")
    assert UPDATED not in run(lab, 2, FROZEN)
    lab.write("p/README.md", "text")
    assert UPDATED + "('README.md')" in run(lab, 3, FROZEN)
    text = run(lab, 4)
    assert MIXED not in text and "before an edit" not in text, text
    run(lab, 4, FROZEN)
    equal(len(lab.json("ls")), 1)


def failed_repeats_get_the_fix(lab):
    script(lab, 1, "[ $1 = 0 ] || exit 1")
    run(lab, 1, FROZEN + "repeats: {seeds: [0, 1]}", "sh t.sh {seed} {x}", status=None)
    script(lab, 3)
    assert UPDATED in lab.winnow("retry", "s").err
    assert MIXED in text_of(lab.winnow("resume", "s", *LOCAL))
    equal(values(lab), [2])
    lab.check_replay()


def resume_takes_the_base_config(lab):
    lab.write("p/c.yaml", "x: 0\nloss: 1\n")
    lab.write("p/t.sh", "grep loss $1")
    run(lab, 1, FROZEN + "config: c.yaml", "sh t.sh {config}")
    lab.winnow("edit", "s", "--set", "budget.trials=2")
    lab.write("p/c.yaml", "x: 0\nloss: 2\n")
    assert UPDATED + "('c.yaml')" in lab.winnow("resume", "s", *LOCAL).err
    equal(values(lab), [1, 2])


def confirm_and_reproduce(lab):
    for loss in [1, 5]:
        script(lab, loss, f"echo {loss} >>{lab.folder}/ran")
        run(lab, 1 + (loss > 1), FROZEN, agrees=True)
    script(lab, 2, f"echo 2 >>{lab.folder}/ran")
    lab.winnow("reproduce", "s/0")
    lab.winnow("confirm", "s", "-k", "1", "--repeats", "2", *LOCAL)
    lab.winnow("confirm", "s", "-k", "1", "--repeats", "3", "--current", *LOCAL)
    equal(lab.lines("ran"), list("151112"))
    lab.check_replay()


def cells(lab):
    script(lab, 1)
    run(lab, 1, FROZEN + "matrix: {m: [a]}", "sh t.sh {m} {x}")
    script(lab, 2)
    text = run(lab, 1, FROZEN + "matrix: {m: [a, b]}", "sh t.sh {m} {x}", agrees=True)
    equal((text.count(MIXED), text.count(UPDATED)), (1, 0), text)
    script(lab, 3)
    assert "--new" in run(lab, 2, FROZEN + "matrix: {m: [a, b]}", "sh t.sh {m} {x}", status=1)
    text = run(lab, 2, FROZEN + "matrix: {m: [a, b]}", "sh t.sh {m} {x}", agrees=True)
    equal((text.count(MIXED), text.count(UPDATED)), (1, 1), text)
    equal(text_of(lab.winnow("best", "s")).count(MIXED), 1)


def preload(lab):
    lab.write("p/t.py", "import json, model\nprint(f'loss={model.LOSS}')\n"
              f"open('{lab.folder}/p/model.py', 'w').write('LOSS = 22')")
    lab.write("p/model.py", "LOSS = 1")
    for trials in [2, 3]:
        run(lab, trials, FROZEN + "run: {preload: true}", sys.executable + " t.py {x}",
            agrees=True)
    equal(values(lab), [1, 1, 22])


def workflow(lab):
    script(lab, 1, f"echo 1 >>{lab.folder}/ran; echo exit 1 >{lab.folder}/p/t.sh")
    lab.write("p/w.yaml", "sweep: 1\nname: w\n" + FROZEN + "steps:\n  a: {command: 'sh t.sh {x}', "
              "space: {x: [a, b]}, objective: {metric: loss}, search: {sampler: grid}}\n")
    lab.winnow("run", "p/w.yaml", *LOCAL)
    equal(lab.lines("ran"), ["1", "1"])


def outputs_are_no_version(lab):
    script(lab, "$1", "echo $1 | tee results.json args.json saved$1.yaml; cp t.sh copy$1.sh")
    for trials in [3, 6, 9]:
        text = run(lab, trials)
        assert "changed between" not in text, text


def only_used_files_count(lab):
    script(lab, "$1", ". ./lib.sh")
    lab.write("p/lib.sh", 'kind=deep; cat prompt.txt c.yaml; sh "${kind}_net.sh"')
    files = {"plot.py": False, "notes.txt": False, "c.yaml": False,
             "prompt.txt": True, "deep_net.sh": True}
    for name in files:
        lab.write(f"p/{name}", "a: 1\n")
    run(lab, 1, FROZEN)
    for trials, (name, counts) in enumerate(files.items(), 2):
        lab.write(f"p/{name}", "a: 1 # edited\n")
        text = run(lab, trials, FROZEN, agrees=counts)
        equal(name in text.partition(MIXED)[2], counts, text)


def words_are_no_imports(lab):
    lab.write("p/t.py", "import net\n# then run eval.py\nprint('loss=1'); eval('str')('test')")
    texts = []
    for trials, names in enumerate(["net.py eval.py test.py c.yaml", "eval.py test.py c.yaml",
                                    "net.py"], 1):
        for name in names.split():
            lab.write(f"p/{name}", f"a: 1 # {trials}\n")
        texts.append(run(lab, trials, command=sys.executable + " t.py {x}", agrees=trials == 3))
    assert "changed" not in texts[1], texts[1]
    assert "has changed" not in texts[2] and MIXED + "('net.py')" in texts[2], texts[2]


def edit_in_place(lab):
    lab.write("p/c.yaml", "a: 1\n")
    script(lab, "$1", '[ $WINNOW_TRIAL != 0 ] || echo "a: 2" >c.yaml\n'
           "[ $WINNOW_TRIAL != 2 ] || sleep 3")
    text = run(lab, 3)
    assert text.count("project.freeze") == 1 and "has changed" not in text, text
    lab.write("p/c.yaml", "a: 1\n")
    text = run(lab, 4, agrees=True)
    assert "trials 0, 3 ran version 1; trials 1-2 ran version 2" in text, text


main(next_command_takes_edits, in_a_pool, other_files_and_the_key, failed_repeats_get_the_fix,
     resume_takes_the_base_config, confirm_and_reproduce, cells, preload, workflow,
     outputs_are_no_version, only_used_files_count, words_are_no_imports, edit_in_place,
     ignored_library_is_frozen)
