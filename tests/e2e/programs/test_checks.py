#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""winnow checks that parameters arrive, and tests a pattern before it suggests it."""

import json
import pickle
import re

from lab import equal, main, wait_for

SPACE = """
  lr: {float: [1e-5, 1], scale: log, guess: 0.001}
  opt: {choice: [sgd, adam], guess: sgd}
"""
RUN = ("--http", "none", "--slots", "1")


def sweep(lab, command, space=SPACE, more="", metric="loss", trials=4, checked=False):
    unchecked = "" if checked else "  # reads WINNOW_PARAMS"
    return lab.write("s.yaml", f"""sweep: 1
name: s
command: {command}
objective: {{metric: {metric}}}
budget: {{trials: {trials}}}{unchecked}
space: {space}
{more}
""")


def tried(lab, file, status=0):
    result = lab.winnow("plan", file, "--try", "--http", "none", "-o", "json", status=status)
    return json.loads(result.out)


def verdicts(report):
    return {row["parameter"]: (row["status"], row.get("source")) for row in report["delivery"]}


def one_line(text):
    return " ".join(text.split())


def echoes_are_compared_away_from_the_defaults(lab):
    lab.write("t.sh", 'echo "Namespace(learning_rate=$2, min_lr=0.5, opt=\'sgd\')"; echo loss=1')
    file = sweep(lab, "sh t.sh --learning_rate {lr} --opt {opt}")
    report = tried(lab, file, status=1)
    assert report["params"]["lr"] != 0.001 and report["params"]["opt"] == "adam", report
    equal(verdicts(report), {"lr": ("confirmed", "output"), "opt": ("contradicted", "output")})
    text = lab.winnow("plan", file, "--try", "--http", "none", status=1).out
    assert "opt adam contradicted opt = sgd output" in one_line(text), text
    assert "parameter 'opt': the program reports another value" in text, text


def a_scaled_value_arrives(lab):
    lab.write("scales.sh", """awk "BEGIN { print \\"lr = \\" $1 * 8 }"; echo loss=1""")
    lab.write("ignores.sh", "echo 'lr = 0.01'; echo loss=1")
    for space in ("{lr: {float: [1e-5, 1], scale: log}}", "{lr: [0.003]}",
                  "{lr: {choice: [0.01, 0.1], guess: 0.01}}", "{lr: {int: [2, 9]}}"):
        report = tried(lab, sweep(lab, "sh scales.sh {lr}", space))
        equal(verdicts(report), {"lr": ("scaled", "output")}, space)
        if "int" not in space:
            report = tried(lab, sweep(lab, "sh ignores.sh {lr}", space), status=1)
            equal(verdicts(report), {"lr": ("contradicted", "output")}, space)


def the_command_line_is_no_evidence(lab):
    lab.write("t.sh", 'echo "$0 $@"; echo loss=1')
    result = lab.winnow("plan", sweep(lab, "sh t.sh lr={lr} --opt={opt}"), "--try",
                        "--http", "none")
    assert result.out.count("unverified") == 2 and "parameter '" not in result.out, result


def the_point_respects_the_space(lab):
    space = """
  a: {float: [0, 1], step: 0.1, guess: 0.3}
  b: {float: [0, 1], step: 0.1, guess: 0.7}
  kernel: {choice: [linear, rbf], guess: linear}
  gamma: {int: [1, 9], guess: 5, when: kernel == rbf}
"""
    file = sweep(lab, "sh -c 'echo loss={a}'", space, "sum: {of: [a, b], is: 1}\nrepeats: 3")
    point = tried(lab, file)["params"]
    assert abs(point["a"] + point["b"] - 1) < 1e-9 and point["a"] != 0.3, point
    assert point["kernel"] == "rbf" and point["gamma"] != 5, point


SAVES = """
mkdir -p out/.hydra "$WINNOW_TMP/version_0"
echo "lr: $1" >"$WINNOW_TMP/version_0/hparams.yaml"
printf 'hydra:\\n  overrides:\\n    lr: 7\\n  runtime:\\n    choices:\\n      opt: %s\\n' $2 \\
  >out/.hydra/hydra.yaml
cp base.yaml out/config.yaml
cp arguments out/training_args.bin
echo loss=1
"""


