# SPDX-License-Identifier: Apache-2.0
"""Projects in MLflow's layout run as they are, and no value ever becomes code."""

from lab import equal, main, repo

import json
import os

# Each would run something, end a quote or become several words if a shell read it.
HOSTILE = ["", "a b", "$(touch pwned)", "`touch pwned`", "'; touch pwned; '",
           "\"; touch pwned; \"", "\\", "$HOME", "* ?", "& touch pwned &", "x\ntouch pwned\n",
           "a[$(touch pwned)]", "#", "-n", "--lr=x'y\"z", "{a,b}", "ü ❄"]

# Writes what it got, so that the test can look.
SHOW = """import json, os, sys
with open("seen-" + os.environ["WINNOW_TRIAL"], "w") as f:
    json.dump(sys.argv[1:], f)
print("value=1")
"""


def sweep(space, project="{path: project}", more="search: {sampler: grid}"):
    return f"""sweep: 1
name: p
project: {project}
objective: {{metric: value, goal: max}}
space: {json.dumps(space)}
{more}
"""


def seen(lab, count):
    return [json.loads(lab.read(f"project/seen-{i}")) for i in range(count)]


def no_value_is_code(lab):
    """In every place of a command, through the shell that it needs, and without one."""
    lab.write("project/show.py", SHOW)
    commands = {
        "python3 show.py {v} 'in {v} single' \"in {v} double\" --v={v}":
            lambda v: [v, f"in {v} single", f"in {v} double", f"--v={v}"],
        "export V={v} && python3 show.py \"$V\" 'in {v} single' \"in {v} double\" | cat":
            lambda v: [v, f"in {v} single", f"in {v} double"],
        "true\nif [ -n \"$HOME\" ]; then\n  python3 show.py {v}\nfi\n":
            lambda v: [v],
        "cd . && python3 show.py":  # not declared: at the very end
            lambda v: ["--v", v],
    }
    for number, (command, expected) in enumerate(commands.items()):
        declared = {} if number == 3 else {"v": "string"}
        lab.write("project/MLproject", json.dumps(
            {"name": "p", "entry_points": {"main": {"parameters": declared,
                                                    "command": command}}}))
        lab.winnow("run", lab.write("sweep.yaml", sweep({"v": HOSTILE})), "--new")
        equal(seen(lab, len(HOSTILE)), [expected(v) for v in HOSTILE], command)
        assert not os.path.exists(lab.path("project", "pwned")), command


def a_shell_in_the_sweep_file(lab):
    lab.write("project/show.py", SHOW)
    text = sweep({"v": HOSTILE}) + "command: [bash, -c, 'python3 show.py {v} \"x {v}\" | cat']\n"
    lab.winnow("run", lab.write("sweep.yaml", text))
    equal(seen(lab, len(HOSTILE)), [[v, f"x {v}"] for v in HOSTILE])
    assert not os.path.exists(lab.path("project", "pwned"))


def scripts(lab):
    """Without an MLproject file the scripts are the entry points."""
    lab.write("project/show.py", SHOW)
    lab.write("project/sub/go.sh", 'python3 show.py sh "$@"')
    for entry, head in ("show.py", []), ("sub/go.sh", ["sh"]):
        lab.winnow("run", lab.write("sweep.yaml", sweep(
            {"x": {"int": [1, 2]}}, f"{{path: project, entry: {entry}}}")), "--new")
        equal(seen(lab, 2), [head + ["--x", "1"], head + ["--x", "2"]])
    path = lab.write("sweep.yaml", sweep({"x": {"int": [1, 2]}},
                                         "{path: project, entry: shwo.py}"))
    lab.fails("run", path, status=2, says=["no file 'shwo.py'", "sweep.yaml"])


def typed_parameters(lab):
    lab.write("project/show.py", SHOW)
    lab.write("project/data/a b.csv", "1")
    lab.write("project/MLproject", """
name: p
entry_points:
  main:
    parameters:
      data: path
      more: {type: path, default: show.py}
      where: {type: uri, default: "s3://bucket/x y"}
    command: "python show.py {data} {more} {where}"
""")
    path = lab.write("sweep.yaml", sweep({"data": ["data/a b.csv"]}))
    lab.winnow("run", path)
    project = os.path.realpath(lab.path("project"))
    equal(seen(lab, 1), [[f"{project}/data/a b.csv", f"{project}/show.py", "s3://bucket/x y"]])
    lab.fails("plan", lab.write("bad.yaml", sweep({"data": ["data/c.csv"]})),
              status=2, says="no file 'data/c.csv'")
    # An absolute path is the agent's: it says so, and nothing was executed.
    lab.winnow("run", "--new", lab.write("away.yaml", sweep({"data": ["/no/such"]})), status=None)
    trial = lab.json("trials", "--state", "failed")[0]
    assert "no file '/no/such'" in trial["cause"], trial


def beside_the_sweep_file(lab):
    lab.write("MLproject", "entry_points: {main: {parameters: {x: float}, command: 'echo value={x}'}}")
    text = sweep({"x": {"choice": [1, 2]}}).replace("project: {path: project}\n", "")
    lab.winnow("run", lab.write("sweep.yaml", text), "--http", "none")
    equal(lab.json("best", "p")["value"], 2)
    lab.winnow("edit", "p", lab.write("sweep.yaml", text.replace("[1, 2]", "[1, 2, 3]")))
    lab.winnow("resume", "p", "--http", "none")
    equal(lab.json("best", "p")["value"], 3)


main(no_value_is_code, a_shell_in_the_sweep_file, scripts, typed_parameters, beside_the_sweep_file)
