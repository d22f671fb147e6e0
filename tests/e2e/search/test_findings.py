# SPDX-License-Identifier: Apache-2.0
"""What qualifies the best trial: bounds, noise, failed runs, and the gain over the guess."""

import contextlib
import json
import sqlite3

from lab import equal, main
from study import ask_tell, write_sweep


def run(lab, name, program, space, more="search: {sampler: grid}", goal="min"):
    """Runs a sweep of an awk program, in which r is the number of the run."""
    program = f'BEGIN {{{{ r = ENVIRON["WINNOW_REPEAT"]; {program} }}}}'
    file = lab.write(f"{name}.yaml", f"""sweep: 1
name: {name}
project: {{package: false}}
command: [awk, {json.dumps(program)}]
objective: {{metric: y, goal: {goal}}}
space: {space}
{more}
""")
    return lab.winnow("run", file, "--slots", "1", "--http", "none")


def says(text, *parts):
    for part in parts:
        assert part in text, f"no {part!r} in:\n{text}"


def bounds(lab):
    result = run(lab, "edge", 'print "y=" 2 - {lr}', "{lr: {float: [0.01, 1], scale: log, "
                 "guess: 0.01}}", "budget: {trials: 20}\nsearch: {sampler: random}", "max")
    note = "the best lr is on its lower bound, 0.01: a wider range"
    says(result.out, note, "the guess (trial 0) is the best trial")
    says(result.err, "winnow init --from edge")
    says(lab.winnow("best", "edge").err, note)
    says(lab.winnow("explain", "edge").out, "50 more trials: a gain is unlikely; 2 % chance")
    found = lab.json("explain", "edge")
    equal((found["forecast"]["chance"], found["forecast"]["reach"]), (0.02, 1.99))
    assert "noise" not in found["findings"], found

    result = run(lab, "one", 'print "y=" {x}', "{x: {float: [0, 1], guess: 0.5}}",
                 "budget: {trials: 1}")
    assert "nothing better" not in result.out + result.err, result

    result = run(lab, "limit", 'print "y=" {dropout} + 0 * {width}',
                 "{dropout: [0.2, 0.1, 0.0], width: [8, 16, 32]}")
    assert "wider" not in result.out + result.err and "bound" not in result.out, result
    bound, = lab.json("explain", "limit")["findings"]["bounds"]
    equal((bound["parameter"], bound["natural"]), ("dropout", True))


def bounds_with_pruning(lab):
    """Only three trials finish, all on the bound. `tiny` is on a bound too, and hardly matters."""
    points = [{"x": 1, "tiny": i / 10} for i in range(3)]
    points += [{"x": i * 7 % 30 / 30, "tiny": i * 11 % 30 / 30} for i in range(30)]
    file = write_sweep(lab, "cut", "{x: {float: [0, 1]}, tiny: {float: [0, 1]}}",
                       f"enqueue: {json.dumps(points)}", len(points))
    requests = []
    for number, point in enumerate(points):
        losses = [2 - point["x"] + point["tiny"] / 20 + 1 / step for step in range(1, 10)]
        requests += [{"ask": True}]
        requests += [{"report": number, "step": step, "value": loss}
                     for step, loss in enumerate(losses if number < 3 else losses[:3])]
        requests += [{"tell": number, "value": losses[-1]} if number < 3
                     else {"tell": number, "state": "pruned"}]
    ask_tell(lab, file, requests)
    said = lab.winnow("best", "cut").err
    says(said, "judging by pruned trials, the best x is on its upper bound, 1: a wider")
    assert "tiny" not in said, said


def small_share_beside_divergence(lab):
    """`gain` decides among the trials that do not diverge, and `idle` does nothing."""
    result = run(lab, "cliff", 'print "y=" ({x} == 4 ? 50 : ({x} - 2)^2 / 9) + {gain} / 7',
                 "{x: {int: [1, 4]}, gain: {int: [2, 5]}, idle: [a, b]}")
    equal({row["parameter"]: row.get("negligible") for row in lab.json("importance", "cliff")},
          {"x": None, "gain": None, "idle": True})
    says(result.out, "the best gain is on its lower bound, 2: a wider range")


def means_of_a_grid(lab):
    run(lab, "minor", 'print "y=" {a} * {b}^3', "{a: [1, 2, 3], b: [1, 2, 9]}")
    equal([(row["mean"], row["observed"]) for row in lab.json("importance", "minor", "a")],
          [(246, True), (492, True), (738, True)])
    says(lab.winnow("importance", "minor", "a").out, "mean result")
    lab.winnow("exclude", "minor/4")
    says(lab.winnow("importance", "minor", "a").out, "estimated mean")
    says(lab.winnow("explain", "minor").out, "may or may not be real: the noise is unknown")


