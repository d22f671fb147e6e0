# SPDX-License-Identifier: Apache-2.0
"""The parts of the Hydra sweeper that need no Hydra. `scripts/peers.sh hydra-plugin` tests the
rest."""
import json
import os
import sys

from lab import WINNOW, Lab, equal, main, repo

sys.path.insert(0, repo("python"))
os.environ["WINNOW_PROGRAM"] = WINNOW
from hydra_plugins.winnow_sweeper import (_application, _resume, _sweep_file,  # noqa: E402
                                          _used_files, _values)
from hydra_plugins.winnow_sweeper._settings import Settings, SettingsError  # noqa: E402

SPACE = {"x": {"float": [0.0, 1.0]}}
COMMAND = ["sh", "-c", "cat $WINNOW_PARAMS >>params; echo >>params; "
           "winnow log metric hydra.return_value $WINNOW_TRIAL"]


def fails(text, function, *args):
    try:
        function(*args)
    except ValueError as error:
        assert text in str(error), error
    else:
        raise AssertionError(f"expected an error with {text!r}")


def build(lab, space=SPACE, **given):
    settings = Settings(**{"sampler": "auto", **given})
    file = _sweep_file.sweep_file(settings, space, _sweep_file.search_section(settings), lab.folder)
    return {**file, "name": "app", "command": COMMAND}


def run(lab, file, *options):
    path = lab.write("winnow.yaml", _sweep_file.file_text(file))
    return lab.winnow("run", path, "--http", "none", "--slots", "1", "-q", *options, status=None)


def received(lab, parameter):
    """The overrides that a grid of this parameter gives."""
    lab.write("params", "")
    result = run(lab, build(lab, {"x": parameter}, sampler="grid"))
    equal((result.status, result.err), (0, ""))
    return [_values.job_overrides([["+x", "x"]], json.loads(line))[0]
            for line in lab.lines("params") if line]


def test_choices_keep_their_types(lab):
    values = [(1, "1"), (1.0, "1.0"), (True, "True"), (None, "null"), (1e20, "1e+20"),
              (1e-05, "1e-05"), (float("inf"), "inf"), ("1", "'1'"), ("null", "'null'"),
              ("é😀 {a}", "'é😀 {a}'"), ([1, 2], "[1,2]"), (2 ** 70, str(2 ** 70))]
    equal(sorted(received(lab, _values.choices(values + values))),
          sorted(f"+x={text}" for _, text in values))
    equal(_values.choices([("adam", "'adam'"), ("adam", "adam")]), {"choice": ["adam"]})


def test_ranges_equal_those_of_convert(lab):
    for bounds, expected in (((0, 0.9, 0.3), "0.0 0.3 0.6"), ((8, 2, -3), "5 8"),
                             ((16.0, 48, 16), "16.0 32.0"), ((1, 2, 5), "1")):
        equal(sorted(received(lab, _values.steps(*bounds, False))),
              [f"+x={text}" for text in expected.split()])
    equal(_values.steps(16, 64, 16, True), {"int": [16, 64], "step": 16})
    equal(_values.steps(0, 1, 0.3, True), {"float": [0.0, 0.9], "step": 0.3})
    equal(_values.interval(1, 8, True, True), {"int": [1, 8], "scale": "log"})
    fails("no values", _values.steps, 1, 1, 1, False)
    fails("positive", _values.interval, 0.0, 1.0, True, False)


def test_return_values(_):
    equal(_values.objective_values(0.1 + 0.2, 1), {"hydra.return_value": 0.1 + 0.2})
    equal(list(_values.objective_values((1, 2.5), 2).values()), [1.0, 2.5])
    for returned, count in ((None, 1), (float("nan"), 1), ([1, 2], 1), (1, 2), ("12", 2),
                            ({1: 2, 3: 4}, 2), ([1, None], 2), ([1, 2, 3], 2)):
        fails("must return", _values.objective_values, returned, count)


