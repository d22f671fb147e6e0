# SPDX-License-Identifier: Apache-2.0
"""The reading commands and the MLflow API on a matrix."""

import csv
import io
import itertools
import json
import re
import urllib.request
from typing import Any

from lab import Lab, equal, main

# `acc` is best at x = peak, and `loss` at x = 1. The method is only a label.
PROGRAM = """[ $1 != 0 ] || { echo no such data >&2; exit 1; }
echo val_acc=$(($1 - ($2 - $3) * ($2 - $3))) test_acc=$(($1 + $3)) loss=$3
echo $3 >"$WINNOW_ARTIFACTS/x.txt"
"""
METHODS = "{wide: {params: {peak: 3}}, deep: {params: {peak: 2}%s}}"
PEAKS = {"wide": 3, "deep": 2}


def write(lab: Lab, sizes: list[int], override: str = "") -> str:
    lab.write("t.sh", PROGRAM)
    return lab.write("m.yaml", f"""sweep: 1
name: m
command: sh t.sh {{size}} {{peak}} {{x}}
objective: {{metric: val_acc, goal: max}}
matrix: {{method: {METHODS % override}, size: {sizes}}}
space: {{x: {{choice: [1, 2, 3]}}}}
search: {{sampler: grid}}
run: {{retry: {{failed: 0}}}}
""")


def table(lab: Lab, *options: str) -> list[tuple[str, int, float | None]]:
    return [(row["params"]["method"], row["params"]["size"],
             row["metrics"].get("test_acc", {}).get("mean"))
            for row in lab.json("table", "m", *options)]


def expected(*sizes: int) -> list[tuple[str, int, float | None]]:
    return [(method, size, size + peak if size else None)
            for method, peak in PEAKS.items() for size in sizes]


def search(url: str, condition: str) -> list[dict[str, Any]]:
    body = json.dumps({"experiment_ids": ["0"], "filter": condition}).encode()
    return json.load(urllib.request.urlopen(urllib.request.Request(
        f"{url}/api/2.0/mlflow/runs/search", body, {"Content-Type": "application/json"})))["runs"]


def reading(lab: Lab) -> None:
    ended = lab.winnow("run", write(lab, [20, 10]), "--http", "none").out
    assert ended.startswith("4 cells: 12 trials finished\n"), ended
    assert lab.winnow("table").out in ended, ended
    equal(table(lab), expected(20, 10))
    equal(table(lab, "--filter", "params.method = 'deep'"), expected(20, 10)[2:])
    assert "sweep" not in lab.json("table", "m")[0]["params"]
    equal(len(lab.json("plot", "slice", "m", "x", "--by", "method,size")), 12)
    cells = {f"m.{method}.{size}": PEAKS[method] for method in PEAKS for size in (20, 10)}
    equal({row["cell"]: row["params"]["x"] for row in lab.json("best", "m")}, cells)
    equal({row["name"] for row in lab.json("ls")}, set(cells))
    assert "m.wide" not in lab.winnow("ls").out
    assert "m.deep.10" in lab.winnow("show").out
    rows = csv.DictReader(io.StringIO(lab.winnow("export", "m").out))
    equal(sorted((row["params.method"], row["params.size"], row["params.x"]) for row in rows),
          sorted(itertools.product(PEAKS, ("10", "20"), "123")))
    for command in ("compare m m", "project m"):
        lab.fails(*command.split(), says=["is a matrix"])
    assert "explains its cell m." in lab.winnow("explain", "m").err
    rows = csv.DictReader(io.StringIO(lab.winnow("trials", "m", "-o", "csv").out))
    equal(sorted((row["cell"], row["params.x"]) for row in rows),
          sorted(itertools.product(cells, "123")))
    equal([part.split(":")[0] for part in lab.winnow("trials", "m").out.split("\n\n")], list(cells))
    for command in ("importance m", "show m/best"):
        lab.fails(*command.split(), says="m.wide.20")

    url = lab.tracking()[-1]
    [parent] = [run["info"] for run in search(url, "run_name = 'm'")]
    children = [run["info"]
                for run in search(url, f"tags.mlflow.parentRunId = '{parent['run_id']}'")]
    equal({cell["run_name"] for cell in children}, set(cells))
    equal((parent["status"], parent["end_time"]),
          ("FINISHED", max(cell["end_time"] for cell in children)))
    for cell in children:
        equal(len(search(url, f"tags.mlflow.parentRunId = '{cell['run_id']}'")), 3)