def only_files_of_the_trial_are_evidence(lab):
    """Also in a working copy, which is gone when the report is written."""
    lab.write("p/t.sh", SAVES)
    lab.write("p/base.yaml", "lr: 0.001\nopt: sgd\n")
    lab.write("p/old/hparams.yaml", "lr: 0.5\n")
    with open(lab.path("p/arguments"), "wb") as file:
        file.write(b"PK\3\4" + pickle.dumps({"dir": "out", "wd": 0.25, "n": 300}, protocol=2))
    space = SPACE + "  wd: {choice: [0.25]}\n  n: {choice: [200]}\n"
    file = sweep(lab, "sh t.sh {lr} {opt} base.yaml", space, "project: {path: p, copy: true}")
    equal(verdicts(tried(lab, file, status=1)),
          {"lr": ("confirmed", "version_0/hparams.yaml"),
           "opt": ("confirmed", "out/.hydra/hydra.yaml"),
           "wd": ("confirmed", "out/training_args.bin"),
           "n": ("contradicted", "out/training_args.bin")})


def the_merged_config_is_no_evidence(lab):
    lab.write("config.yaml", "opt: adam\n")
    lab.write("t.sh", 'cp "$1" "$WINNOW_ARTIFACTS/hparams.yaml"; echo loss=1')
    for path in ("'{config}'", "config.yaml"):
        file = sweep(lab, f"sh t.sh {path}", "{opt: [adam, sgd]}", "config: config.yaml")
        report = tried(lab, file)
        equal((report["params"], verdicts(report)), ({"opt": "sgd"}, {"opt": ("unverified", None)}))


def a_printed_config_file_is_no_evidence(lab):
    lab.write("c.yaml", "lr: 0.1\r\nopt: sgd\r\n")
    lab.write("t.sh", 'cat "$1"; echo loss=1')
    for path in ("'{config}'", "c.yaml"):
        report = tried(lab, sweep(lab, f"sh t.sh {path}", more="config: c.yaml"))
        equal(verdicts(report), {"lr": ("unverified", None), "opt": ("unverified", None)})


def one_echo_confirms_one_parameter(lab):
    lab.write("t.sh", 'echo "lr = $2"; echo "on = $4"; echo loss=1')
    space = "".join(f"\n  {name}.lr: {{float: [0, 1], guess: 0.5}}" for name in "ab")
    space += "".join(f"\n  {name}.on: {{choice: [true, false], guess: true}}" for name in "ab")
    report = tried(lab, sweep(lab, "sh t.sh {a.lr} {b.lr} {a.on} {b.on}", space))
    assert len({0.5, report["params"]["a.lr"], report["params"]["b.lr"]}) == 3, report
    equal([name for name, (status, _) in verdicts(report).items() if status == "confirmed"],
          ["b.lr"])


def saved_files_do_not_round(lab):
    lab.write("t.sh",
              'printf "a: 0.2\\nb: 0.25\\nc: 1000.0\\nd: 0.5\\n" >hparams.yaml; echo loss=1')
    file = sweep(lab, "sh t.sh {a}", "{a: [0.197], b: [0.248], c: ['1e3'], d: [0.5]}")
    equal([row["status"] for row in tried(lab, file, status=1)["delivery"]],
          ["contradicted", "contradicted", "unverified", "confirmed"])


def the_trial_has_the_steps_of_the_sweep(lab):
    lab.write("t.sh", 'echo "epoch=0.5 loss=2"; echo "epoch=1.5 loss=1"')
    report = tried(lab, sweep(lab, "sh t.sh {lr}", more="stop: {pruner: auto}"))
    equal([row["step"] for row in report["metrics"] if row["key"] == "loss"], [1500])


def trials_with_different_series_draw_a_warning(lab):
    lab.write("t.sh", 'echo "[test] epoch 1 loss=0.$1"\n'
                      'if [ "$1" -gt 1 ]; then echo "[val] epoch 1 loss=$1"; fi')
    for values, warns in ("[2, 3]", False), ("[1, 2]", True):
        file = sweep(lab, "sh t.sh {n}", f"{{n: {{choice: {values}}}}}", "search: {sampler: grid}")
        result = lab.winnow("run", file, "--new", *RUN)
        equal("mixed" in lab.json("show", "last")["warnings"], warns)
        for text in (result.out, lab.winnow("explain", "last").out):
            equal("ranked on different series" in one_line(text), warns, text)


