#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Results of Ray Tune: its directories, and the runs that it logs with MLflow."""
import json

from lab import equal, main
from mlflow_http import Client


def directory(lab):
    curves = [[3.5, 2.5, 1.5], [0.5], [float("nan")], [4.5, 3.5, 2.5]]
    for i, curve in enumerate(curves):
        config = {"net": {"layers": i + 1}}
        lab.write(f"ray_results/e/t{i}/params.json", json.dumps(config, indent=2))
        lab.write(f"ray_results/e/t{i}/result.json", "".join(
            json.dumps({"val": {"loss": loss}, "size": 9 - i, "training_iteration": step,
                        "done": i == 1, "timestamp": 1000 + i, "config": config}) + "\n"
            for step, loss in enumerate(curve, 1)) + '{"val": {"lo')
    lab.write("ray_results/e/t2/error.txt", "")
    for _ in range(2):
        assert "'val/loss' (min)" in lab.winnow("import", "ray_results").err
    equal([t["state"] for t in sorted(lab.json("trials", "e"), key=lambda t: t["number"])],
          ["finished", "pruned", "failed", "finished"])
    equal(lab.json("best", "e")["value"], 1.5)
    equal(lab.json("best", "e", "--metric", "size", "--goal", "min")["value"], 6)

    lab.write("table.csv", "config/net/layers,val/loss\n5,1\n")
    for source, count in ("ray_results/e", ": 3 imported"), ("table.csv", ": 1 imported"):
        plan = lab.winnow("plan", lab.write("s.yaml", f"""sweep: 1
name: s
command: [echo, "{{net.layers}}"]
objective: {{metric: val/loss}}
space: {{net.layers: {{int: [1, 9]}}}}
budget: {{trials: 2}}
import: {{file: {source}}}
"""))
        assert count in plan.out + plan.err, str(plan)


def unended_runs_of_different_lengths(lab):
    client = Client(lab.tracking()[1])
    runs = [client.new_run(experiment_id="0") for _ in range(3)]
    for run, loss, length in zip(runs, (3, 1, 2), (1, 9, 9)):
        client.post("runs/log-batch", run_id=run, metrics=[
            {"key": key, "value": value, "timestamp": 1, "step": length}
            for key, value in (("loss", loss), ("training_iteration", length))])
    best = ("best", "experiment:Default", "--metric", "loss", "--goal", "min")
    equal(lab.json(*best)["run_id"], runs[1])
    said = str(lab.winnow(*best))
    assert "no run has finished" in said and "fewer than 9 iterations" in said, said
    client.post("runs/update", run_id=runs[2], status="FINISHED")
    equal(lab.json(*best)["run_id"], runs[2])


main(directory, unended_runs_of_different_lengths)
