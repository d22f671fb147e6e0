# SPDX-License-Identifier: Apache-2.0
"""The layouts of ten published tables, with made-up numbers that pandas recomputes.

With a directory as argument, they are also saved there as tables.tex."""

import sys
from pathlib import Path

from lab import equal, main

try:
    import pandas
except ImportError:
    print("skipped: needs pandas")
    sys.exit(0)


# The arguments are the labels, then lr and seed. Each result is a checksum of them.
PROGRAM = """for metric in %s; do for phase in val test; do
  sum=$(echo $metric $phase "$@" | cksum)
  value=0.$((500000 + ${sum%%%% *} %% 400009))
  echo ${phase}_$metric=$value
  echo "$@" ${phase}_$metric $value >>%s
done; done
"""
SAVED = []


def run(lab, matrix, section, metrics="acc", goal="max", seeds=(1, 2, 3), rates=(1,), more=""):
    """Returns what the program printed, with a column for each metric."""
    keys = [*matrix, "lr", "seed"]
    lab.write("p/t.sh", PROGRAM % (metrics, lab.path("truth")))
    lab.winnow("run", lab.write("p/m.yaml", f"""sweep: 1
name: m
command: sh t.sh {" ".join("{%s}" % key for key in keys)}
objective: {{metric: val_{metrics.split()[0]}, goal: {goal}}}
matrix: {{{", ".join(f"{key}: {values}" for key, values in matrix.items())}}}
space: {{lr: {{choice: {list(rates)}}}}}
search: {{sampler: grid}}
repeats: {{seeds: {list(seeds)}}}
table: {section}
{more}"""), "--http", "none")
    printed = pandas.read_csv(lab.path("truth"), sep=" ", names=[*keys, "metric", "value"])
    return printed.pivot(index=keys, columns="metric", values="value")


def entries(by_seed, method, decimals, spread=None, best="max"):
    """The Markdown of each cell, from a Series whose index has the labels, lr and seed."""
    keys = [key for key in by_seed.index.names if key not in ("lr", "seed")]
    cells = by_seed.groupby(keys)
    show = f"{{:.{decimals}f}}".format
    text = cells.mean().map(show)
    means = text.astype(float)
    if spread:
        text += " ± " + cells.agg(spread).map(show)
    rivals = means.groupby([key for key in keys if key != method] or (lambda _: 0))
    wins = (means == rivals.transform(best)) & (rivals.transform("size") > 1)
    return text.where(~wins, "**" + text + "**")


def check(lab, header, rows):
    lines = lab.winnow("table", "m", "-o", "markdown").out.replace("\\", "").splitlines()
    printed = [[text.strip() for text in line.split("|")[1:-1]] for line in lines if "|" in line]
    equal(printed[0], header)
    equal(printed[2:], rows)
    SAVED.append(lab.winnow("table", "m", "-o", "latex").out)


def lora(lab):
    runs = 100 * run(
        lab, {"method": "{ft: {params: {weights: 125M}}, lora: {params: {weights: 0.3M}}}",
              "task": "{cola: {objective: {metric: val_mcc, goal: max}}, mnli: {}}"},
        "{by: [method, weights, task], average: true, percent: true, decimals: 1, "
        "names: {weights: '# Trainable', cola: CoLA, test_acc: Acc, test_mcc: MCC}}", "acc mcc")
    own = runs.test_mcc.where(runs.index.get_level_values("task") == "cola", runs.test_acc)
    cells = entries(own, "method", 1, "std")
    average = entries(own.groupby(["method", "seed"]).mean(), "method", 1, "std")
    check(lab, ["method", "# Trainable", "CoLA (MCC)", "mnli (Acc)", "average"],
          [[name, weights, *cells[name], average[name]]
           for name, weights in [("ft", "125M"), ("lora", "0.3M")]])
    equal(lab.json("table", "m", "--read", "best"), lab.json("table", "m"))
    by_task = lab.winnow("table", "m", "--by", "task", "--names", "mnli=MNLI").out
    assert "CoLA (MCC)" in by_task and "MNLI (Acc)" in by_task, by_task