def noise_and_guess(lab):
    program = 'print "y=" ({x} - 2)^2 / 100 + r / 10'
    result = run(lab, "noisy", program, "{x: {int: [1, 3], guess: 1}}",
                 "search: {sampler: grid}\nrepeats: 3")
    says(result.out, "gave 0.21; trial 1 is better by 0.01 (4.8 %), which is within the noise",
         "is within the noise (±0.1 per run)")
    says(lab.winnow("explain", "noisy").out, "the noise is measured by repeats")
    result = run(lab, "exact", 'print "y=" 0.1 + ({x} - 2)^2', "{x: {int: [1, 3], guess: 1}}",
                 "search: {sampler: grid}\nrepeats: 3")
    says(result.out, "trial 1 is better by 1 (91 %)\n")
    assert "noise" not in result.out, result
    says(lab.winnow("explain", "exact").out, "1, is real: it exceeds the noise")
    said = lab.winnow("confirm", "exact", "-k", "2", "--repeats", "2", "--http", "none").err
    says(said, "gave the same value")
    assert "significantly better" not in said, said
    result = run(lab, "broken", 'if ({x} == 1) exit 1; print "y=" {x}',
                 "{x: {int: [1, 2], guess: 1}, z: [a, b]}")
    says(result.out, "the guess (trial 0, with the sampler's choice of z) failed")


def failed_runs(lab):
    program = ('if ({x} == 1 && r == 2) exit 3; '
               'print "y=" ({x} == 1 && r > 3 ? "nan" : {x} + r / 100)')
    grid = "search: {sampler: grid}\nrepeats: 3"
    result = run(lab, "all", program.replace("{x} == 1 && ", ""), "{x: [1, 2, 3]}", grid)
    says(result.out, "1 of 3 runs of the best trial, 0, failed")
    says(lab.winnow("init", "--from", "all", "-o", "-").err, "1 of 3 runs of the best trial, 0")
    equal(lab.json("best", "all")["cause"], "1 of 3 runs failed")
    result = run(lab, "flaky", program, "{x: [1, 2, 3]}", grid)
    says(result.out, "best trial 1:", "runs left out: 1 failed")
    equal([(row["cause"], row["count"], row["repeats"]) for row in lab.json("failures", "flaky")],
          [("exit status 3", 1, ["0.2"])])
    result = lab.winnow("confirm", "flaky", "-k", "3", "--repeats", "3", "--http", "none",
                        "-o", "json")
    equal([(row["trial"], row["failed"], row["verdict"]) for row in json.loads(result.out)],
          [(1, 0, "best"), (2, 0, "worse"), (0, 3, "mostly fails")])
    says(result.err, "trial 0: 3 of 4 repeats failed or diverged")


def confirm(lab, name, count, repeats=3):
    """The verdicts by trial in their order, and the warnings."""
    result = lab.winnow("confirm", name, "-k", str(count), "--repeats", str(repeats),
                        "--http", "none", "-o", "json")
    return [(row["trial"], row["verdict"]) for row in json.loads(result.out)], result.err


def confirm_constraints(lab):
    program = 'print "y=" {x} + r / 100; print "lat=" ({x} == 1 && r > 1 ? 30 : 10)'
    run(lab, "slow", program, "{x: [1, 2, 3]}", "search: {sampler: grid}\nconstraints: [lat < 20]")
    verdicts, said = confirm(lab, "slow", 3)
    equal(verdicts, [(1, "best"), (2, "worse"), (0, "misses a constraint")])
    says(said, "trial 0: 3 of 3 repeats violate a constraint")


def infinite_run(lab):
    program = 'print "y=" ({x} == 1 && r == 2 || {x} == 0 ? "inf" : {x} + r / 100)'
    run(lab, "inf", program, "{x: [1, 0, 2, 3]}",
        "search: {sampler: grid}\nrepeats: 2\nbudget: {target: 9}", "max")
    equal([(trial["state"], round(trial.get("value") or 0, 9))
           for trial in lab.json("trials", "inf")],
          [("finished", 1.01), ("failed", 0), ("finished", 2.015), ("finished", 3.015)])
    says(lab.winnow("failures", "inf").out, "'y' diverged to infinity")
    equal(confirm(lab, "inf", 2)[0], [(3, "best"), (2, "worse")])


