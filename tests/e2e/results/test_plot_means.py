# SPDX-License-Identifier: Apache-2.0
"""`winnow plot curves` and `slice` with --by, against means that are computed here."""

import json
import math
import statistics
import urllib.request

from lab import Lab, equal
from svg_figure import Figure, find, vertices

METHODS, RATES, SEEDS = ["gcn", "<b>&"], [0.1, 0.001, 0.01], [0, 1, 2]
BEST = {"gcn": 0.01, "<b>&": 0.1}


def says(text: str, *parts: str) -> None:
    assert all(part in text for part in parts), text


def curve(method: str, lr: float, seed: int) -> list[float]:
    """One seed of gcn ends early."""
    top = 0.9 - abs(math.log10(lr / BEST[method])) / 10 - (method == "gcn") / 5 + seed ** 2 / 70
    return [top - 0.5 / step for step in range(1, 6 if (method, seed) == ("gcn", 1) else 9)]


def run(lab: Lab, name: str, **more: object) -> None:
    lab.write("s.yaml", json.dumps({
        "sweep": 1, "name": name, "command": ["cat", "{method}-{lr}-{seed}"],
        "search": {"sampler": "grid"},
        "space": {"method": METHODS, "lr": RATES, "seed": SEEDS}, **more}))
    lab.winnow("run", "s.yaml", "--http", "none")


def check(lab: Lab, url: str, parameter: str, truth: list[dict[float, list[float]]]) -> None:
    """`truth` has the runs' values for each method and x."""
    command = ["plot", *(["slice", "g", parameter] if parameter else ["curves", "g"]),
               "--by", "method"]
    rows = lab.json(*command)
    drawn, = Figure(lab.winnow(*command, "-o", "svg").out).panels
    paths = find(drawn.element, "error-bars" if parameter else "band")
    with urllib.request.urlopen(f"{url}/api/winnow/v1/sweeps/g/plot?kind=means&by=method"
                                + (parameter and f"&parameter={parameter}")) as response:
        lines = json.load(response)["panels"][0]["lines"]
    for i, method in enumerate(METHODS):
        own = {row["x"]: row for row in rows if row["params"] == {"method": method}}
        equal(sorted(own), sorted(truth[i]))
        equal(lines[i]["x"], sorted(own))
        for k, x in enumerate(sorted(own)):
            mean, std = statistics.mean(truth[i][x]), statistics.stdev(truth[i][x])
            found = (own[x]["mean"], own[x]["std"], lines[i]["y"][k], lines[i]["spread"]["low"][k])
            assert math.dist(found, (mean, std, mean, mean - std)) < 1e-9, (method, x, found)
            for end in (mean - std, mean + std):
                assert min(math.dist(drawn.position(x, end), at) for at in vertices(paths[i])) < 0.5
    says(lab.winnow(*command).out, "2 <b>& (n=3)", "one sample standard deviation")


def options(lab: Lab) -> None:
    command = ["plot", "curves", "g", "--by", "method"]
    says(lab.winnow(*command).out, "runs differ in length", "lr selected by acc")
    says(lab.winnow(*command, "--over", "lr,seed").out, "gcn (n=9)")
    says(lab.winnow(*command, "--filter", "params.seed < 2").out, "gcn (n=2)")
    lab.fails(*command, "--show", "lr", says=["one metric"])
    lab.fails("plot", "history", "g", "--by", "method", says=["only plot curves"])
    lab.fails("plot", "curves", "g", "--show", "acc", says=["need --by"])


def main() -> None:
    lab = Lab()
    for point in ((method, lr, seed) for method in METHODS for lr in RATES for seed in SEEDS):
        lab.write("-".join(map(str, point)), "".join(
            f"step={step} acc={value}\n" for step, value in enumerate(curve(*point), 1)))
    run(lab, "g", objective={"metric": "acc", "goal": "max"})
    run(lab, "plain")
    _, url = lab.tracking()
    check(lab, url, "", [
        dict(enumerate(map(list, zip(*(curve(method, BEST[method], seed) for seed in SEEDS))), 1))
        for method in METHODS])
    check(lab, url, "lr", [{lr: [curve(method, lr, seed)[-1] for seed in SEEDS] for lr in RATES}
                           for method in METHODS])
    options(lab)
    says(lab.winnow("plot", "slice", "g", "method", "-o", "svg").out, "mean result")
    for kind in ("history", "slice", "contour", "curves", "importance"):
        for output in ("table", "svg"):
            text = lab.winnow("plot", kind, "plain", "-o", output).out
            assert "acc" in text and "exit_status" not in text, text


main()
