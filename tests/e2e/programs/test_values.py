# SPDX-License-Identifier: Apache-2.0
"""Values reach programs as they were typed, and are stored and printed that way."""

import contextlib
import csv
import json
import math
import os
import random
import sqlite3
import struct

from lab import equal, main, wait_for

# Records the argument, the variable and the JSON file of each trial.
PROGRAM = """printf '%s\\t%s\\t%s\\n' "$1" "$WINNOW_PARAM_X" "$(cat "$WINNOW_PARAMS")" \\
    >>"$SEEN"
echo loss=1
"""
SWEEP_CREATED = 2


def sweep(lab, space, more="", name="s", sampler="grid"):
    lab.env["SEEN"] = lab.path("seen")
    lab.write("project/train.sh", PROGRAM)
    return lab.write(f"project/{name}.yaml", f"""sweep: 1
name: {name}
command: sh train.sh {{x}}
objective: {{metric: loss}}
space: {{x: {space}}}
search: {{sampler: {sampler}}}
run: {{parallel: 1}}
{more}""")


def run(lab, path, *args):
    return lab.winnow("run", path, "--http", "none", *args)


def take_seen(lab):
    rows = [line.split("\t") for line in lab.lines("seen")]
    lab.write("seen", "")
    return rows


def take_arguments(lab):
    rows = take_seen(lab)
    equal([row[1] for row in rows], [row[0] for row in rows], "variables")
    return [row[0] for row in rows]


def commands(lab, path):
    """The last argument of the commands that `plan` shows."""
    return [sample["argv"][-1] for sample in lab.json("plan", path)["samples"]]


def counts_with_an_exponent(lab):
    run(lab, sweep(lab, "[5000, 1e5, 25e4]"))
    equal(take_arguments(lab), ["5000", "100000", "250000"])
    equal(commands(lab, sweep(lab, "[1e-2, 1e0, 1e2]")), ["1e-2", "1e0", "1e2"])
    for typed, passed in [("7, 1e5, 1.25e+6", "7, 100000, 1250000"),
                          ("1.0, 2.0, 3.0", None), ("1, 1e5, 2.5e0", None),
                          ("2.5e5, 12345e6, a", None)]:
        equal(commands(lab, sweep(lab, f"[{typed}]")), (passed or typed).split(", "))


def canonical_spelling(lab):
    space = "[1.0, 1e-3, True, 007, [1.0, 2], '1.50']"
    run(lab, sweep(lab, space, "budget: {trials: 1}"))
    equal(take_arguments(lab), ["1.0"])
    path = sweep(lab, space, "budget: {trials: 6}\nspelling: canonical")
    lab.winnow("edit", "s", path)
    run(lab, path)
    equal(take_arguments(lab), ["0.001", "true", "7", "[1.0,2]", "1.50"])
    assert "1.0" in lab.winnow("show", "s/0").out.split()
    path = sweep(lab, "{float: [0, 1], step: 0.5}", "spelling: canonical", name="range")
    equal(commands(lab, path), ["0", "0.5", "1"])


def filters_match_either_spelling(lab):
    run(lab, sweep(lab, "[1e-3, 0.5, True, '007', '7', 9007199254740993, [1, 2]]"))
    for condition, numbers in [
            ("= '0.001'", [0]), ("= '1e-3'", [0]), ("= '5e-1'", [1]), ("= 'true'", [2]),
            ("= '007'", [3]), ("= '7'", [4]), ("= '7.0'", []), ("= '9007199254740992'", []),
            ("= '[1, 2]'", [6]), ("!= '0.001'", [1, 2, 3, 4, 5, 6]),
            ("IN ('0.001', 'true', '7')", [0, 2, 4]),
            ("NOT IN ('0.001', 'true', '7')", [1, 3, 5, 6])]:
        for command in (["trials", "s"], ["runs"]):
            rows = lab.json(*command, "--filter", f"params.x {condition}")
            equal(sorted(row["number"] for row in rows), numbers, condition)


