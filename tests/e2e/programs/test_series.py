# SPDX-License-Identifier: Apache-2.0
"""Programs that print several series under one name, or evaluate within an epoch."""
import csv
import io
import sys

import re

from lab import equal, main, wait_for

TRAIN_AND_VALID = """\
| epoch 001 | loss 4.2 | lr 0.0005
| epoch 001 | valid on 'valid' subset | loss 4.6
| epoch 002 | loss 3.1 | lr 0.0005
| epoch 002 | valid on 'valid' subset | loss 4.4
"""
PRINT_JSON = r"""printf '{"epoch": %s, "loss": %s}\n' $1 $2"""
PATTERN = "{pattern: 'got (?<loss>[^ ]+)'}"

# Prints quarter epochs in the format of its first argument.
QUARTERS = """\
import json, os, sys
rows = [{"epoch": quarter / 4, "eval_loss": 1 / quarter}
        for quarter in range(int(sys.argv[2]), 7)]
path = os.path.join(os.environ["WINNOW_TMP"], "log")
if sys.argv[1] == "trainer":
    for row in rows:
        print({"eval_loss": "%.4g" % row["eval_loss"], "eval_runtime": "0.01",
               "epoch": "%.4g" % row["epoch"]})
elif sys.argv[1] == "pairs":
    for row in rows:
        print("epoch={epoch} eval_loss={eval_loss}".format(**row))
elif sys.argv[1] == "words":
    for row in rows:
        print("Epoch {epoch}: eval_loss: {eval_loss}".format(**row))
else:
    with open(path, "w") as out:
        if sys.argv[1] == "json":
            json.dump(rows, out)
        else:
            out.write("epoch,eval_loss\\n")
            out.writelines("{epoch},{eval_loss}\\n".format(**row) for row in rows)
"""


def write_sweep(lab, name, command, objective, more="", trials=1):
    lab.write(name + ".yaml", f"sweep: 1\nname: {name}\ncommand: {command}\n"
              f"objective: {objective}\nspace: {{x: {{float: [0, 1]}}}}\n"
              f"budget: {{trials: {trials}}}  # reads WINNOW_PARAMS\n{more}\n")
    return lab.path(name + ".yaml")


def run(lab, *args, **kwargs):
    return lab.winnow("run", write_sweep(lab, *args, **kwargs), "--http", "none")


def curves(lab, sweep, metric):
    """The (step, value) pairs of each trial."""
    rows = csv.DictReader(io.StringIO(lab.winnow("export", sweep, "--points", "-q").out))
    found = {}
    for row in rows:
        if row["key"] == metric:
            found.setdefault(row["run_id"], []).append((int(row["step"]), float(row["value"])))
    return [sorted(points) for points in found.values()]


def the_choice_is_reported_once(lab):
    lab.write("log", TRAIN_AND_VALID)
    result = run(lab, "both", "cat log", "{metric: loss, read: best}", trials=3)
    equal(result.err.count("'loss' matches several series"), 1, result)
    assert "Using 'val loss', as in `| epoch 001 | valid on" in result.err, result
    assert "Not using 'loss [epoch]'" in result.err, result
    equal(lab.json("best", "both")["value"], 4.4)
    equal(curves(lab, "both", "loss [epoch]"), [[(1, 4.2), (2, 3.1)]] * 3)
    assert "Using 'val loss'" in lab.winnow("logs", "both/2").out
    tried = lab.winnow("plan", lab.path("both.yaml"), "--try")
    equal(len(re.findall("(?m)^'loss' matches several series", tried.out + tried.err)), 1, tried)

    result = run(lab, "other", "cat log", "{metric: 'loss [epoch]', read: best}")
    assert "series" not in result.err, result
    equal(lab.json("best", "other")["value"], 3.1)


def a_late_validation_line_draws_a_warning(lab):
    """The first point cannot wait for ever, and is then the best one."""
    lab.write("train.sh", "echo 'epoch 1 loss=0.1'\nuntil [ -e go ]; do sleep 0.05; done\n"
              "echo '[val] epoch 1 loss=0.5'\n")
    path = write_sweep(lab, "late", "sh train.sh", "{metric: loss, read: best}")
    process = lab.start("run", path, "--http", "none")
    wait_for("the first point",
             lambda: "0.1" in lab.winnow("metrics", "late/0", "loss", status=None).out)
    lab.write("go", "")
    process.wait()
    process.wait_err("warning: 'loss' matches several.* the trial's result is among them")


def a_table_with_a_split_column(lab):
    lab.write("rows", "epoch,split,loss\n1,train,0.2\n1,val,0.5\n2,train,0.1\n2,val,0.4\n")
    result = run(lab, "rows", "sh -c 'cp rows $WINNOW_TMP/log.csv'", "{metric: loss, read: best}",
                 "metrics: [{csv: $WINNOW_TMP/log.csv}]")
    assert "Not using 'train loss'" in result.err, result
    equal(curves(lab, "rows", "loss"), [[(1, 0.5), (2, 0.4)]])