def files_logs_pages_and_labels(lab: Lab) -> None:
    lab.winnow("run", write(lab, [10]), "--http", "none")
    cells = {f"m.{method}.10": peak for method, peak in PEAKS.items()}
    trials = sorted(f"{cell}/{number}" for cell in cells for number in range(3))
    for options in ([], ["-f"]):
        equal(sorted(line.split(":")[0]
                     for line in lab.winnow("logs", "m", *options).out.splitlines()),
              trials)
    assert "m.deep.10: val_acc=10 test_acc=12" in lab.winnow("logs", "m/best").out
    equal(sorted(f"{row['cell']}/{row['trial']}" for row in lab.json("artifacts", "m")), trials)
    lab.winnow("artifacts", "m", "--to", "all")
    equal(sorted(int(lab.read(f"all/{trial}/x.txt")) for trial in trials), [1, 1, 2, 2, 3, 3])
    lab.winnow("artifacts", "m/best", "x.txt", "--to", "best")
    equal({cell: int(lab.read(f"best/{cell}/x.txt")) for cell in cells}, cells)
    for ref in ("m", "m/best"):
        equal({row["cell"]: row["value"] for row in lab.json("metrics", ref, "loss")}, cells)
        equal({row["cell"]: row["value"]
               for row in lab.json("metrics", ref) if row["key"] == "loss"},
              cells)
    lab.fails("metrics", "m", "los", status=None, says="has no metric")

    first = lab.winnow("trials", "m", "-n", "2", "-o", "json")
    rest = lab.winnow("trials", "m", "-n", "2", "-o", "json", "--page", first.err.split()[-1])
    equal(sorted(f"{row['cell']}/{row['number']}"
                 for page in (first, rest) for row in json.loads(page.out)),
          trials)
    equal(rest.err, "")

    for condition in ("= 'deep'", "!= 'wide'", "LIKE 'd%'", "IN ('deep')"):
        for command in ("trials m -o csv", "trials m -o csv --order-by best", "export m",
                        "export m --descendants"):
            out = lab.winnow(*command.split(), "--filter", f"params.method {condition}").out
            equal([row["params.method"] for row in csv.DictReader(io.StringIO(out))], ["deep"] * 3)
    assert lab.winnow("trials", "m", "-o", "csv").out.splitlines()[0].endswith(",params.method")


def failed_and_removed_cells(lab: Lab) -> None:
    ended = lab.winnow("run", write(lab, [10, 0]), "--http", "none", status=1)
    assert "m.wide.0 (and 1 more)" in ended.err and "no such data" in ended.err, ended
    equal(table(lab), expected(10, 0))
    equal([(row["cell"], row["words"]) for row in lab.json("failures", "m")],
          [(f"m.{method}.0", "no such data") for method in PEAKS])
    assert "m.deep.10:\nno trial failed\n\nm.deep.0:\n" in lab.winnow("failures", "m").out
    lab.winnow("run", write(lab, [10, 30]), "--http", "none")
    equal(table(lab), expected(10, 30))
    equal(lab.counts("m")["failed"], 0)
    assert "before an edit" not in lab.winnow("best", "m").err
    edited = lab.read("m.yaml").replace("{x}", "{x} more").replace("2, 3]", "2, 3, 4]")
    lab.winnow("run", lab.write("m.yaml", edited), "--continue", "--http", "none")
    assert "including the best, ran before an edit" in lab.winnow("best", "m").err
    lab.winnow("rm", "m")
    equal(lab.json("runs"), [])