def choices(lab):
    typed = ["1.0", "12345e6", "007", "1e-3", "True", "0x10", "3.10", "[1.0,1e-3]", "3f2a1c0"]
    values = [1.0, 12345e6, 7, 0.001, True, 16, 3.1, [1.0, 0.001], "3f2a1c0"]
    path = sweep(lab, f"[{', '.join(typed)}]")
    done = run(lab, path)
    assert "'12345e6' is the number 12345000000.0" in done.err, done
    assert "'1e-3'" not in done.err and "  1.0  " in done.out + done.err, done
    rows = take_seen(lab)
    equal([row[:2] for row in rows], [[text, text] for text in typed])
    equal(repr([json.loads(row[2])["x"] for row in rows]), repr(values))

    equal(repr([trial["params"]["x"] for trial in lab.json("trials", "s")]), repr(values))
    table = lab.winnow("trials", "s").out
    assert all(text in table.split() for text in typed), table
    assert "007" in lab.winnow("show", "s/2").out.split()
    assert "1.0" in lab.winnow("best", "s").out.split()
    equal(len(lab.json("runs", "--filter", "params.x = '007'")), 1)
    assert f"choice: [{', '.join(typed)}]" in lab.winnow("plan", path).out

    lab.winnow("reproduce", "s/2", "--http", "none")
    equal(take_arguments(lab), ["007"])

    lab.winnow("reproduce", "s/7", "--http", "none")
    equal(take_arguments(lab), ["[1.0,1e-3]"])

    exported = lab.winnow("trials", "s", "-o", "csv").out
    equal([row["params.x"] for row in csv.DictReader(exported.splitlines())], typed)
    lab.write("project/earlier.csv", exported)
    more = "import: [{file: earlier.csv}]\nbudget: {trials: 1}"
    path = sweep(lab, f"[{', '.join(typed)}, 2.0]", more, "t", "tpe")
    done = run(lab, path)
    assert "9 imported, 0 outside" in done.err, done


def ranges(lab):
    for space, expected in [
        ("{float: [0, 1], step: 0.5}", ["0.0", "0.5", "1.0"]),
        ("{float: [0, 1], grid: 3}", ["0.0", "0.5", "1.0"]),
        ("{float: [16, 48], step: 16}", ["16", "32", "48"]),
        ("{float: [16, 64], scale: log, grid: 3}", ["16", "32", "64"]),
        ("{float: [16.0, 48], step: 16}", ["16.0", "32.0", "48.0"]),
        ("{float: [16, 48], step: 16.0}", ["16.0", "32.0", "48.0"]),
    ]:
        path = sweep(lab, space)
        equal(commands(lab, path), expected, space)
        canonical = lab.write("project/canonical.yaml", lab.winnow("plan", path).out)
        equal(commands(lab, canonical), expected, f"canonical form of {space}")


def named_bounds(lab):
    """Agents get such a range with numbers for its bounds."""
    for step, expected in [("16", ["16", "32"]), ("16.0", ["16.0", "32.0"])]:
        run(lab, sweep(lab, f"{{float: [16, top], step: {step}}}, top: {{int: [32, 32]}}"))
        equal(take_arguments(lab), expected)


def other_spellings_select_a_choice(lab):
    space = "[0.5, 1.0, 007, 1e-3, [1.0, 1e-3], [64, b], [2.0], TRUE]"
    more = "enqueue: [{x: 7}, {x: 1}, {x: [1, 0.001]}]\nbudget: {trials: 3}"
    run(lab, sweep(lab, space, more))
    equal(take_arguments(lab), ["007", "1.0", "[1.0,1e-3]"])
    _, endpoint = lab.coordinator()
    lab.winnow("submit", sweep(lab, space, name="t"))
    table = lab.write("points.csv", "x\n0.0010\n\"[64, 'b']\"\n[2]\ntrue\n")
    lab.winnow("enqueue", "t", "--file", table)
    lab.winnow("enqueue", "t", "x=007")
    lab.agent(endpoint, "a")
    wait_for("the sweep's end", lambda: lab.state("t") == "finished")
    arguments = take_arguments(lab)
    equal(arguments[:5], ["1e-3", '[64,"b"]', "[2.0]", "TRUE", "007"])
    equal(arguments[5:], ["0.5", "1.0", "[1.0,1e-3]"], "the rest of the grid")
    assert "007" in lab.winnow("trials", "t", "--connect", endpoint).out.split()
    lab.fails("plan", sweep(lab, "[3.1, 3.10, 3.2]"), says="in two spellings; quote them")


