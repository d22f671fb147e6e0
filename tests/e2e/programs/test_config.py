# SPDX-License-Identifier: Apache-2.0
"""`config`, the placeholders and `wandb`: the files and paths that a trial gets."""

import glob
import json
import os

from lab import equal, main, wait_for

# Prints the value of `lr`, and copies the file to $OUT.
TRAIN = """cp "$1" "$OUT/$WINNOW_TRIAL-$WINNOW_REPEAT"
echo loss=$(sed -n 's/.*lr"*: \\([-+.e0-9]*\\).*/\\1/p' "$1")
"""
BASE = "# rates\nmodel:\n  lr: 0.5  # step size\n  act: relu\n"
LRS = [1e-05, 0.25, 1.0]


def project(lab, command="sh train.sh {config}", config="base.yaml", more="",
            space="model.lr: [1e-5, 0.25, 1.0]"):
    os.makedirs(lab.path("out"), exist_ok=True)
    lab.env["OUT"] = lab.path("out")
    lab.write("p q/train.sh", TRAIN)
    if not os.path.exists(lab.path("p q/base.yaml")):
        lab.write("p q/base.yaml", BASE)
    return lab.write("p q/sweep.yaml", f"""sweep: 1
name: c
command: {command}
{f"config: {config}" if config else ""}
objective: {{metric: loss}}
space: {{{space}}}
search: {{sampler: grid}}
{more}""")


def run(lab, sweep, *args, status=0):
    return lab.winnow("run", sweep, "--http", "none", "--slots", "2", *args, status=status)


def check_values(lab, *args):
    trials = lab.json("trials", "last", *args)
    equal(sorted(t["value"] for t in trials), LRS)
    for trial in trials:
        equal(trial["value"], trial["params"]["model.lr"])


def test_passed_file_and_artifact(lab):
    lab.write("p q/conf/a/base.yaml", "\ufeff" + BASE.replace("\n", "\r\n"))
    lab.write("p q/conf/common.yaml", "included\n")
    script = "grep -q included \"$(dirname {config})/../common.yaml\" && sh train.sh {config}"
    sweep = project(lab, f"[sh, -c, {json.dumps(script)}]", "./conf/a/base.yaml")
    assert "{config}" in lab.winnow("plan", sweep).out
    assert "never read" not in run(lab, sweep).err
    check_values(lab)
    with open(lab.path("out/0-1"), "rb") as file:
        merged = file.read()
    equal(merged, ("\ufeff" + BASE).replace("0.5", "1.0e-05").replace("\n", "\r\n").encode())
    lab.winnow("artifacts", "last/0", "--to", lab.path("kept"))
    (kept,) = glob.glob(lab.path("kept/**/config/base.yaml"), recursive=True)
    with open(kept, "rb") as file:
        equal(file.read(), merged)


def test_fixed_path_never_writes_the_original(lab):
    original = lab.write("elsewhere/real.json", '{"model": {"lr": 0.5}}')
    os.link(original, lab.path("elsewhere/hard.json"))
    lab.write("p q/.winnowignore", "data/\n")
    lab.write("p q/data/big", "")
    os.symlink(lab.path("elsewhere"), lab.path("p q/absolute"))
    os.symlink("../elsewhere", lab.path("p q/relative"))
    os.symlink(original, lab.path("p q/link.json"))
    before = os.stat(original).st_ctime_ns
    for path in "link.json", "absolute/hard.json", "relative/real.json":
        command = f"sh -c 'test -L data && test -f data/big && sh train.sh {path}'"
        home = lab.path("p q/home")  # inside the project that is copied
        run(lab, project(lab, command, path), "--home", home, "--slots", "1")
        check_values(lab, "--home", home)
    equal(os.stat(original).st_ctime_ns, before)
    equal(lab.read("p q/link.json"), '{"model": {"lr": 0.5}}')