def stored_infinite_value(lab):
    """Earlier search rules let such a trial finish."""
    for name, more in ("plain", ""), ("judged", "\nconstraints: [c < 2]"):
        run(lab, name, 'print "y={x} c=1"', "{x: [1, 2, 3]}", "search: {sampler: grid}" + more)
        with contextlib.closing(sqlite3.connect(f"{lab.home}/store.db")) as db, db:
            db.execute("UPDATE runs SET value = -9e999 WHERE kind = 2 AND number = 0")
        equal([trial["number"] for trial in lab.json("best", name, "-k", "3")], [1, 2])
        equal(lab.json("show", name)["best"], 2)
        says(lab.winnow("best", name).err, "trial 0 diverged to infinity and is not ranked")
        says(lab.winnow("init", "--from", name, "-o", "-").out, "the guesses are trial 1")


def imported_results(lab):
    lab.write("old.csv", "x,y\n1,-inf\n3,0.1\n3,9\n2,0.5\n")
    result = run(lab, "next", 'print "y={x}"', "{x: [1, 2, 3]}",
                 "budget: {trials: 1}\nimport: {file: old.csv, related: true}")
    says(result.err, "its value diverged to infinity")
    equal(lab.json("best", "next")["params"], {"x": 2})
    result = run(lab, "rest", 'print "y={x}"', "{x: [1, 2, 3]}",
                 "budget: {trials: 1}\nimport: {file: old.csv}")
    says(result.err, "3 rows have only 2 different points")
    says(result.out, "an imported result, 0.1, is better than trial 0")


def stopped_trials_and_unknown_noise(lab):
    """Trial 1 has the best value before it is stopped."""
    file = write_sweep(lab, "peak", "{x: {int: [1, 3], guess: 1}}", "search: {sampler: grid}", 3,
                       "objective: {metric: loss, read: best}")
    ask_tell(lab, file, [{"ask": True}, {"tell": 0, "value": 1}, {"ask": True},
                         {"report": 1, "step": 1, "value": 0.5}, {"tell": 1, "state": "pruned"},
                         {"ask": True}, {"tell": 2, "value": 2}])
    assert "noise" not in lab.json("explain", "peak")["findings"]
    says(lab.winnow("best", "peak").err, "trial 1 is better by 0.5 (50 %)\n")
    says(confirm(lab, "peak", 3)[1], "trial 1 is number 1 in `winnow best`, but was stopped",
         "only 2 trials finished")


def rough_objective_with_repeats(lab):
    """A model takes the scatter for noise, but the repeats show that there is little."""
    program = 'print "y=" ({x} - 20)^2 / 800 + ({x} * {x} * 37 % 41) / 41 + r / 1e4'
    run(lab, "rough", program, "{x: {int: [1, 40]}}", "search: {sampler: grid}\nrepeats: 3")
    best = [trial["number"] for trial in lab.json("best", "rough", "-k", "2")]
    equal(lab.json("best", "rough", "--expected")["number"], best[0])
    verdicts, said = confirm(lab, "rough", 2, 2)
    equal([number for number, _ in verdicts], best)
    says(said, "most of these runs come from the sweep's 'repeats'")


def collapsed_run(lab):
    program = 'print "y=" ({x} == 3 && r == 2 ? 0.1 : 1 - {x} / 50 + r / 1000)'
    result = run(lab, "drop", program, "{x: [1, 2, 3]}", "search: {sampler: grid}\nrepeats: 3",
                 "max")
    says(result.out, "the runs of trial 2 range from 0.1 to 0.943")
    found = lab.json("explain", "drop")["findings"]
    equal((round(found["noise"]["deviation"], 6), found["lead"]["within_noise"]), (0.001, False))
    verdicts, said = confirm(lab, "drop", 3)
    equal(verdicts, [(0, "best"), (1, "worse"), (2, "not told apart")])
    says(said, "trial 2: its runs range from 0.1 to 0.944")


def near_zero_and_edited(lab):
    run(lab, "zero", 'print "y=" (r > 1 ? {x} / 50 + r / 1000 : {x} / 1e5)',
        "{x: {int: [1, 2]}}", "enqueue: [{x: 1}]\nbudget: {trials: 2}")
    verdicts, said = confirm(lab, "zero", 2)
    equal(verdicts, [(0, "best"), (1, "worse")])
    assert "edit" not in said, said
    lab.winnow("edit", "zero", "--set", "command=echo y={x}")
    says(confirm(lab, "zero", 2, 4)[1], "trial 0 first ran before an edit of the command")
    says(lab.winnow("best", "zero").err, "some trials, including the best, ran before an edit")
    says(lab.winnow("init", "--from", "zero", "-o", "-").out, "related: true")
    runs = lab.json("show", "zero/0")["runs_list"]
    equal([run["value"] for run in runs], [1e-5, 0.022, 0.023, 0.024, 0.025])