def a_trial_without_validation_is_excluded(lab):
    lab.write("t.sh", 'echo "[train] epoch 1 loss=0.$1"\n'
                      'if [ "$1" -gt 2 ]; then echo "[val] epoch 1 loss=$1"; fi')
    for values, best in ("[1, 3]", 3), ("[3, 1]", 3), ("[2, 1]", 0.1):
        file = sweep(lab, "sh t.sh {n}", f"{{n: {{choice: {values}}}}}", "search: {sampler: grid}")
        lab.winnow("run", file, "--new", "--set", "budget.trials=1", *RUN)
        result = lab.winnow("run", file, *RUN)
        equal(lab.json("best", "last")["value"], best)
        equal("before its first validation" in one_line(result.err), best == 3, str(result))
        assert "mixed" not in lab.json("show", "last").get("warnings", {})
    lab.write("t.sh", lab.read("t.sh") + "\necho $1 >model.pt")
    file = sweep(lab, "sh t.sh {n}", "{n: {choice: [1, 3]}}", "search: {sampler: grid}")
    lab.winnow("run", file, "--new", *RUN)
    assert "model.pt" in lab.winnow("artifacts", "last/1").out


def an_unread_config_fails_the_trial_run(lab):
    """The check reads the merged file too, which must not count as a read by the program."""
    lab.write("c.yaml", "lr: 0.1\nopt: sgd\n")
    file = sweep(lab, "sh -c 'echo loss=1' '{config}'", more="config: c.yaml", trials=1)
    lab.winnow("run", file, *RUN)
    # Some file systems do not record reads.
    detected = "config" in lab.json("show", "s").get("warnings", {})
    equal("config" in tried(lab, file, status=int(detected)).get("warnings", {}), detected)


def the_choice_of_a_series_is_shown_once(lab):
    lab.write("t.sh", 'echo "train epoch 1 loss=1"; echo "valid epoch 1 loss=$1"')
    file = sweep(lab, "sh t.sh {lr}")
    result = lab.winnow("run", file, *RUN)
    note = lab.json("show", "s")["warnings"]["series"]
    equal(one_line(result.out + result.err).count(one_line(note)), 1, result)
    assert note in lab.winnow("explain", "s").out
    assert "series" in tried(lab, file)["warnings"]


# Autologging ignores the error that MLflow returns for a changed parameter.
LOGS_BATCH = """
import json, os, sys, urllib.error, urllib.request
params = [{"key": "opt", "value": "rmsprop"}, {"key": "lr", "value": sys.argv[1]}]
request = urllib.request.Request(
    os.environ["MLFLOW_TRACKING_URI"] + "/api/2.0/mlflow/runs/log-batch",
    json.dumps({"run_id": os.environ["MLFLOW_RUN_ID"], "params": params}).encode(),
    {"Authorization": "Bearer " + os.environ["MLFLOW_TRACKING_TOKEN"],
     "Content-Type": "application/json"})
try:
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request)
except urllib.error.HTTPError as error:
    print("loss=%d" % error.code)
"""


def a_refused_batch_is_evidence(lab):
    lab.write("t.py", LOGS_BATCH)
    report = tried(lab, sweep(lab, "python3 t.py {lr}"), status=1)
    equal(report["metrics"][0]["value"], 400)
    equal(verdicts(report), {"lr": ("confirmed", "logged parameters"),
                             "opt": ("contradicted", "logged parameters")})