def test_settings(lab):
    file = build(lab, direction=["minimize", "MAXIMIZE"], n_jobs=3, pruner="median", metric="loss",
                 sampler={"name": "auto", "_target_": "optuna.samplers.TPESampler", "seed": 4,
                          "n_startup_trials": 2},
                 sweep={"run": {"time_limit": "1h"}, "space": {"x": {"guess": 0.5}}})
    plan = lab.json("plan", lab.write("winnow.yaml", _sweep_file.file_text(file)))
    equal((plan["sampler"], plan["trials"], plan["parallel"], plan["guess"]["params"]),
          ("tpe", 20, 3, {"x": 0.5}))
    equal([objective["goal"] for objective in file["objectives"]], ["min", "max"])
    equal(file["search"], {"sampler": "tpe", "seed": 4, "startup_trials": 2})
    for given, text in (({"pruner": "asha"}, "hydra.sweeper.metric"), ({"direction": "up"}, "'up'"),
                        ({"sampler": {"_target_": "my.Sampler2"}}, "'Sampler2'"),
                        ({"n_trials": 0}, "n_trials"), ({"custom_search_space": "a.b"}, "custom"),
                        ({"sweep": {"command": "x"}}, "sweep.command"),
                        ({"sweep": {"space": {"y": [1]}}}, "'y', which is not searched")):
        fails(text, lambda: build(lab, **given))
    equal(_sweep_file.run_options(Settings(n_jobs=3, home="h")), ["--home=h", "--slots=3"])
    equal(_sweep_file.run_options(Settings(n_jobs=3, pool="slurm")), [])
    equal(build(lab)["run"]["parallel"], 1)
    assert "parallel" not in build(lab, n_jobs=-1)["run"]


def test_trial_command(_):
    overrides = ["hydra.sweeper.n_trials=3", "x=1,2", "+hydra.sweeper.sweep.repeats=2"]
    equal(_application.trial_words(["python", "-O", "a.py", *overrides, "-cn", "b", "-m"],
                                   overrides, ["~c"]),
          ["python", "-O", "a.py", "x=1,2", "~c", "-cn", "b", "-m"])


def test_only_the_same_search_continues(lab):
    def earlier(file, config=1, **given):
        hashes = _resume.fingerprint(file, [], config, _application.source_files(
            {"model": {"_target_": "nets.small.Net"}}, lab.folder))
        state = _resume.earlier_state(lab.home, "app", Settings(**given), file, hashes)
        return hashes, state

    lab.write("nets/small.py", "a = 1")
    file = build(lab, n_trials=1)
    hashes, state = earlier(file)
    equal(state, None)
    equal(run(lab, {**file, "tags": {_resume.STATE_TAG: json.dumps({"hashes": hashes})}}).status, 0)
    equal(earlier(file, config=2, study_name="app")[1], None, "a finished sweep")
    for pool in ({"kind": "slurm", "args": ["--account=lab"]}, None):
        equal(earlier(build(lab, n_trials=2, pool=pool))[1], {"hashes": hashes})
        shown = lab.json("show", "app")
        equal((shown["state"], "--account=lab" in shown["text"]), ("running", pool is not None))
    lab.write("nets/small.py", "a = 2")
    try:
        earlier(build(lab, seed=1), study_name="app")
        raise AssertionError("a changed search continued the study")
    except SettingsError as error:
        assert "differs in its search and code" in str(error), error
    equal((earlier(file)[1], lab.state("app")), (None, "paused"))


def test_files_that_trials_used(lab):
    paths = [lab.write(f"{'lib' * 60}{i}.py", "a = 1") for i in range(45)]
    tags = _used_files.as_tags("end", paths, lab.folder)
    equal([len(text) <= 8000 for text in tags.values()], [True, True])
    os.remove(paths[0])
    equal(_used_files.changed([tags], lab.folder), [])
    name = os.path.basename(paths[9])
    lab.write(name, "a = 2")
    equal(_used_files.changed([tags], lab.folder), [name])
    edited = _used_files.as_tags("end", paths[1:], lab.folder)
    lab.write(name, "a = 1")
    equal(_used_files.changed([tags, edited], lab.folder), [name], "an edit that was undone")


def test_imports_are_relative_to_the_application(lab):
    files = ["a.db", "sqlite:///a.db?timeout=1", "/b.csv", "mysql://host/db"]
    file = build(lab, sweep={"import": [{"file": name} for name in files]})
    equal([source["file"] for source in file["import"]], [lab.path("a.db")] * 2 + files[2:])


def test_partial_grid(lab: Lab) -> None:
    grid = {"data": {"choice": ["a", "b", "c"]}, "seed": _values.steps(0, 10, 1, False)}
    assert "only 20 of the 30 " in _sweep_file.partial_grid_note(build(lab, grid))
    for file in (build(lab, grid, n_trials=30), build(lab, grid, sampler="grid"),
                 build(lab, {**grid, **SPACE})):
        equal(_sweep_file.partial_grid_note(file), None)


main(test_choices_keep_their_types, test_ranges_equal_those_of_convert, test_return_values,
     test_settings, test_trial_command, test_only_the_same_search_continues,
     test_files_that_trials_used, test_imports_are_relative_to_the_application, test_partial_grid)