def domainbed(lab):
    matrix = {"algorithm": "[erm, irm]", "dataset": "[pacs, vlcs]", "test_env": "[0, 1]"}
    runs = run(lab, matrix, rates=(1, 2), section="{over: [test_env], average: true, "
               "percent: true, decimals: 1, spread: sem}")
    score = runs.val_acc.groupby([*matrix, "lr"]).transform("mean")
    chosen = 100 * runs.test_acc[score == score.groupby([*matrix]).transform("max")]
    cells = entries(chosen.groupby(["algorithm", "dataset", "seed"]).mean(), "algorithm", 1, "sem")
    average = entries(chosen.groupby(["algorithm", "seed"]).mean(), "algorithm", 1, "sem")
    check(lab, ["algorithm", "pacs", "vlcs", "average"],
          [[name, *cells[name], average[name]] for name in ("erm", "irm")])


def corl(lab):
    for name in ("bc", "iql"):
        lab.write(f"p/{name}.yaml", f"lr: 0\nalgo: {name}\n")
    score = run(lab, {"task": "[hopper, walker]",
                      "algorithm": "{bc: {config: bc.yaml}, iql: {config: iql.yaml}}"},
                "{by: [task, algorithm], average: true, decimals: 2}", "score").test_score
    cells = entries(score, "algorithm", 2, "std")
    average = entries(score.groupby(["algorithm", "seed"]).mean(), "algorithm", 2, "std")
    check(lab, ["task", "bc", "iql"],
          [["hopper", *cells.hopper], ["walker", *cells.walker], ["average", *average]])


def wanda(lab):
    runs = run(lab, {"sparsity": "['0%', '2:4', '50%']", "method": "[dense, magnitude, wanda]",
                     "model": "[13B, 7B]"}, "{decimals: 2}", "ppl", "min", [1],
               more="""forbid: ["method == dense and sparsity != '0%'",
                                "method != dense and sparsity == '0%'"]""")
    cells = entries(runs.test_ppl, "method", 2, best="min").unstack()
    check(lab, ["sparsity", "method", "13B", "7B"], cells.reset_index().values.tolist())


def pytorch_cifar(lab):
    runs = run(lab, {"model": "[resnet, vgg]"}, seeds=[1],
               section="{percent: true, decimals: 2, bold: none, names: {test_acc: Acc.}}")
    check(lab, ["model", "Acc. (%)"],
          [[name, f"{100 * value:.2f}"] for (name, *_), value in runs.test_acc.items()])


def gcn(lab):
    runs = run(lab, {"method": "[deepwalk, gcn]", "dataset": "[citeseer, cora]"},
               "{percent: true, decimals: 1, spread: none}")
    cells = entries(100 * runs.test_acc, "method", 1).unstack()
    check(lab, ["method", "citeseer", "cora"], cells.reset_index().values.tolist())


def td3(lab):
    runs = run(lab, {"env": "[ant, hopper]", "algo": "[ddpg, ppo, td3]"},
               "{by: [env, algo], decimals: 2}", "return")
    cells = entries(runs.test_return, "algo", 2, "std").unstack()
    check(lab, ["env", "ddpg", "ppo", "td3"], cells.reset_index().values.tolist())


def patchtst(lab):
    runs = run(lab, {"dataset": "[ili, weather]", "horizon": "[96, 192]", "model": "[a, b]"},
               "{by: [dataset, horizon, model], show: [test_mse, test_mae], decimals: 3, "
               "names: {test_mse: MSE, test_mae: MAE}}", "mse mae", "min", [1])
    mse, mae = (entries(runs[name], "model", 3, best="min") for name in ("test_mse", "test_mae"))
    check(lab, ["dataset", "horizon", "a MSE", "a MAE", "b MSE", "b MAE"],
          [[data, str(steps), *(of[data, steps, model] for model in "ab" for of in (mse, mae))]
           for data in ("ili", "weather") for steps in (96, 192)])
    assert r"\multicolumn{2}{c}{a}" in SAVED[-1]


def lightgcn(lab):
    shown = ["test_recall", "test_ndcg"]
    runs = run(lab, {"method": "[ngcf, light]", "dataset": "[a, b]"},
               f"{{show: {shown}, decimals: 4}}", "recall ndcg", seeds=[1])
    columns = [(data, metric) for data in "ab" for metric in shown]
    check(lab, ["method", *map(" ".join, columns)],
          [[name, *(entries(runs[metric], "method", 4)[name, data] for data, metric in columns)]
           for name in ("ngcf", "light")])