def a_running_sweep_warns(lab):
    lab.write("t.sh", 'winnow log param lr 0.001; echo loss=0.4173219\n'
                      'while [ "$WINNOW_TRIAL" = 3 ] && [ ! -e go ]; do sleep 0.05; done')
    run = lab.start("run", sweep(lab, "sh t.sh {lr}"), *RUN)
    run.wait_err("3 trials with different parameters gave the identical loss, 0.417322")
    run.wait_err(r"trial 1 was given lr = \S+, but its program logged lr = 0.001")
    lab.write("go", "")
    equal(run.wait(), 0)
    equal((run.err() + run.out()).count("gave the identical"), 1)
    for text in (lab.winnow("explain", "s").out, lab.winnow("show", "s").out):
        assert "4 trials with different" in one_line(text), text
        assert "logged lr = 0.001" in one_line(text), text
    assert "winnow.logged.lr" not in lab.json("show", "s/0")["tags"]


def a_submitted_sweep_warns_until_it_is_corrected(lab):
    lab.write("p/t.sh", 'winnow log param learning_rate "$3"; echo "loss=$3"')
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "1")
    command = "sh t.sh --learning_rate {lr} %s"
    project = "project: {path: p}"
    lab.winnow("submit", sweep(lab, command % "0.4173219", more=project))
    wait_for("the sweep", lambda: lab.state() == "finished")
    kinds = [note["kind"] for note in lab.json("explain", "s")["findings"]["notes"]]
    equal(kinds[:2], ["logged", "identical"])
    lab.winnow("edit", "s", sweep(lab, command % "{lr}", more=project, trials=6))
    wait_for("the edit", lambda: lab.counts()["finished"] == 6)
    assert "warnings" not in lab.json("show", "s")


def rounding_and_other_parents_draw_no_warning(lab):
    lab.write("t.sh", 'winnow log param lr "$(printf %.3e "$1")"\n'
                      'winnow log param head.lr 5; winnow log param min_lr 0; echo "loss=$1"')
    lab.winnow("run", sweep(lab, "sh t.sh {lr}"), *RUN)
    assert "warnings" not in lab.json("show", "s")


def a_parameter_that_nothing_passes_on_is_an_error(lab):
    lab.write("t.py", "print('loss=1')")
    lab.write("t.sh", 'python3 t.py "$@"')
    lab.write("plain.sh", "#!/bin/sh\nif [ -e x ]; then\n  exit 1\nfi\necho loss=1\n")
    lab.write("c.yaml", "lr: 1\nopt: sgd\n")
    for command, more, fails in [("python3 t.py '{{lr}}' {opt} {seed}", "", True),
                                 ("sh t.sh {opt}", "", True),
                                 ("echo loss=1", "", True),
                                 ("bash -c 'sleep 1 && echo loss=$((1 + 1)) {opt} >&2'", "", True),
                                 ("sh plain.sh", "", True),
                                 ("bash -c 'echo loss=$WINNOW_PARAM_LR'", "", False),
                                 ("bash -c 'x=$(date) && echo loss={opt}'", "", False),
                                 ("python3 t.py {lr} {opt}", "", False),
                                 ("python3 -m installed {opt}", "", False),
                                 ("python3 t.py", "# reads WINNOW_PARAMS", False),
                                 ("python3 t.py", "config: c.yaml", False)]:
        result = lab.winnow("plan", sweep(lab, command, more=more, checked=True),
                            status=2 if fails else 0)
        equal("'lr' is not passed" in result.err, fails, f"{command} {more}")
        assert "uses no parameter" not in result.err, result
    for command in "date", "bash -c 'cd . && date'", "python3 -m installed":
        result = lab.winnow("plan", sweep(lab, command, checked=True))
        assert "uses no parameter" in result.err, result
    file = sweep(lab, "python3 t.py {opt}", trials=2, checked=True)
    assert "'lr' is not passed" in lab.winnow("run", file, *RUN, status=2).err
    lab.write("pkg/settings.py", "import os\nos.environ['WINNOW_PARAM_LR']")
    lab.winnow("run", file, *RUN)

    # The stored sweep continues, but no new one starts.
    lab.write("pkg/settings.py", "")
    lab.winnow("run", file, "--trials", "3", "--continue", *RUN)
    equal(lab.counts()["finished"], 3)
    lab.winnow("run", file, "--new", *RUN, status=2)


