# SPDX-License-Identifier: Apache-2.0
"""`stop.advisory` and `winnow log state pruned` with real programs, and replay."""

from lab import equal, main

SWEEP = """sweep: 1
name: s
command: sh train.sh {kind}
objective: {metric: acc, goal: max}
space: {kind: [%s]}
search: {sampler: grid}
run: {parallel: 1}
%s
"""
CURVES = """trap 'echo "$1" >> signalled' TERM
case $1 in
    first) curve="5 5 5" ;;
    late) curve="1 9 9" ;;
    obeys) curve="4 6 6" ;;
esac
step=0
for value in $curve; do
    step=$((step + 1))
    winnow log metric acc $value --step $step
    if winnow should-stop; then
        echo "$1 $step" >> advised
        if [ $1 = obeys ]; then winnow log state pruned; exit 0; fi
    fi
done
"""


def outcomes(lab):
    trials = sorted(lab.json("trials", "s"), key=lambda trial: trial["number"])
    return [(trial["state"], trial.get("value")) for trial in trials]


def ignored_advice_counts_for_later_trials(lab):
    """`obeys` is above the median until `late`, which ignored advice, has raised it."""
    lab.write("train.sh", CURVES)
    stop = "stop: {pruner: median, startup_trials: 1, advisory: true}"
    lab.winnow("run", lab.write("s.yaml", SWEEP % ("first, late, obeys", stop)))
    equal(lab.lines("advised"), ["late 1", "obeys 2"])
    equal(lab.lines("signalled"), [])
    equal(outcomes(lab), [("finished", 5), ("finished", 9), ("pruned", 6)])
    assert "advice to stop withdrawn" in lab.winnow("explain", "s/1").out
    lab.winnow("replay", "s", "--check")


def a_program_prunes_itself_without_a_pruner(lab):
    lab.write("train.sh", '[ $1 = silent ] || winnow log metric acc ${#1}\n'
                          '[ $1 = ok ] || winnow log state pruned\n')
    lab.winnow("run", lab.write("s.yaml", SWEEP % ("silent, with, ok", "")))
    equal(outcomes(lab), [("pruned", None), ("pruned", 4), ("finished", 2)])
    equal(lab.json("best", "s")["value"], 2)
    lab.winnow("replay", "s", "--check")


def a_repeat_that_prunes_itself_is_reported(lab):
    lab.write("train.sh", 'echo >> runs; winnow log metric acc 1\n'
                          '[ $(wc -l < runs) != 2 ] || winnow log state pruned\n')
    lab.winnow("run", lab.write("s.yaml", SWEEP % ("a", "repeats: 3")))
    equal(outcomes(lab), [("finished", 1)])
    assert "1 of 3 runs failed or pruned themselves" in lab.winnow("explain", "s/0").out
    lab.winnow("replay", "s", "--check")


main(ignored_advice_counts_for_later_trials, a_program_prunes_itself_without_a_pruner,
     a_repeat_that_prunes_itself_is_reported)