def ft_transformer(lab):
    runs = run(lab, {"model": "[ft, mlp, resnet]",
                     "dataset": "{ad: {}, ca: {objective: {metric: val_rmse, goal: min}}}"},
               "{average: rank, decimals: 3, spread: none}", "acc rmse")
    acc, rmse = runs.test_acc.xs("ad", level=1), runs.test_rmse.xs("ca", level=1)
    rank = sum(loss.groupby("model").mean().rank() for loss in (-acc, rmse)) / 2
    columns = [entries(acc, "model", 3), entries(rmse, "model", 3, best="min"),
               entries(rank, "model", 2, best="min")]
    check(lab, ["model", "ad (test_acc)", "ca (test_rmse)", "mean rank"],
          pandas.concat(columns, axis=1).reset_index().values.tolist())


def figures(lab):
    run(lab, {"method": "[a, b]", "shots": "[1, 2]",
              "task": "{cola: {objective: {metric: val_mcc, goal: max}}, mnli: {}}"},
        "{over: [shots]}", "acc mcc", seeds=(1, 2))
    options = ["--names", "cola=CoLA", "--percent", "--spread", "sem"]
    table = lab.winnow("table", "m", *options).out
    assert "(%), mean ± sem" in table and "CoLA (test_mcc)" in table, table
    for words, metric in (["curves", "m"], "val_mcc"), (["slice", "m", "shots"], "test_mcc"):
        svg = lab.winnow("plot", *words, *options, "-o", "svg").out
        equal([svg.count(f">{text}<") for text in ("CoLA", "mnli", f"{metric} (%)")], [1, 1, 1])
        assert "standard error" in svg
    lab.winnow("report", "m", *options)
    assert "val_mcc (%)" in lab.read("report.html")


def editing_the_section_runs_nothing(lab):
    lab.write("p/t.sh", f"echo >>{lab.path('starts')}; echo acc=0.$1\n")
    for name, values in [("one", "space: {x: {int: [1, 2]}}\nsearch: {sampler: grid}"),
                         ("many", "matrix: {x: [1, 2]}")]:
        lab.write("starts", "")
        for section, text in [("table: {decimals: 5}", "0.20000"),
                              ("table: {percent: true, decimals: 3}", "20.000"), ("", "0.2")]:
            file = lab.write("p/s.yaml", f"sweep: 1\nname: {name}\ncommand: sh t.sh {{x}}\n"
                             f"objective: {{metric: acc, goal: max}}\n{values}\n{section}\n")
            if lab.read("starts"):
                assert text in lab.winnow("table", file).out
            assert "warning" not in lab.winnow("run", file, "--http", "none").err
            assert text in lab.winnow("table", name).out, (name, section)
            equal(lab.read("starts"), "\n\n")


def the_file_previews_every_output(lab):
    lab.write("t.sh", "echo acc=$(($1 * $2))\n")
    text = ("sweep: 1\nname: m\ncommand: sh t.sh {x} {dataset} {method}\n"
            "objective: {metric: acc, goal: max}\nmatrix: {method: [a, b], dataset: [-1, 2]}\n"
            "space: {x: {int: [1, 2]}}\nsearch: {sampler: grid}\n")
    lab.winnow("run", lab.write("s.yaml", text), "--http", "none")
    lab.write("s.yaml", text + "table: {names: {a: Ours}, average: mean}\n")
    assert ">Ours (" in lab.winnow("plot", "slice", "s.yaml", "dataset", "-o", "svg").out
    assert "Ours" in lab.winnow("report", "s.yaml", "-o", "-").out
    rows = lab.winnow("table", "s.yaml", "--show", "acc,x").out.splitlines()
    equal(rows[2].split(), ["method", "acc", "x", "acc", "x", "acc"])
    equal([float(entry) for entry in rows[3].split()[1:]], [-1, 1, 4, 2, 1.5])