def a_checkpoint_that_all_trials_would_load(lab):
    def warnings(*words, status=0):
        return lab.winnow(*words, status=status).err.count("loads 'out/last.pt' if it exists")

    head = ("import argparse, os\np = argparse.ArgumentParser()\np.add_argument('--lr')\n"
            "p.add_argument('--out', default='out')\n"
            "p.add_argument('--resume', default='out/last.pt')\n"
            "a = p.parse_args()\nload = print\nlast = os.path.join(a.out, 'last.pt')\n")
    only_lr = "{lr: {float: [1e-5, 1], scale: log}}"
    guarded = "if os.path.exists(last): load(last)\n"
    by_option = "if a.resume and os.path.isfile(a.resume): load(a.resume)\n"
    lab.write("p/out/last.pt", "")
    lab.write("p/saves.py", "if os.path.exists('out/last.pt'): load('out/last.pt')\n")
    for code, words, more, count in [(guarded, "", "", 1),
                                     (guarded, "--out out", "", 1),
                                     (guarded, "--out out/{trial}", "", 0),
                                     (guarded, "", "# trials start from out/last.pt", 0),
                                     (by_option, "", "", 1),
                                     (by_option, "--resume=out/last.pt", "", 0),
                                     ("load(last)\n", "", "", 0),
                                     ("import saves\n", "", "", 1),
                                     ("syntax error", "", "", 0)]:
        lab.write("p/t.py", head + code)
        file = sweep(lab, f"python3 t.py --lr {{lr}} {words}", only_lr,
                     more="project: {path: p}\n" + more)
        equal(warnings("plan", file), count, f"{code} {words} {more}")

    lab.write("p/t.py", head + guarded + "assert os.path.exists('fixed')\nprint('loss=1')\n")
    file = sweep(lab, "python3 t.py --lr {lr}", only_lr,
                 more="project: {path: p, copy: true}", trials=1)
    equal(warnings("run", file, *RUN, status=1), 1, "run")
    lab.write("p/fixed", "")
    equal(warnings("retry", "s"), 1, "retry")
    equal(warnings("resume", "s", *RUN), 1, "resume")
    equal(warnings("run", file, *RUN), 0, "no trial is left")


def a_pasted_pattern_reads_the_values_shown(lab):
    lab.write("log", "".join(f"[{n} of 9] round {n}: it's score ('#`a`) -> {value} "
                             f"| best score is 9\n" for n, value in [(1, 0.5), (4, "2.5e-5")]))
    sources = "metrics: [{pattern: 'it''s (?<other>[0-9]{1,2})', scale: 2}]"
    file = sweep(lab, "sh -c 'cat log' {lr}", more=sources, metric="score", trials=1)
    said = lab.winnow("run", file, *RUN, status=1).err
    assert "which reads 0.5 (step 1), 2.5e-05 (step 4)" in said.replace("e-5", "e-05"), said
    advice = re.search("`(metrics: [^`]*)`", said).group(1)
    assert advice.startswith(sources[:-1]) and advice in lab.winnow("explain", "s").out, advice
    equal("metrics: " + tried(lab, file, status=1)["objective"]["suggestion"]["metrics"], advice)
    file = sweep(lab, "sh -c 'cat log' {lr}", more=advice, metric="score", trials=1)
    lab.winnow("run", file, "--new", *RUN)
    equal([(point["step"], point["value"]) for point in lab.json("metrics", "s/0", "score")],
          [(1, 0.5), (4, 2.5e-5)])


main(echoes_are_compared_away_from_the_defaults, the_command_line_is_no_evidence,
     the_point_respects_the_space, only_files_of_the_trial_are_evidence,
     a_refused_batch_is_evidence, a_running_sweep_warns,
     a_submitted_sweep_warns_until_it_is_corrected, rounding_and_other_parents_draw_no_warning,
     a_pasted_pattern_reads_the_values_shown, a_parameter_that_nothing_passes_on_is_an_error,
     the_merged_config_is_no_evidence, an_unread_config_fails_the_trial_run,
     the_choice_of_a_series_is_shown_once, a_printed_config_file_is_no_evidence,
     one_echo_confirms_one_parameter, saved_files_do_not_round, a_scaled_value_arrives,
     the_trial_has_the_steps_of_the_sweep, trials_with_different_series_draw_a_warning,
     a_checkpoint_that_all_trials_would_load, a_trial_without_validation_is_excluded)
