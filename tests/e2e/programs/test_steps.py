# SPDX-License-Identifier: Apache-2.0
"""Steps and series across resumes, with pruners, and with several results."""
import csv
import io

from lab import equal, main

# Replays the file `log` from its checkpoint. Its first attempt fails after line $1, with a
# checkpoint after line $2.
RESUMING = """\
if [ "$WINNOW_RESUME" = 1 ]; then tail -n +$(($2 + 1)) log; exit; fi
head -n $1 log
touch "$WINNOW_CHECKPOINT_DIR/model"
exit 1
"""
RESUMES = "run: {checkpoint: local, retry: {failed: 1, backoff: 0s}}\n"
LOSSES = [0.9, 0.7, 0.5, 0.6, 0.65, 0.7, 0.75, 0.8]


def run(lab, name, command, more, trials=1):
    lab.write(name + ".yaml", f"sweep: 1\nname: {name}\ncommand: {command}\n"
              f"space: {{x: {{float: [0, 1]}}}}\nbudget: {{trials: {trials}}}\n{more}\n")
    return lab.winnow("run", lab.path(name + ".yaml"), "--http", "none", "--slots", "1")


def curve(lab, trial, metric):
    rows = csv.DictReader(io.StringIO(lab.winnow("metrics", trial, metric, "-o", "csv").out))
    return [(int(row["step"]), float(row["value"])) for row in rows]


def resume(lab, name, lines, cut, more):
    """`cut`: the lines printed before the failure, and those before the checkpoint."""
    lab.write("log", "".join(line + "\n" for line in lines))
    lab.write("resuming.sh", RESUMING)
    result = run(lab, name, "sh resuming.sh %d %d" % cut, RESUMES + more)
    lab.winnow("replay", name, "--check")
    return result


def assert_no_warning(result):
    notices = [line for line in result.err.split("winnow: sweep ", 1)[1].splitlines()
               if line.startswith("winnow: ") and "matches several series" not in line]
    assert "warning" not in result.err and not notices, result


def steps_continue_after_a_resume(lab):
    more = "objective: {metric: loss, read: best}\nstop: {pruner: auto}"
    for name, cut in ("first", (2, 2)), ("rewound", (6, 3)):
        lines = [f"epoch {i // 2 + 1} step {i % 2 * 100 + 100} loss={loss}"
                 for i, loss in enumerate(LOSSES)]
        result = resume(lab, name, lines, cut, more)
        equal(curve(lab, name + "/0", "loss"), list(zip(range(100, 900, 100), LOSSES)))
        assert_no_warning(result)
    lines = [f"epoch={(i + 1) / 2:g} loss={loss}" for i, loss in enumerate(LOSSES)]
    resume(lab, "halves", lines, (4, 3), more)
    equal(curve(lab, "halves/0", "loss"), list(zip(range(500, 4500, 500), LOSSES)))


def numbered_steps_continue_with_a_warning(lab):
    result = resume(lab, "counted", [f"val Loss: {loss}" for loss in LOSSES], (3, 3),
                    "objective: {metric: val_loss}\nstop: {pruner: asha}")
    equal(curve(lab, "counted/0", "val_loss"), list(enumerate(LOSSES)))
    assert "warning: 'val_loss' is reported without a whole step" in result.err, result


def the_best_value_survives_a_resume(lab):
    trainer = [str({"eval_loss": loss, "eval_runtime": 0.1, "epoch": (i + 1) / 4})
               for i, loss in enumerate(LOSSES)]
    halves = [f"epoch={(i + 1) / 2} eval_loss={loss}" for i, loss in enumerate(LOSSES)]
    for name, lines in ("trainer", trainer), ("halves", halves):
        resume(lab, name, lines, (4, 3),
               "objective: {metric: eval_loss, read: best}\nstop: {pruner: asha}")
        equal(lab.json("best", name)["value"], 0.5)


def the_series_survives_a_resume(lab):
    lines = ["epoch 1 train loss=0.09", "epoch 1 val loss=0.5", "epoch 2 train loss=0.08",
             "epoch 2 val loss=0.7", "epoch 3 train loss=0.07"]
    for read, value in ("last", 0.7), ("best", 0.5):
        resume(lab, "read-" + read, lines, (4, 4), f"objective: {{metric: loss, read: {read}}}")
        equal(lab.json("best", "read-" + read)["value"], value)
    result = resume(lab, "late", lines, (1, 1), "objective: {metric: loss, read: best}")
    assert "has training values from before the trial resumed" in result.err, result