def cells_without_trials(lab: Lab) -> None:
    url = lab.tracking()[-1]
    lab.winnow("submit", write(lab, [10]))
    equal(table(lab), [(method, 10, None) for method in PEAKS])
    lab.winnow("stop", "m.wide.10")
    equal(search(url, "run_name = 'm'")[0]["info"]["status"], "RUNNING")
    lab.fails("rm", "m", status=1, says="m.deep.10 has not ended")
    equal(len(lab.json("ls")), 2)
    lab.winnow("stop", "m.deep.10")
    equal(search(url, "run_name = 'm'")[0]["info"]["status"], "KILLED")


def own_objectives_and_confirmation(lab: Lab) -> None:
    lab.winnow("run", write(lab, [10], ", objective: {metric: loss, goal: min}"), "--http", "none")
    equal(table(lab), [("wide", 10, 13), ("deep", 10, 11)])
    equal(table(lab, "--metric", "val_acc"), expected(10))
    assert "different objectives" in lab.winnow("table", "m", "--by", "size").out
    lab.winnow("confirm", "m", "-k", "1", "--repeats", "5")
    equal([row["metrics"]["test_acc"] for row in lab.json("table", "m")],
          [{"mean": mean, "std": 0, "runs": 5} for mean in (13, 11)])


def run_seeded(lab: Lab, seeds: list[int], choices: list[int]) -> None:
    lab.write("t.sh", 'echo val_acc=$(($1 * 100 + $2)) test_acc=$2\n')
    lab.winnow("run", lab.write("m.yaml", f"""sweep: 1
name: m
command: sh t.sh {{x}} {{seed}} {{method}}
objective: {{metric: val_acc, goal: max}}
matrix: {{method: [a, b]}}
space: {{x: {{choice: {choices}}}}}
search: {{sampler: grid}}
repeats: {{seeds: {seeds}}}
"""), "--http", "none")


def replaced_seeds(lab: Lab) -> None:
    run_seeded(lab, [1, 2], [1, 2])
    equal(lab.winnow("logs", "m/best").err, "")
    run_seeded(lab, [7, 8], [1, 2])
    for command, ref in itertools.product(("artifacts", "logs", "metrics"), ("m/best", "m.a/1")):
        warning = lab.winnow(command, ref).err
        equal(warning.count("was removed"), 1)
    assert "test_acc=7" in lab.winnow("logs", re.findall(r"winnow logs (\w+)", warning)[0]).out
    lab.winnow("reproduce", "m.a/best", "--http", "none")
    equal([run["value"] for run in lab.json("show", "m.a-1-again/0")["runs_list"]], [207, 208])
    lab.winnow("confirm", "m", "-k", "1", "--repeats", "3")
    equal([row["metrics"]["test_acc"] for row in lab.json("table", "m")],
          [{"mean": 9, "std": 1, "runs": 3}] * 2)
    report = lab.winnow("confirm", "m.a", "-k", "1", "--repeats", "3").out
    assert "209" in report and "207" in report, report
    equal([(row["cell"], row["differences"]) for row in lab.json("replay", "m", "--check")],
          [("m.a", 0), ("m.b", 0)])


def narrowed_space(lab: Lab) -> None:
    run_seeded(lab, [1], [1, 2, 3, 4])
    run_seeded(lab, [1], [2, 3, 4])
    assert "outside" not in lab.winnow("table", "m").out
    run_seeded(lab, [1], [1, 2])
    for advice in re.findall(r"winnow (exclude .*)", lab.winnow("table", "m").out):
        lab.winnow(*advice.split())
    equal([row["params"]["x"] for row in lab.json("table", "m")], [2, 2])
    assert "outside" not in lab.winnow("table", "m").out
    assert lab.winnow("trials", "m", "--filter", "params.method = 'b'").out.startswith("m.b:")


main(reading, failed_and_removed_cells, cells_without_trials, own_objectives_and_confirmation,
     files_logs_pages_and_labels, replaced_seeds, narrowed_space)
