# SPDX-License-Identifier: Apache-2.0
"""The reported steps decide whether a trial's attempts make one curve."""

import csv
import os

from lab import equal, main

# Its first attempt fails after epoch 3.
TRAIN = """dir=${WINNOW_CHECKPOINT_DIR:-$1}
for epoch in $(seq $(($(cat $dir/done 2>/dev/null) + 1)) 5); do
    %s
    echo $epoch >$dir/done
    [ $epoch.$WINNOW_ATTEMPT != 3.1 ] || exit 1
done
"""
PRINT = 'echo "Epoch: [$epoch]"; echo "val_loss: $epoch.$WINNOW_ATTEMPT"'
APPEND = '[ $epoch != 1 ] || echo epoch,val_loss >{0}; echo $epoch,$epoch.$WINNOW_ATTEMPT >>{0}'
JOINED, AGAIN = [1.1, 2.1, 3.1, 4.2, 5.2], [1.2, 2.2, 3.2, 4.2, 5.2]
LOCAL = ["--slots", "1", "--http", "none"]
SAVES = "run: {checkpoint: local}\n"


def run(lab, more="", report=PRINT, status=1):
    lab.write("p/t.sh", TRAIN % report)
    lab.write("p/s.yaml",
              f"sweep: 1\nname: s\ncommand: sh t.sh {lab.folder} {{x}}\nspace: {{x: [a]}}\n"
              f"objective: {{metric: val_loss, read: best}}\nsearch: {{sampler: grid}}\n{more}")
    return lab.winnow("run", "p/s.yaml", *LOCAL, status=status)


def retry(lab, *options):
    lab.winnow("retry", "s", *options)
    lab.winnow("resume", "s", *LOCAL)


def curve(lab, *options):
    table = lab.winnow("metrics", "s/0", "val_loss", "-o", "csv", *options).out
    return [float(row["value"]) for row in csv.DictReader(table.splitlines())]


def check(lab, expected):
    equal((curve(lab), lab.json("show", "s/0")["value"]), (expected, expected[0]))
    lab.check_replay()


def own_directory_after_a_silent_attempt(lab):
    run(lab, "run: {retry: {failed: 2, backoff: 0s}}\n",
        "[ $WINNOW_ATTEMPT != 2 ] || exit 1; " + PRINT, 0)
    check(lab, [1.1, 2.1, 3.1, 4.3, 5.3])


def own_directory_ahead_of_the_reports(lab):
    result = run(lab, "run: {retry: {failed: 1, backoff: 0s}}\n",
                 f"[ $epoch = 3 ] || {{ {PRINT}; }}", 0)
    check(lab, [1.1, 2.1, 4.2, 5.2])
    assert "its curve lacks step 3" in " ".join(result.err.split()), result


def starting_over(lab):
    run(lab, "run: {retry: {failed: 1, backoff: 0s}}\n", PRINT + "; dir=$WINNOW_TMP", 0)
    check(lab, AGAIN)
    assert "attempt 2 trained again from the start" in lab.winnow("explain", "s/0").out


def edited_code(lab, options=(), expected=JOINED):
    run(lab, SAVES)
    lab.write("p/t.sh", TRAIN % PRINT + "true\n")
    retry(lab, *options)
    check(lab, expected)
    best = lab.winnow("best", "s")
    equal("trial 0 resumed with edited code" in " ".join((best.out + best.err).split()),
          not options)
    equal("winnow.code.resumed_from" in lab.json("show", "s/0")["tags"], not options)


def clean_retry(lab):
    edited_code(lab, ["--clean"], AGAIN)


def appended_file(lab, report=APPEND.format("m.csv")):
    run(lab, SAVES + "metrics: [{csv: m.csv}]\n", report)
    retry(lab)
    check(lab, JOINED)
    equal(curve(lab, "--attempt", "all"), JOINED)


def rewritten_file(lab):
    appended_file(lab, APPEND.format("all") + "; : >m.csv; sleep 0.3; cat all >m.csv")


def removal_takes_the_homes_checkpoints(lab):
    run(lab, report="echo val_loss=1; exit", status=0)
    directory = os.path.join(lab.home, "checkpoints", lab.json("show", "s")["id"])
    os.makedirs(directory + "/0.files")
    lab.winnow("rm", "s")
    assert not os.path.exists(directory)


# Every start trains for six epochs. The trial with the lowest rate fails once, after its fourth.
ALL_AGAIN = """done=$(cat $WINNOW_CHECKPOINT_DIR/done 2>/dev/null || echo 0)
for epoch in $(seq $((done + 1)) $((done + 6))); do
    echo "epoch=$epoch score=$(($1 * epoch)) seen=$epoch"
    echo $epoch >$WINNOW_CHECKPOINT_DIR/done
    [ $1.$epoch.$WINNOW_ATTEMPT != 8.4.1 ] || exit 1
    %s
done
"""


def run_all_again(lab, rates, keys="", code=":"):
    lab.write("p/t.sh", ALL_AGAIN % code)
    lab.write("p/s.yaml",
              f"sweep: 1\nname: s\ncommand: sh t.sh {{rate}}\nspace: {{rate: {rates}}}\n"
              "objective: {metric: score, goal: max}\nsearch: {sampler: grid}\n"
              f"run: {{checkpoint: auto, retry: {{failed: 1, backoff: 0s}}{keys}}}\n")
    result = lab.winnow("run", "p/s.yaml", *LOCAL)
    assert "trained beyond its last step, 6," in result.out, result
    assert "would beat" not in result.out, result
    equal(lab.json("best", "s")["params"], {"rate": 10})
    lab.check_replay()
    return [(trial["state"], trial["value"], "excluded" in trial)
            for trial in lab.json("trials", "s") if trial["params"]["rate"] == 8]


def extra_epochs_do_not_count(lab):
    equal(run_all_again(lab, "{choice: [10, 9, 8]}"), [("finished", 48, False)])
    metrics = lab.json("show", "s/2")["metrics"]
    equal((metrics["score"], metrics["seen"]), (48, 6))


def stated_epochs_stop_the_trial(lab):
    equal(run_all_again(lab, "{choice: [8, 10]}", ", epochs: 6", "[ $epoch != 7 ] || sleep 600"),
          [("finished", 48, False)])
    assert " 1 counted as failed" in lab.winnow("explain", "s/0").out


def extra_epochs_are_noticed_later(lab):
    """The first trial has nothing to be compared with when it finishes."""
    waits = "[ $1 = 8 ] || until [ -e %s ]; do sleep 0.05; done" % lab.path("ended")
    found = run_all_again(lab, "{choice: [8, 9, 10]}",
                          code=f"[ $epoch != 10 ] || touch {lab.path('ended')}; {waits}")
    equal(found, [("finished", 80, True), ("finished", 48, False)])


main(extra_epochs_do_not_count, stated_epochs_stop_the_trial, extra_epochs_are_noticed_later,
     own_directory_after_a_silent_attempt, own_directory_ahead_of_the_reports, starting_over,
     edited_code, clean_retry, appended_file, rewritten_file, removal_takes_the_homes_checkpoints)