def editing_a_spelling(lab):
    run(lab, sweep(lab, "[01, 02, 03]", "budget: {trials: 1}"))
    equal(take_arguments(lab), ["01"])
    path = sweep(lab, "[1, 2, 3]", "budget: {trials: 3}")
    assert "space.x" in str(lab.winnow("edit", "s", path))
    run(lab, path)
    equal(take_arguments(lab), ["2", "3"])
    assert "01" in lab.winnow("show", "s/0").out.split()
    lab.winnow("reproduce", "s/0", "--http", "none")
    equal(take_arguments(lab), ["01"])


def follow_up(lab):
    for name, space in [("a", "[007, 1.0, 1e-3, True]"), ("b", "{float: [16, 48], step: 16}")]:
        run(lab, sweep(lab, space, name=name))
        before = take_arguments(lab)
        path = lab.path("project", f"{name}2.yaml")
        lab.winnow("init", "--from", name, "-o", path)
        after = commands(lab, path)
        assert after and set(after) <= set(before), (before, after)


def stored_sweeps_keep_their_spelling(lab):
    space = "[0.5, 1.0, 007, True]"
    run(lab, sweep(lab, space, "budget: {trials: 1}"))
    with contextlib.closing(sqlite3.connect(os.path.join(lab.home, "store.db"))) as db, db:
        db.execute("UPDATE events SET number = 3 WHERE kind = ?", (SWEEP_CREATED,))
        db.executescript("DROP TABLE file_receipts; PRAGMA user_version = 10")
    run(lab, sweep(lab, space, "budget: {trials: 4}"))
    equal(take_arguments(lab), ["0.5", "1", "7", "true"])
    equal(len(lab.json("ls")), 1)
    lab.winnow("reproduce", "s/1", "--http", "none")
    equal(take_arguments(lab), ["1"])
    assert "spelling: canonical" in lab.winnow("init", "--from", "s", "-o", "-").out


def mlproject(lab):
    lab.write("project/MLproject", """entry_points:
  main: {parameters: {x: float}, command: "sh train.sh {x}"}
""")
    path = sweep(lab, "[1.0, 1e-3, 2]")
    lab.write(path, lab.read(path).replace("command: sh train.sh {x}", "project: {entry: main}"))
    equal(commands(lab, path), ["1.0", "1e-3", "2"])


def python_spelling(lab):
    rng = random.Random(33)
    doubles = [struct.unpack("d", rng.randbytes(8))[0] for _ in range(600)]
    doubles += [round(rng.random(), rng.randrange(1, 17)) * 10.0 ** rng.randrange(-7, 19)
                for _ in range(600)]
    doubles += [2.0 ** n for n in range(-1074, 1024, 3)] + [2.0 ** -44, 1e15, 1e16, 1e23, -0.0]
    doubles = [number for number in doubles if math.isfinite(number)]
    values = [True, None, 1e-5, 1.0, 64, "a b", [], [64, 32], [None, False, 1e-5],
              ["it's", 'a "b"', "'\"", "a\\b\n\x7f", "größe\u00a0\u200b"]]
    values += [doubles[at:at + 200] for at in range(0, len(doubles), 200)]
    run(lab, sweep(lab, json.dumps(values), "wandb: true"))
    equal(take_arguments(lab), [str(value) for value in values])


main(choices, counts_with_an_exponent, ranges, named_bounds, other_spellings_select_a_choice,
     editing_a_spelling, follow_up, stored_sweeps_keep_their_spelling, mlproject, python_spelling,
     canonical_spelling, filters_match_either_spelling)
