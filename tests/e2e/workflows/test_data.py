# SPDX-License-Identifier: Apache-2.0
"""Inputs on the client: which version each command uses when the data changes, and what the
project's package holds."""

import hashlib
import json
import os

from lab import equal, main


def write_sweep(lab, inputs, script="echo value=$(cat {raw})", more=""):
    lab.write("p/sweep.yaml", f"""sweep: 1
name: data
inputs: {inputs}
command: [sh, -c, {json.dumps(script)}]
objective: {{metric: value, goal: max}}  # reads WINNOW_PARAMS
space: {{x: {{int: [1, 9]}}}}
search: {{sampler: grid}}
budget: {{trials: 1}}
run: {{resources: {{cpus: 0}}}}
{more}""")


def run(lab, *words, **options):
    return lab.winnow("run", "p/sweep.yaml", "--http", "none", *words, **options)


def values(lab, sweep="last"):
    return [trial["value"] for trial in lab.json("trials", sweep)]


def packaged_files(lab):
    return sorted(row["path"] for row in lab.json("project", "last") if "hash" in row)


def stored_inputs_keep_their_version(lab):
    old = hashlib.sha256(b"11\n").hexdigest()
    lab.write("p/raw.txt", "11\n")
    write_sweep(lab, "{raw: raw.txt}")
    run(lab)
    assert old in lab.json("show", "data")["text"]
    lab.write("p/raw.txt", "22\n")

    assert "input 'raw' has changed" in lab.winnow("edit", "data", "p/sweep.yaml", status=1).err
    lab.winnow("edit", "data", "--set", "budget.trials=2", "--resume")
    resumed = lab.winnow("resume", "data", "--http", "none")
    assert f"differs from the recorded version {old[:12]}" in resumed.err, resumed
    equal(values(lab, "data"), [11, 11])

    again = lab.winnow("reproduce", "data/0", "--http", "none")
    assert "differs from the recorded" in again.err and "raw.txt" not in again.out, again
    again = lab.winnow("reproduce", "data/0", "--current", "--http", "none", status=1)
    assert "input 'raw' has changed" in again.err, again
    equal(values(lab, lab.json("ls")[0]["id"]), [22])

    assert "so this is a new sweep" in run(lab).err
    equal(values(lab), [22])

    earlier = f"inputs.raw={{hash: {old[:8]}}}"
    run(lab, "--new", "--set", earlier)
    equal(values(lab), [11])
    write_sweep(lab, "{raw: raw.txt}", "grep -q 11 {raw} && echo value=1")
    lab.winnow("plan", "p/sweep.yaml", "--try", "--http", "none", "--set", earlier)
    unknown = run(lab, "--set", "inputs.raw={hash: abcdef12}", status=2)
    assert "no sweep in this home" in unknown.err, unknown


def changed_data_in_place_is_refused(lab):
    lab.env["HOME"] = lab.folder
    lab.write("big/n", "11\n")
    write_sweep(lab, "{raw: {path: ~/big, package: false}}", "echo value=$(cat {raw}/n)")
    run(lab)
    lab.winnow("edit", "data", "--set", "budget.trials=2", "--resume")
    lab.write("big/n", "22\n")
    for words in (["resume", "data"], ["confirm", "data"], ["reproduce", "data/0"]):
        refused = lab.winnow(*words, "--http", "none", status=None)
        assert refused.status != 0 and "input 'raw' has changed" in refused.err, refused
    lab.write("big/n", "11\n")
    lab.winnow("resume", "data", "--http", "none")
    equal(values(lab), [11, 11])

    lab.write("other/n", "33\n")
    run(lab, "--new", "--set", "inputs.raw=other")
    equal(values(lab), [33])
    assert "package: false" in lab.json("show", "last")["text"]
    assert "no input 'rwa'" in run(lab, "--set", "inputs.rwa=other", status=2).err


def packages_hold_code_and_no_inputs(lab):
    lab.write("elsewhere/set/n", "11\n")
    for name in ("train.sh", "notes.txt", "lib/a.sh", "lib/.rc", "conf/a.yaml", "conf/b.txt"):
        lab.write(f"p/{name}", "true\n")
    os.symlink(lab.path("elsewhere"), lab.path("p/data"))
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    inputs, script = "{raw: data/set, notes: notes.txt}", "echo value=$(cat {raw}/n)"
    submit = ("submit", "p/sweep.yaml", "--connect", endpoint, "--new", "--follow")

    write_sweep(lab, inputs, script)
    lab.winnow(*submit)
    equal(values(lab), [11])
    equal(packaged_files(lab),
          ["conf/a.yaml", "conf/b.txt", "lib/.rc", "lib/a.sh", "sweep.yaml", "train.sh"])

    write_sweep(lab, inputs, script, "code: [train.sh, lib, '**/*a.yaml']")
    lab.winnow(*submit)
    equal(packaged_files(lab), ["conf/a.yaml", "lib/.rc", "lib/a.sh", "train.sh"])

    write_sweep(lab, inputs, script, "code: [trian.sh]")
    assert "'trian.sh', which matches no file" in lab.winnow(*submit, status=2).err


def code_includes_the_environment(lab):
    lab.write("p/raw.txt", "1\n")
    lab.write("p/train.sh", "true\n")
    lab.write("p/unused.txt", "\n")
    lab.write("p/python_env.yaml", "dependencies: ['-r req[1].txt']\n")
    lab.write("p/req[1].txt", "./w.whl\n")
    lab.write("p/w.whl", "wheel")
    write_sweep(lab, "{raw: raw.txt}",
                more="code: [train.sh]\nproject: {env: {python_env: python_env.yaml}}")
    lab.coordinator()
    lab.winnow("submit", "p/sweep.yaml")
    equal(packaged_files(lab), ["python_env.yaml", "req[1].txt", "train.sh", "w.whl"])


main(stored_inputs_keep_their_version, changed_data_in_place_is_refused,
     packages_hold_code_and_no_inputs, code_includes_the_environment)