def a_pattern_reads_the_whole_number(lab):
    lab.write("log", "got 2.5f-5\ngot 1.5e-03\n")
    run(lab, "cut", "cat log", "{metric: loss}", "metrics: [{pattern: 'got (?<loss>[0-9.]+)'}]")
    equal(curves(lab, "cut", "loss"), [[(0, 2.5e-5), (1, 1.5e-3)]])


def quarter_steps(lab, name, formats, stop):
    """The steps of trials that start at a quarter epoch, or resume at a whole one."""
    lab.write("quarters.py", QUARTERS)
    lab.write(name + ".yaml", f"sweep: 1\nname: {name}\n"
              f"command: {sys.executable} -S quarters.py {{format}} {{first}}\n"
              f"objective: {{metric: eval_loss}}\nsearch: {{sampler: grid}}\nstop: {stop}\n"
              f"space: {{format: {{choice: {formats}}}, first: {{choice: [1, 4]}}}}\n"
              "metrics: [output, {file: $WINNOW_TMP/log}]\n")
    lab.winnow("run", lab.path(name + ".yaml"), "--http", "none")
    return sorted([step for step, _ in curve] for curve in curves(lab, name, "eval_loss"))


def evaluations_within_an_epoch(lab):
    formats = ["pairs", "words", "json", "table"]
    whole = [250, 500, 750, 1000, 1250, 1500]
    equal(quarter_steps(lab, "auto", formats, "{pruner: auto}"), [whole] * 4 + [whole[3:]] * 4)
    equal(quarter_steps(lab, "trainer", ["trainer"], "{pruner: auto}"), [whole, whole[3:]])
    # These options are in epochs.
    epochs = [[1, 1, 1, 1, 2, 2], [1, 2, 2]]
    equal(quarter_steps(lab, "asha", ["trainer"], "{pruner: asha, min: 5}"), epochs)
    equal(quarter_steps(lab, "max", ["trainer"], "{pruner: auto, max: 2}"), epochs)


def skipped_lines_draw_a_warning(lab):
    lab.write("out.txt", "loss=1\n" + ("a" * 25 + "!\n") * 2000)
    write_sweep(lab, "s", "cat out.txt", "{metric: loss}",
                "metrics: [output, {pattern: '^(a+)+(?<loss>\\d)'}]")
    done = lab.winnow("run", lab.path("s.yaml"), "--http", "none")
    assert "the output came too fast for patterns" in done.err, done


def run_two_epochs(lab, name, line, last_value, sources):
    lab.write("train.sh", f"report() {{ {line}; }}\nreport 1 0.5\nreport 2 '{last_value}'\n")
    file = write_sweep(lab, name, "sh train.sh {x}", "{metric: loss}", f"metrics: [{sources}]")
    return lab.winnow("run", file, "--http", "none", status=None)


def a_diverged_trial_does_not_win(lab):
    """glibc prints the NaN of 0.0 / 0.0 with a sign."""
    for n, (line, sources) in enumerate([
            ("echo epoch=$1 loss=$2", "output"),
            ("echo Epoch $1 loss $2", "output"),
            ('[ $1 = 2 ] || echo "epoch  loss"; echo "    $1  $2"', "output"),
            (r"printf '[%s]\tloss:%s\n' $1 $2", "output"),
            (PRINT_JSON, "output"),
            (PRINT_JSON + " >>$WINNOW_TMP/log", "{file: $WINNOW_TMP/log}"),
            ("echo got $2", PATTERN),
            ("winnow log metric loss $2", "output")]):
        run_two_epochs(lab, f"s{n}", line, "-nan", sources)
        equal({trial["state"] for trial in lab.json("trials", f"s{n}")}, {"failed"}, line)
        points = lab.json("metrics", f"s{n}/0", "loss")
        equal([point["value"] for point in points], [0.5, "NaN"], line)


def a_missing_value_draws_a_warning(lab):
    for n, case in enumerate([("echo epoch=$1 loss=$2", "NA", "output"),
                              ('echo "epoch=$1 loss= $2"', "******", "output"),
                              (PRINT_JSON, "null", "output"),
                              ("echo got $2", "NA", PATTERN)]):
        done = run_two_epochs(lab, f"s{n}", *case)
        assert "could not be parsed" in done.err, (case, done.err)


main(a_diverged_trial_does_not_win, a_missing_value_draws_a_warning,
     the_choice_is_reported_once, a_late_validation_line_draws_a_warning,
     a_table_with_a_split_column, a_pattern_reads_the_whole_number, evaluations_within_an_epoch,
     skipped_lines_draw_a_warning)