def test_refusals(lab):
    fixed = "sh train.sh base.yaml"
    for arguments, says in [
        (dict(space="modle.lr: [a, b]"), "base.yaml has no 'modle.lr', did you mean 'model.lr'?"),
        (dict(space="lr: [a, b]"), "did you mean 'model.lr'?"),
        (dict(space="model: [a, b]"), "'model' is a map"),
        (dict(config="none.yaml"), "no config file 'none.yaml'"),
        (dict(config=""), "'{config}' needs a base file"),
        (dict(config="{path: base.yaml, new: [model.rl]}"), "did you mean 'model.lr'?"),
        (dict(config="{path: base.yaml, set: {model.lr: 1}}"), "both searched and given"),
        (dict(config="{path: base.yaml, set: {model.act: {seed}}}"), "put it in quotes"),
        (dict(command=fixed, more="project: {copy: false}"), "would overwrite 'base.yaml'"),
        (dict(command=fixed, config="../p q/base.yaml"), "inside the project"),
        (dict(command=f"sh train.sh '{os.path.realpath(lab.folder)}/p q/base.yaml'"),
         "absolute path"),
    ]:
        lab.fails("run", project(lab, **arguments), says=says)
    assert not os.path.exists(lab.home)
    warned = lab.winnow("plan", project(lab, space="model.lr: [low, high]")).err
    assert "'model.lr' is a number, but the sweep sets a string" in warned, warned


def test_set_new_conditions_and_repeats(lab):
    lab.write("p q/base.json", '{"lr": 1, "seed": 0, "dir": "", "wd": 9, "name": ""}')
    config = """
  path: base.json
  new: [extra.kind]
  set: {seed: "{seed}", dir: "${root}/{trial}.{repeat}", lr: "{rate}", name: "{artifacts}"}"""
    space = "rate: [1.0], extra.kind: ['no', x], wd: {choice: [0.5], when: extra.kind == x}"
    printed = lab.winnow("plan", project(lab, config=config, space=space, more="repeats: 2")).out
    run(lab, lab.write("p q/printed.yaml", printed))
    files = {name: json.loads(lab.read("out/" + name)) for name in os.listdir(lab.path("out"))}
    equal(len({file["seed"] for file in files.values()}), 4)
    for name, file in files.items():
        equal(file["dir"], "${root}/" + name.replace("-", "."))
        equal(file["wd"], {"no": 9, "x": 0.5}[file["extra"]["kind"]])
        equal((type(file["lr"]), type(file["seed"])), (float, int))
        assert file["name"].endswith("/artifacts"), file


def test_placeholders(lab):
    script = ("test -d {checkpoint_dir} && test {artifacts} = \"$WINNOW_ARTIFACTS\" && "
              "test {run_id}.{attempt} = $WINNOW_RUN_ID.1 && test {seed} = s && "
              "echo loss={trial} > {artifacts}/{trial}_m && "
              "test {checkpoint_dir} = \"$(./directory.sh)\"")
    expected = '#!/bin/sh\necho "${WINNOW_CHECKPOINT_DIR:-$WINNOW_TMP/checkpoint}"'
    os.chmod(lab.write("p q/directory.sh", expected), 0o755)
    home = lab.path("a home")
    for checkpoint in "none", "local":
        more = "metrics: [{file: '{artifacts}/{trial}_m'}]\nrun:\n  checkpoint: " + checkpoint
        sweep = project(lab, f"[sh, -c, {json.dumps(script)}]", "", more, "seed: [s], x: [a, b]")
        run(lab, sweep, "--home", home)
        trials = lab.json("trials", "last", "--home", home)
        equal([(t["state"], t.get("value")) for t in trials], [("finished", 0), ("finished", 1)])


def test_try_confirm_and_retry(lab):
    lab.write("p q/flaky.sh",
              'test $WINNOW_ATTEMPT = 2 && sh train.sh "$1"; s=$?; : > "$1"; exit $s')
    sweep = project(lab, "sh flaky.sh base.yaml", more="run: {retry: {failed: 1, backoff: 0s}}")
    run(lab, sweep)
    check_values(lab)
    lab.winnow("confirm", "last", "--http", "none")
    equal(lab.read("out/0-2"), lab.read("out/0-1"))
    lab.winnow("plan", project(lab), "--try")
    equal(lab.read("p q/base.yaml"), BASE)


def test_unread_file(lab):
    result = run(lab, project(lab, "echo loss={model.lr}"))
    probe = lab.write("probe", "x")
    os.utime(probe, (1, 2))
    lab.read("probe")
    if os.stat(probe).st_atime > 1:  # not mounted with noatime
        equal(result.err.count("never read its copy of 'base.yaml'"), 1, result.err)


