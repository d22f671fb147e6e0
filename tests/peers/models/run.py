# SPDX-License-Identifier: Apache-2.0
"""Trains random models, and compares `serve`, `score` and `models check` with each library's own
`predict`. A model counts as served if every request, row and metric is equal.

Fails if a result differs, if a command fails without a cause, or if too few models are served.
The directory of every model that is not served is kept: `commands` in it lists the commands, and
`case.json` has the requests and the expected results."""
import argparse
import atexit
import collections
import concurrent.futures
import dataclasses
import json
import logging
import os
import random
import re
import sys
import threading
import warnings
from typing import NamedTuple

from lab import Lab

# Before the libraries are imported: threads only slow tiny models down.
os.environ.update(OMP_NUM_THREADS="1", OPENBLAS_NUM_THREADS="1", MLFLOW_DISABLE_TELEMETRY="true",
                  MLFLOW_SUPPRESS_PRINTING_URL_TO_STDOUT="true", GIT_PYTHON_REFRESH="quiet",
                  MLFLOW_ENABLE_ARTIFACTS_PROGRESS_BAR="false")

from . import cases, commands, training  # noqa: E402
from .commands import EQUAL, REFUSED, STATES  # noqa: E402

SERVED_PERCENT_MIN = 95
# MLflow's active run and tracking address are global.
TRAINING = threading.Lock()


class Result(NamedTuple):
    number: int
    library: str
    traits: list
    outcomes: dict  # by command
    runtimes: list
    directory: str
    remedied: "Result | None" = None  # the same model, saved as the refusal advises

    @property
    def outcome(self):
        return commands.worst(self.outcomes.values())

    def is_wrong(self):
        return (self.outcome.state not in (EQUAL, REFUSED)
                or bool(self.remedied and self.remedied.outcome.state != EQUAL))

    def describe(self):
        lines = [f"{self.number} {self.library} {self.outcome.state} "
                 f"[{' '.join(self.runtimes)}] {' '.join(self.traits)}"]
        lines += [f"    {command} {outcome.state}: {outcome.detail}"
                  for command, outcome in self.outcomes.items() if outcome.state != EQUAL]
        lines += [f"    kept {self.directory}"] * bool(self.directory)
        if self.remedied:
            lines.append("    with its categories in the metadata: " + self.remedied.describe())
        return "\n".join(lines)


def try_model(number, rng, model, keep_refused, metadata=None):
    lab = Lab()
    lab.env["PATH"] = os.path.dirname(sys.executable) + os.pathsep + lab.env["PATH"]
    lab.env.pop("PYTHONPATH", None)
    with TRAINING:
        case = cases.make(lab, rng, model, metadata)
    # conda's LightGBM loads into winnow only with conda's libstdc++; without it, Python is used.
    libstdcxx = os.path.join(sys.prefix, "lib", "libstdc++.so.6")
    if model.library == "lightgbm" and os.path.exists(libstdcxx) and rng.random() < 0.7:
        lab.env["LD_PRELOAD"] = libstdcxx
        lab.write("commands", f"export LD_PRELOAD={libstdcxx}\n")
    lab.write("case.json", json.dumps(dataclasses.asdict(case)))
    result = Result(number, model.library, case.traits, *commands.run(lab, case), "")
    if result.is_wrong() or (keep_refused and result.outcome.state == REFUSED):
        atexit.unregister(lab.close)
        for process in lab.processes:
            process.kill()
        return result._replace(directory=lab.folder)
    lab.close()
    return result


def run_model(seed, number, library, keep_refused):
    rng = random.Random(f"{seed}/{number}")
    with TRAINING:
        model = training.TRAINERS[library](rng)
    result = try_model(number, rng, model, keep_refused)
    if model.dtypes and result.outcome.state == REFUSED and "categories" in result.outcome.detail:
        categories = {name: dtype.categories.tolist() for name, dtype in model.dtypes.items()}
        result = result._replace(
            remedied=try_model(number, rng, model, keep_refused, {"categories": categories}))
    print(result.describe(), flush=True)
    return result


def run_models(seed, libraries, jobs, keep_refused):
    """libraries: by the number of the model."""
    warnings.simplefilter("ignore")
    logging.disable(logging.WARNING)
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        return list(pool.map(lambda item: run_model(seed, *item, keep_refused), libraries.items()))


def counted(items):
    return ", ".join(f"{count} {item}" for item, count in collections.Counter(items).most_common())


def general_cause(message):
    """Without what differs between models: the process, names, rows, and the truncated end."""
    message = message.rpartition("the model process exited: ")[2]
    return re.sub(r"""'[^']*'|"[^"]*"|(?<=row )\d+|(?<=line )\d+""", "…", message)[:100]


def print_summary(results):
    print(f"\n{'':10}{'models':>10}" + "".join(f"{state:>10}" for state in STATES) + "  served by")
    for library in dict.fromkeys(result.library for result in results):
        own = [result for result in results if result.library == library]
        states = [result.outcome.state for result in own]
        print(f"{library:10}{len(own):10}" + "".join(f"{states.count(s):10}" for s in STATES),
              "", counted("+".join(r.runtimes) for r in own if r.outcome.state == EQUAL))
    causes = collections.Counter((result.library, general_cause(result.outcome.detail))
                                 for result in results if result.outcome.state == REFUSED)
    for (library, cause), count in causes.most_common():
        print(f"refused, {count} of {library}: {cause}")
    remedied = [result.remedied.outcome.state for result in results if result.remedied]
    if remedied:
        print(f"refused, then saved again with the categories in the metadata: {counted(remedied)}")
    unchecked = sum(list(result.outcomes) == ["serve", "score"] for result in results)
    print(f"without `models check`, which has no metrics for several outputs: {unchecked}")


def parse(arguments):
    parser = argparse.ArgumentParser(prog="peers.sh models", description=__doc__)
    parser.add_argument("--count", type=int, default=200, help="models (default 200)")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--only", nargs="+", default=[], metavar="NUMBER|LIBRARY",
                        help=f"run only these; the libraries are {', '.join(training.TRAINERS)}")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="concurrent models")
    return parser.parse_args(arguments)


def check_all(_lab, *arguments):
    options = parse(arguments)
    names = list(training.TRAINERS)
    libraries = {number: names[number % len(names)] for number in range(options.count)}
    libraries = {number: library for number, library in libraries.items()
                 if not options.only or {str(number), library} & set(options.only)}
    assert libraries, "no model matches --count and --only"
    results = run_models(options.seed, libraries, options.jobs, keep_refused=True)
    print_summary(results)
    wrong = [str(result.number) for result in results if result.is_wrong()]
    assert not wrong, (f"wrong results; repeat them with --seed {options.seed} "
                       f"--count {options.count} --only {' '.join(wrong)}")
    served = sum(result.outcome.state == EQUAL for result in results)
    report = f"{served} of {len(results)} models served, none differs"
    assert 100 * served >= SERVED_PERCENT_MIN * len(results), \
        f"{report}; {SERVED_PERCENT_MIN} % must be served"
    return report