def best_after_confirm(lab):
    """First runs are lucky, most of all that of x = 3; x = 2 is the best up to x = 8."""
    loss = ("({x} > 8 ? 1 : 300 + ({x} == 1 ? 90 : {x})"
            " + (r > 1 ? 10 * (r % 3 - 1) : {x} == 3 ? -30 : -20))")
    for goal, sign, more in [("min", 1, ""), ("max", -1, "constraints: [y < 0]")]:
        def sweep():
            return run(lab, goal, f'print "y=" ({sign} * {loss})', "{x: {int: [1, 9], guess: 1}}",
                       f"search: {{sampler: grid}}\nbudget: {{trials: 6}}\n{more}", goal)
        sweep()
        equal(lab.json("best", goal)["number"], 2)
        said = lab.winnow("confirm", goal, "-k", "2", "--repeats", "3", "--guess", "--http", "none")
        says(said.err, "trial 1 leads", "tuning beat the guess (trial 0) by 88")
        equal([row["number"] for row in lab.json("best", goal, "-k", "9")], [1, 2, 3, 4, 5, 0])
        equal(lab.json("show", goal)["best"], sign * 297)
        equal(lab.json("explain", goal)["findings"]["trial"], 1)
        lab.winnow("edit", goal, "--resume", "--set", "budget.trials=7")
        says(lab.winnow("resume", goal, "--http", "none").err, f"best {sign * 297}")
        lab.winnow("edit", goal, "--resume", "--set", "budget.trials=9")
        lab.winnow("resume", goal, "--http", "none")
        equal(lab.json("best", goal)["number"], 8)


def model_after_confirm(lab):
    """x = 2 is lucky in its first run, and x = 1 is better."""
    lab.write("p/t.sh", f"echo $1 >model.txt; mkdir {lab.path('ran')}$1 && [ $1 = 2 ]"
                        " && echo y=0 || echo y=$1")
    lab.winnow("run", "--http", "none", lab.write(
        "p/s.yaml", "sweep: 1\nname: m\ncommand: sh t.sh {x}\nobjective: {metric: y}\n"
        "space: {x: [1, 2, 3]}\nsearch: {sampler: grid}\nmodel: model.txt\nkeep_files: true\n"))
    equal(confirm(lab, "m", 2, 2)[0][0], (0, "best"))
    assert lab.json("best", "m")["run_id"] in lab.winnow("models", "show", "m/2", "-o", "json").out


def other_reads(lab):
    def curves(name, value, goal="min"):
        program = f'for (i = 1; i <= 40; i++) print "step=" i, "y=" ({value})'
        return run(lab, name, program, "{x: {int: [1, 2]}}", goal=goal).out

    def best(*words):
        found = lab.json("best", *words)
        return found["number"], round(found["value"], 9)

    overfits = "{x} == 1 ? 50 : 10 + (i - 30)^2"
    said = curves("over", overfits)
    says(said, "`objective.read: best`, trial 1 (10) would beat trial 0 (50)", "best --read best")
    equal(said.count("objective.read"), 1)
    equal([best("over", "--read", read) for read in ("last", "best", "mean11")],
          [(0, 50), (1, 10), (1, 45)])
    assert "objective.read" not in curves("mean", overfits, "min, read: mean11")
    equal([best("mean"), best("mean", "--read", "last")], [(1, 45), (0, 50)])
    says(curves("lucky", "{x} == 2 ? 80 : i == 40 ? 90 : 20 + i % 3", "max"), "--read mean10")
    assert "objective.read" not in curves("slow", "{x} == 1 ? 41 - i : 2 + 1 / i")


def parameters_that_may_not_arrive(lab):
    """Only identical results are evidence."""
    def summary(name: str, weight: float) -> str:
        result = run(lab, name, f'print "y=" {{a}} / 7 + {weight} * {{b}}',
                     "{a: [1, 2, 3], b: [1, 2, 3]}")
        return result.out + result.err

    says(summary("ignored", 0), "differ only in 'b' gave the identical y")
    said = summary("linear", 0.11)
    assert "no effect" not in said and "may not receive" not in said, said


main(parameters_that_may_not_arrive, bounds, noise_and_guess, failed_runs, confirm_constraints,
     infinite_run, stored_infinite_value, imported_results, stopped_trials_and_unknown_noise,
     rough_objective_with_repeats, collapsed_run, near_zero_and_edited, best_after_confirm,
     model_after_confirm, bounds_with_pruning, small_share_beside_divergence,
     means_of_a_grid, other_reads)