def test_changed_base_file(lab):
    sweep = project(lab, more="budget: {trials: 1}")
    run(lab, sweep)
    lab.fails("edit", "c", "--set", "config={path: base.yaml, set: {model.akt: x}}",
              says="did you mean 'model.act'?")
    lab.winnow("edit", "c", "--set", "budget.trials=2")
    lab.write("p q/base.yaml", BASE.replace("relu", "gelu"))
    lab.fails("run", sweep, "--http", "none", says="config (the content of its file)")
    lab.winnow("resume", "c", "--http", "none")
    equal(lab.read("out/1-1"), BASE.replace("0.5", "0.25"))
    rows = lab.json("confirm", "c", "--repeats", "2", "--http", "none")
    equal([(r["trial"], r["runs"], r["failed"]) for r in rows], [(0, 2, 0), (1, 2, 0)])
    equal(lab.read("out/1-3"), lab.read("out/1-1"))
    os.remove(lab.path("out/0-1"))
    lab.winnow("reproduce", "c/0", "--http", "none")
    equal(lab.read("out/0-1"), BASE.replace("0.5", "1.0e-05"))
    edited = lab.json("edit", "c", project(lab, more="budget: {trials: 2}"), "--resume")
    assert "config (the content of its file)" in edited["changed"], edited


def test_changed_base_file_without_a_package(lab):
    run(lab, project(lab, more="budget: {trials: 1}\nproject: {package: false}"))
    lab.winnow("edit", "c", "--set", "budget.trials=2")
    lab.write("p q/base.yaml", BASE.replace("relu", "gelu"))
    for command in "resume", "confirm":
        lab.fails(command, "c", "--http", "none", status=1, says="no package has the original")
    equal([t["state"] for t in lab.json("trials", "c") if t["state"] != "queued"], ["finished"])
    lab.write("p q/base.yaml", BASE)
    lab.write("p q/train.sh", "echo loss=7\n")
    lab.fails("confirm", "c", "--http", "none", status=1, says="('train.sh')")
    lab.winnow("pause", "c")
    paused = lab.winnow("confirm", "c", "--current", "--http", "none", status=1)
    assert "some repeats have not run: the sweep is paused" in paused.err, paused
    assert "not run" in paused.out and "best" not in paused.out, paused


def test_changed_code(lab):
    lab.write("p q/best.json", "")
    sweep = project(lab, "sh -c 'echo {trial} > best.json; sh train.sh {config}'",
                    more="budget: {trials: 2}")
    assert "has changed" not in run(lab, sweep).err
    confirm = ["confirm", "c", "--http", "none", "--repeats"]
    project(lab, "sh -c 'echo {trial} > best.json; sh train.sh {config}'",
            more="budget: {trials: 3}")
    assert "has changed" not in lab.winnow(*confirm, "2").err
    value = lab.json("show", "c/0")["value"]
    lab.write("p q/train.sh", "echo loss=70\n")
    assert "('train.sh'), so the repeats run the sweep's stored" in lab.winnow(*confirm, "3").err
    equal([lab.json("show", "c/0")[key] for key in ("runs", "value")], [4, value])
    lab.write("p q/.winnowignore", "data/\n")
    lab.fails(*confirm, "4", status=1, says="has changed since the best trials ran ('train.sh')")
    assert "the project has changed" in lab.winnow(*confirm, "4", "--current").err
    equal(run(lab, sweep).err.count("the project has changed since the sweep started"), 1)


def test_reproduction_keeps_the_trial_number(lab):
    run(lab, project(lab, "sh -c 'sh train.sh {config}; echo number={trial}'"))
    first = lab.read("out/0-1")
    again = lab.json("reproduce", "c/2", "--http", "none")["again"]
    equal(lab.json("reproduce", again, "--http", "none")["same"], True)
    equal(lab.read("out/0-1"), first)


def test_links_and_shared_files(lab):
    lab.write("data/x", "")
    lab.write("p q/conf/real.yaml", BASE)
    os.symlink("../data", lab.path("p q/data"))
    os.symlink("real.yaml", lab.path("p q/conf/link.yaml"))
    run(lab, project(lab, "sh -c 'test -f data/x && sh train.sh conf/real.yaml'",
                     "conf/link.yaml"))
    check_values(lab)
    equal(lab.read("p q/conf/real.yaml"), BASE)

    lab.write("p q/conf/best", "mine")
    lab.write("p q/beside.sh", 'best=$(dirname "$1")/best; cp "$1" "$best"; sh train.sh "$best"')
    beside = run(lab, project(lab, "sh beside.sh {config}", "conf/real.yaml"))
    assert "overwritten" not in beside.err, beside
    check_values(lab)
    equal(lab.read("p q/conf/best"), "mine")

    lab.write("p q/.winnowignore", "outputs/\n")
    os.utime(lab.write("p q/outputs/best", ""), (1, 1))
    command = ("sh -c 'sleep 0.$((WINNOW_TRIAL * 3)); "  # a scan sees each trial's file
               "echo $$ > outputs/best; sleep 0.02; sh train.sh base.yaml'")
    shared = run(lab, project(lab, command))
    equal((shared.out + shared.err).count("outputs/best' was overwritten"), 1, shared)