def diverged_seeds(lab):
    lab.write("t.sh", 'if [ $1$2 = "$3" ]; then echo acc=nan; else echo acc=$1$2; fi\n')
    start = "sweep: 1\nobjective: {metric: acc, goal: max}\n"
    for name, space in [("repeated", "{x: {int: [0, 2]}}\nrepeats: {seeds: [1, 2, 3]}"),
                        ("listed", "{x: {int: [1, 2]}, seed: [1, 2, 3]}")]:
        file = lab.write("s.yaml", f"{start}name: {name}\ncommand: sh t.sh {{x}} {{seed}} 22 {{m}}"
                         f"\nmatrix: {{m: [a]}}\nspace: {space}\nsearch: {{sampler: grid}}\n")
        lab.winnow("run", file, "--http", "none", status=None)
        equal(lab.json("table", name)[0]["params"]["x"], 1)
    equal(lab.json("best", "repeated")[0]["params"]["x"], 1)
    best = lab.winnow("best", "repeated.a")
    assert "more of its runs failed" in best.out + best.err, best
    equal(lab.json("table", "repeated", "--over", "seed"), lab.json("table", "repeated"))
    assert "with x=1; its best below is a single run" in lab.winnow("best", "listed").err
    file = lab.write("s.yaml", f"{start}name: first\ncommand: sh t.sh {{x}} {{seed}} 21\n"
                     "matrix: {x: [2]}\nrepeats: {seeds: [1, 2, 3]}\n")
    lab.winnow("run", file, "--http", "none", status=None)
    result = lab.json("table", "first")[0]["metrics"]["acc"]
    equal((result["mean"], result["runs"]), (22.5, 2))
    assert "is not a number" in lab.winnow("failures", "first").out
    equal([line.split()[0] for line in lab.winnow("failures", "repeated").out.splitlines()
           if "×" in line], ["1"])
    lab.write("t.sh", "echo acc=$1$2\n")
    lab.winnow("run", file, "--http", "none", status=None)
    lab.winnow("retry", "first")
    lab.winnow("run", file, "--continue", "--http", "none")
    result = lab.json("table", "first")[0]["metrics"]["acc"]
    equal((result["mean"], result["runs"], lab.json("best", "first")[0]["value"]), (22, 3, 22))
    assert "not a number" not in lab.winnow("failures", "first").out


def a_finished_seed_stands_in(lab):
    lab.write("t.sh", """echo $2 >model; echo $2 >$WINNOW_ARTIFACTS/a; echo $2 >$3/c; echo acc=$2
case $1$2 in nan1) echo acc=nan;; crash1) echo exploded >&2; exit 1;; esac\n""")
    lab.winnow("run", lab.write("s.yaml", """sweep: 1
name: s
command: sh t.sh {end} {seed} {checkpoint_dir}
objective: {metric: acc, goal: max}
matrix: {end: ["nan", crash, fine]}
repeats: {seeds: [1, 2, 3]}
project: {copy: true}
artifacts: [{path: model, keep: best 1}]
"""), "--http", "none", status=None)
    lab.winnow("artifacts", "s/best", "--to", "out")
    for cell, seed in [("nan", "2"), ("crash", "2"), ("fine", "1")]:
        files = [path for path in Path(lab.path(f"out/s.{cell}")).rglob("*") if path.is_file()]
        equal({path.name: path.read_text().strip() for path in files},
              dict.fromkeys(["model", "a", "c"], seed))
        equal(lab.winnow("logs", f"s.{cell}/best").out, f"acc={seed}\n")
        assert f"t.sh {cell} {seed} " in lab.winnow("best", f"s.{cell}", "--command").out
    equal([(run["state"], run.get("value")) for run in lab.json("show", "s.nan/0")["runs_list"]],
          [("failed", None), ("finished", 2), ("finished", 3)])
    equal(lab.winnow("artifacts", "s").err.count("first run of"), 2)
    for options in [], ["--read", "best"]:
        equal([row["metrics"]["acc"]["mean"] for row in lab.json("table", "s", *options)],
              [2.5, 2.5, 2])
    assert "exploded" in lab.winnow("logs", "s.crash/0").out
    assert "exploded" in lab.winnow("failures", "s").out
    lab.write("t.sh", "echo acc=$2; [ $2 = 3 ]\n")
    lab.winnow("run", "s.yaml", "--new", "--http", "none", status=1)
    equal([run["state"] for run in lab.json("show", "s.nan/0")["runs_list"]],
          ["failed", "failed", "finished"])


main(lora, domainbed, corl, wanda, pytorch_cifar, gcn, td3, patchtst, lightgcn, ft_transformer,
     figures, editing_the_section_runs_nothing, the_file_previews_every_output, diverged_seeds,
     a_finished_seed_stands_in)
for directory in sys.argv[1:]:
    Path(directory, "tables.tex").write_text("\n\\bigskip\n\n".join(SAVED))