def a_pruner_sees_no_training_values(lab):
    lab.write("log", "".join(f"epoch {epoch} train loss=0.0{epoch}\n"
                             + f"epoch {epoch} val loss=0.{9 - epoch}\n" * (epoch % 3 == 0)
                             for epoch in range(1, 7)))
    run(lab, "pruned", "cat log", "objective: {metric: loss}\nstop: {pruner: median}", trials=2)
    for trial in "pruned/0", "pruned/1":
        equal(curve(lab, trial, "loss"), [(3, 0.6), (6, 0.3)])


def an_interrupted_trial_reports_no_training_values(lab):
    lab.write("log", "".join(f"epoch {epoch} train loss=0.0{epoch}\n"
                             f"epoch {epoch} val loss=0.{9 - epoch}\n" for epoch in (1, 2)))
    lab.write("second.sh", '[ "$WINNOW_TRIAL" = 0 ] && exec cat log\n' + RESUMING)
    result = run(lab, "cut", "sh second.sh 1 1", RESUMES + "objective: {metric: loss, read: best}",
                 trials=2)
    equal(curve(lab, "cut/1", "loss"), [(1, 0.8), (2, 0.7)])
    assert_no_warning(result)


def every_result_has_its_series(lab):
    lab.write("log", "[train] epoch 1 loss=0.1 acc=0.99\n[val] epoch 1 loss=1.0 acc=0.1\n"
              "[train] epoch 2 loss=0.05 acc=0.99\n[val] epoch 2 loss=0.5 acc=0.4\n")
    run(lab, "both", "cat log", "objective: {metric: acc, goal: max, read: best}\n"
        "constraints: [{is: loss < 5, read: min}]")
    equal(lab.json("best", "both")["value"], 0.4)
    equal(curve(lab, "both/0", "loss"), [(1, 1.0), (2, 0.5)])


def repeated_values_add_no_curve(lab):
    lab.write("log", "".join(f"Epoch {epoch} loss: {loss}\nsaved model, loss: {loss}\n"
                             for epoch, loss in zip((10, 20, 30), LOSSES)))
    run(lab, "echo", "cat log", "objective: {metric: loss}")
    # The first repetition counts, because it may be a final result.
    equal(curve(lab, "echo/0", "loss"), [(10, 0.9), (10, 0.9), (20, 0.7), (30, 0.5)])


def fractional_epochs_keep_their_order(lab):
    more = "objective: {metric: loss}\nstop: {pruner: auto}"
    for name, epochs, steps in (
            ("batches", ["1.8", "1.9", "1.10", "1.11", "2.1"], [1800, 1900, 1901, 1902, 2100]),
            ("folds", ["0.5", "1.0", "0.5", "1.0"], [500, 1000, 1500, 2000])):
        lab.write("log", "".join(f"Epoch {e} loss={x}\n" for e, x in zip(epochs, LOSSES)))
        run(lab, name, "cat log", more)
        equal(curve(lab, name + "/0", "loss"), list(zip(steps, LOSSES)))
    lab.write("log", "at 0.5 score 0.9\nat 1 score 0.7\nat 1.5 score 0.5\n")
    pattern = "metrics: [{pattern: 'at (?<step>[0-9.]+) score (?<loss>[0-9.]+)'}]\n"
    for pruner, steps in ("auto", [500, 1000, 1500]), ("asha", [0, 1, 2]):
        run(lab, pruner, "cat log", pattern + more.replace("auto", pruner))
        equal(curve(lab, pruner + "/0", "loss"), list(zip(steps, LOSSES)))
    for change, warns in ("stop.explore=0.1", False), ("stop.max=2000", True):
        result = lab.winnow("edit", "folds", "--set", change)
        equal("changes the unit of steps" in result.err, warns, result)


main(steps_continue_after_a_resume, numbered_steps_continue_with_a_warning,
     the_best_value_survives_a_resume, the_series_survives_a_resume,
     a_pruner_sees_no_training_values, an_interrupted_trial_reports_no_training_values,
     every_result_has_its_series, repeated_values_add_no_curve,
     fractional_epochs_keep_their_order)
