# SPDX-License-Identifier: Apache-2.0
"""`winnow models check`: a version is evaluated as a trial, beside another one, and gets an
alias only if all holds that is required."""

import json
import os

from lab import equal, grid, main, wait_for
from mlflow_http import Client

# Both sort by x + y; how well depends on the limit.
MLMODEL = """flavors:
  command: {run: %s}
signature:
  inputs: '[{"type": "double", "name": "x", "required": true},
            {"type": "double", "name": "y", "required": true}]'
"""
SORTS = "python3 score.py"
SCORE = """import json, sys
for line in sys.stdin:
    row = json.loads(line)
    sys.exit("too large") if row["x"] > 100 else None
    print("big" if row["x"] + row["y"] > %s else "small", flush=True)
"""
RELEASED_COLUMNS = ("name,version,run_id,metrics.accuracy,metrics.balanced_accuracy,metrics.f1,"
                    "metrics.rows,metrics.rejected,data,label,against.name,against.version,"
                    "against.run_id,against.metrics,required,passed,alias,moved,")
# 20 rows with x + y = 0 … 19; those from 10 on are big.
ROWS = [(i // 2, i - i // 2, "big" if i >= 10 else "small") for i in range(20)]


def table(rows):
    return "x,y,size\n" + "".join(f"{x},{y},{size}\n" for x, y, size in rows)


def add(lab, name, limit):
    folder = f"{name}-{limit}"
    lab.write(f"{folder}/MLmodel", MLMODEL % SORTS)
    lab.write(f"{folder}/score.py", SCORE % limit)
    lab.winnow("models", "add", name, lab.path(folder))


def make_versions(lab):
    """1 has 17 of 20 right, 2 has 19, 3 has 18."""
    lab.winnow("run", lab.write("sweep.yaml", grid("made", x=1, y=1)), "--quiet")
    for limit in (12.5, 10.5, 11.5):
        add(lab, "sizes", limit)
    lab.winnow("models", "alias", "sizes/1", "champion")


def check(lab, version, *args, status=0):
    return json.loads(lab.winnow("models", "check", version, "--data", lab.path("rows.csv"),
                                 "-q", "-o", "json", *args, status=status).out)


def evaluations(lab):
    return sum(sweep["name"] == "check" for sweep in lab.json("ls"))


def champion(lab):
    return lab.json("models", "show", "sizes")["aliases"]["champion"]


def gate(lab):
    """The better version gets the alias, the worse one does not, and what was measured once
    on the same file is not measured again."""
    make_versions(lab)
    lab.write("rows.csv", table(ROWS))
    better = ("--against", "champion", "--require", "accuracy > champion + 0.05")
    found = check(lab, "sizes/2", *better)
    equal((found["metrics"]["accuracy"], found["against"]["metrics"]["accuracy"]), (0.95, 0.85))
    equal((found["passed"], found["moved"], champion(lab), evaluations(lab)), (True, True, 2, 2))
    found = check(lab, "sizes/3", *better, status=1)
    equal((found["passed"], found["moved"], champion(lab), evaluations(lab)),
          (False, False, 2, 3))
    equal(found["against"]["run_id"], lab.json("models", "show", "sizes/2")["check"]["run_id"])
    equal(lab.json("show", found["run_id"])["params"]["model"], "sizes/3")
    # without a requirement nothing moves
    equal("moved" in check(lab, "sizes/3", "--against", "champion"), False)
    equal(champion(lab), 2)
    lab.write("rows.csv", table(ROWS[2:]))
    check(lab, "sizes/3", "--against", "2", "--require", "f1 < other.f1", "--alias", "second")
    equal((lab.json("models", "show", "sizes@second")["version"], evaluations(lab)), (3, 6))
    # The champion against itself: only the comparisons are waived.
    found = check(lab, "sizes/2", *better, "--require", "f1 > 0.9")
    equal([row.get("waived") for row in found["required"]], [True, None, True])
    equal((found["passed"], found["moved"], found["against"]["version"]), (True, False, 2))
    out = lab.winnow("models", "check", "sizes/2", "--data", "rows.csv", *better, "--require",
                     "f1 > champion.f1 and accuracy > 0.99", status=1).out
    assert "waived  accuracy > champion + 0.05\nfailed  f1 > champion.f1 and" in out, out
    equal(champion(lab), 2)
    lab.fails("models", "check", "sizes/3", "--data", "rows.csv", "--against", "best",
              "--require", "f1 > best", says="has no alias 'best'")
    header = lab.winnow("models", "check", "sizes/3", "--data", "rows.csv", *better, "-q", "-o",
                        "csv", "--pos-label", "big", status=1).out.splitlines()[0]
    assert header.startswith(RELEASED_COLUMNS) and ",metrics.recall," in header, header


def added_columns(lab):
    """What checks store beyond release b2170098 follows that release's CSV columns."""
    make_versions(lab)
    lab.write("rows.csv", table(ROWS))
    check(lab, "sizes/2", "--pos-label", "big", "--against", "champion", "--require", "f1 > 0")

    def header(*args):
        return lab.winnow(*args).out.splitlines()[0]

    for args in (["export"], ["export", "check"], ["runs", "-o", "csv"],
                 ["show", "check/0", "-o", "csv"]):
        released = header(*args).removesuffix(",tags.winnow.code.version")
        assert released.endswith(",metrics.precision,metrics.recall"), header(*args)
    assert header("runs", "-o", "csv").startswith("run_id,parent_id,name,status,kind,number,")
    assert header("models", "versions", "-o", "tsv").endswith(
        "\ttags.winnow.check.reference\ttags.winnow.check.profiled")
    assert header("models", "log", "-o", "csv").endswith(",request.replaces")
    own = grid("own", x=1, y=1, script="echo value={x}{y} recall=1")
    lab.winnow("run", lab.write("own.yaml", own), "--quiet")
    for args in (["export"], ["runs", "-o", "csv"]):
        assert header(*args).index(",metrics.recall,") < header(*args).index(",tags."), args


def told(lab):
    """MLflow's clients see tags; people see the result beside a request."""
    make_versions(lab)
    lab.write("rows.csv", table(ROWS))
    check(lab, "sizes/2", "--require", "accuracy > 0.9")
    check(lab, "sizes/3", "--require", "accuracy > 0.8", "--require", "f1 > 0.99", status=1)
    shown = lab.json("models", "show", "sizes/2")["check"]
    equal(shown["result"], "passed: accuracy > 0.9; rejected == 0")
    equal((shown["data"], shown["metrics"]["rows"]), ("rows.csv", 20))
    asked = lab.winnow("models", "request", "sizes/3", "Production").out
    equal(asked, "sizes/3 awaits approval for Production\n"
                 "last check on rows.csv failed: f1 > 0.99\n")
    assert "failed: f1 > 0.99" in lab.winnow("models", "show", "sizes").out
    assert "failed: f1" in lab.winnow("models", "approve", "sizes/3", "Production").out
    _, url = lab.tracking()
    version = Client(url).get("model-versions/get", name="sizes", version="2")["model_version"]
    tags = {tag["key"]: tag["value"] for tag in version["tags"]}
    equal(tags["winnow.check.run"], shown["run_id"])
    assert tags["winnow.check.metrics"].startswith("accuracy=0.95 "), tags


def rejected_rows(lab):
    """Rows that the model refuses, or that end its program, are in no metric: so the gate
    stays closed unless somebody says that they may be some."""
    make_versions(lab)
    lab.write("rows.csv", table([*ROWS, ("far", 1, "big"), (101, 1, "big")]))
    found = check(lab, "sizes/2", "--require", "accuracy > 0.9", status=1)
    equal((found["metrics"]["rows"], found["metrics"]["rejected"]), (22, 2))
    equal([row["text"] for row in found["required"] if not row["holds"]], ["rejected == 0"])
    log = lab.winnow("logs", found["run_id"]).out
    assert "line 22 is rejected" in log and "line 23 is rejected" in log, log
    check(lab, "sizes/2", "--require", "accuracy > 0.9 and rejected < 3")


def elsewhere(lab):
    """Agents of a coordinator get model and rows sent. Numbers are measured as numbers, and
    rows may be lines of JSON."""
    make_versions(lab)
    lab.write("sums/MLmodel", "flavors:\n  command: {run: ./sum}\n")
    lab.write("sums/sum", "#!/usr/bin/env python3\nimport json, sys\nfor line in sys.stdin:\n"
                          "    print(json.loads(line)['x'] + 0.5, flush=True)\n")
    os.chmod(lab.path("sums/sum"), 0o755)
    lab.winnow("models", "add", "sums", lab.path("sums"))
    lab.write("rows.csv", "".join(json.dumps({"x": i, "sum": i}) + "\n" for i in range(2500)))
    _, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--artifact-quota", "200KiB")
    lab.agent(endpoint, "far")
    wait_for("agent", lambda: len(lab.json("agents")) == 1)
    lab.fails("models", "check", "sums/1", "--data", lab.path("rows.csv"),
              says=["pass --label with one of x, sum"])
    found = check(lab, "sums/1", "--label", "sum", "--require", "rmse <= 0.5 and r2 > 0.9")
    equal({name: found["metrics"][name] for name in ("rmse", "mae", "rows")},
          {"rmse": 0.5, "mae": 0.5, "rows": 2500})
    # The predictions arrive after the trial has finished, or not at all.
    lab.write("rows.csv", "x,sum\n" + "1,1\n" * 6000)
    lab.fails("models", "check", "sums/1", "--data", lab.path("rows.csv"), "--label", "sum", "-q",
              status=1, says=["cannot store 'predictions.jsonl'", "quota"])


def wrong(lab):
    """What cannot be checked is said before anything runs, or with the trial's words."""
    make_versions(lab)
    rows = lab.write("rows.csv", table(ROWS))
    lab.fails("models", "check", "sizes/1", says=["expected --data FILE"])
    for says, *args in (
            ("did you mean 'accuracy'?", "--require", "acuracy > 0.9"),
            ("has no alias 'best'", "--against", "best"),
            ("it has x, y, size", "--label", "sizes"),
            ("expected classification or regression", "--task", "ranking"),
            ("but --task implies regression", "--task", "regression", "--require", "f1 > 0"),
            ("but f1 implies classification", "--require", "f1 > 0 and mae < 1"),
            ("--params does not fit sizes/1", "--params", "[1]"),
            ("--alias needs --require", "--alias", "champion")):
        lab.fails("models", "check", "sizes/1", "--data", rows, *args, says=[says])
    equal(evaluations(lab), 0)
    lab.fails("models", "check", "sizes/1", "--data", rows, "--require", "rmse < 1", "-q",
              says=["rmse was not measured"])
    less = lab.write("less.csv", "y,size\n1,big\n")
    lab.fails("models", "check", "sizes/1", "--data", less, "-q", status=1,
              says=["sizes/1 cannot be evaluated", "line 2", "missing inputs ['x']"])
    lab.fails("models", "check", "sizes/1", "--data", rows, "--require", "roc_auc > 0.9", "-q",
              says=["roc_auc was not measured", "predict_proba"])
    lists = lab.write("lists.jsonl", '{"x": 1, "y": 2, "size": [1, 0]}\n')
    lab.fails("models", "check", "sizes/1", "--data", lists, "-q", status=2,
              says=["the labels are lists"])
    coded = lab.write("coded.csv", "x,y,size\n1,2,0\n10,20,1\n")
    lab.fails("models", "check", "sizes/1", "--data", coded, "-q", says=["share no class"])


def add_echo(lab, name, script):
    """A model whose prediction is a function of x and of the parameter `add`."""
    lab.write(f"{name}/MLmodel", """flavors:
  command: {run: python3 echo.py}
signature:
  inputs: '[{"type": "double", "name": "x"}]'
  params: '[{"name": "add", "type": "double", "default": 0.0, "shape": null}]'
""")
    lab.write(f"{name}/echo.py", "import json, sys\nfor line in sys.stdin:\n"
              "    row = json.loads(line)\n    x = row['x'] + row['add']\n"
              f"    print({script}, flush=True)\n")
    lab.winnow("models", "add", "echo", lab.path(name))


def same_rows_and_task(lab):
    """A version gains nothing by rejecting a hard row, and a baseline's predictions are reused
    for another task, but not for other options."""
    lab.winnow("run", lab.write("sweep.yaml", grid("made", x=1, y=1)), "--quiet")
    add_echo(lab, "one", "int(x)")
    add_echo(lab, "two", "'null' if x == 9 else int(x)")
    lab.write("rows.csv", "x;y\n1,0;1\n2,0;4\n9,0;1\n3,0;?\n5,0;NA\n")
    options = ("echo/2", "--against", "1", "--na", "?", "--decimal", ",")
    found = check(lab, *options)
    equal((found["task"], found["measured_rows"]), ("classification", 2))
    equal([(side["metrics"]["accuracy"], side["metrics"]["rejected"])
           for side in (found, found["against"])], [(0.5, 3), (0.5, 2)])
    assert "missing in 2 of 5 rows, first in line 5" in found["warnings"][0], found
    assert found["runtime"].startswith("command"), found
    found = check(lab, *options, "--require", "mae < other", status=1)
    equal((found["task_reason"], found["against"]["metrics"]["mae"], evaluations(lab)),
          ("--require names mae", 1, 3))
    found = check(lab, *options, "--task", "regression", "--params", '{"add": 10}')
    equal((found["metrics"]["mae"], found["against"]["metrics"]["mae"], evaluations(lab)),
          (12, 12, 5))


main(gate, added_columns, told, rejected_rows, elsewhere, wrong, same_rows_and_task)