def test_yaml_1_1_values_and_integer_keys(lab):
    lab.write("p q/base.yaml", BASE + "a: no\nn: 1_000\nmode: auto\nw: {0: 1.0}\n")
    sweep = project(lab, config="{path: base.yaml, new: [w.1]}", more="budget: {trials: 1}",
                    space="a: [yes, no], n: [5, 10_000], mode: [auto, no], w.1: [2]")
    said = run(lab, sweep).err
    assert "'a' is a boolean, but the sweep sets the string \"yes\"" in said, said
    assert "'n' is a number, but the sweep sets the string \"10_000\"" in said, said
    assert "'mode'" not in said, said
    assert "w: {0: 1.0, 1: 2}" in lab.read("out/0-1")


def test_doubtful_names_and_types(lab):
    lab.write("p q/base.yaml", BASE + 'name: x\nv: "3.10"\nclip: null\ntag: !ENV ${X}\n')
    for command, names, warns in [("runs/{lr}", "x", True), ("x", "lr{lr}", True),
                                  ("--lr={lr}", "lr{lr}", False), ("x", "{lr}", False)]:
        sweep = project(lab, "sh train.sh {config} " + command, space="lr: [a, b]",
                        config='{path: base.yaml, set: {name: "%s"}}' % names)
        equal("did you mean 'model.lr'?" in lab.winnow("plan", sweep).err, warns, command)
    said = lab.winnow("plan", project(lab, space="v: [3.10], clip: [None, 1], tag: [2]")).err
    for text in "'v' is a string", 'sets the string "None"', "'tag' keeps its tag !ENV":
        assert text in said, said


def test_remote_agent_and_entry_point(lab):
    sweep = project(lab)
    lab.write("p q/MLproject", "entry_points: {main: {command: sh only.sh base.yaml}}\n")
    lab.write("p q/only.sh", 'test $# = 1 && sh train.sh "$1"\n')
    lab.write(sweep, lab.read(sweep).replace("command: sh train.sh {config}", "project: {}"))
    _, endpoint = lab.coordinator()
    lab.winnow("submit", sweep)
    lab.write("p q/base.yaml", "other: 1\n")
    lab.agent(endpoint, "a", "--slots", "1")
    wait_for("the end", lambda: lab.state() in ("finished", "paused"))
    check_values(lab)


def test_wandb_files(lab):
    lab.write("p q/w.sh", """cp "$WANDB_SWEEP_PARAM_PATH" "$OUT/yaml"; cp "$1" "$OUT/json"
shift; printf '%s\\n' "$@" > "$OUT/args"; echo loss=1""")
    space = "lr: [1e-5], opt: ['no'], bias: [true]"
    command = "sh w.sh {args_json_file} {bias} {bias:json} {opt:repr} {opt:json}"
    run(lab, project(lab, command, "", "wandb: true", space))
    equal(lab.read("out/yaml"), 'wandb_version: 1\n\nlr:\n  value: 1.0e-05\nopt:\n  value: "no"\n'
                                "bias:\n  value: true\n")
    equal(lab.lines("out/args"), ["True", "true", "'no'", '"no"'])
    template = 'wandb: {config: {learning rate: "{lr}", o: {n: "{opt}", c: [1.0, null, "{a} b"]}}}'
    run(lab, project(lab, command, "", template, space))
    equal(json.loads(lab.read("out/json")),
          {"learning rate": 1e-05, "o": {"n": "no", "c": [1.0, None, "{a} b"]}})
    assert '"learning rate":\n  value: 1.0e-05\n' in lab.read("out/yaml")


main(test_passed_file_and_artifact, test_fixed_path_never_writes_the_original, test_refusals,
     test_set_new_conditions_and_repeats, test_placeholders, test_try_confirm_and_retry,
     test_unread_file, test_changed_base_file, test_remote_agent_and_entry_point,
     test_wandb_files, test_changed_base_file_without_a_package, test_changed_code,
     test_reproduction_keeps_the_trial_number, test_links_and_shared_files,
     test_yaml_1_1_values_and_integer_keys, test_doubtful_names_and_types)
