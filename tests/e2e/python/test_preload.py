# SPDX-License-Identifier: Apache-2.0
"""Runs each program of preload_rows.py with and without run.preload, and compares the results.
Arguments select the rows whose names contain them."""
import concurrent.futures
import difflib
import importlib.util
import os
import re
import sys
import textwrap

from lab import Lab, equal
from preload_rows import (COMMANDS, LIBRARIES, PLAIN, PRELOADED, PRELUDE, SHARED, TRIALS, UNKNOWN,
                          row)

TAG = "winnow.preload"
# One cache, so that winnow's Python code is unpacked and compiled once.
COMMON = Lab()


def write_project(lab, case, preload):
    """Returns the sweep file. The name gives each script a plan of its own."""
    files = {"train.py": f"# {case.name}\n{PRELUDE}{case.program}\n",
             "../site-packages/plain.py": PLAIN, "../site-packages/lib.py": case.library,
             **case.files}
    for name, text in files.items():
        path = os.path.normpath(f"project/{name}")
        os.chmod(lab.write(path, text.replace("PYTHON", sys.executable)), 0o755)
    lab.env.update(case.env, PYTHONPATH=lab.path("site-packages"),
                   XDG_CACHE_HOME=COMMON.path("cache"))
    run = ", ".join(filter(None, [case.run, "preload: true" if preload else ""]))
    return lab.write("project/sweep.yaml", f"""sweep: 1
name: s
command: {case.command.replace("PYTHON", sys.executable)}
objective: {{metric: value}}
space: {{n: {{int: [0, {case.trials - 1}]}}}}  # in WINNOW_PARAM_N
search: {{sampler: grid}}
budget: {{failures: {{max: 1, first: 0}}}}
run: {{{run}}}
{case.keys}
""")


def describe(lab, case, number, log):
    """Returns what a user can see of a trial, and how it started."""
    trial = lab.json("show", f"s/{number}")
    lines = [f"{key}: {trial.get(key)}" for key in ("state", "value", "cause", "params")]
    lines += [str({name: value for name, value in trial.get(key, {}).items()
                   if not name.startswith(("mlflow.", "winnow.", "system/"))})
              for key in ("tags", "metrics")]
    lines += [f"{key}: {attempt.get(key)}" for attempt in trial["attempts_list"]
              for key in ("end", "exit_status", "signal") if attempt["end"] != "cancelled"]
    # The order of stdout and stderr is not defined.
    ends = [attempt["end"] for attempt in trial["attempts_list"]]
    lines.append("log: " + "\n".join(sorted(
        line for attempt, line in log if ends[int(attempt or 1) - 1] != "cancelled")))
    if "memory figures" in case.name:
        seconds, mebibytes = trial["cpu_ms"] / 1000, trial["memory_bytes"] / 2**20
        lines += ["cpu below 0.5 s" if seconds < 0.5 else f"cpu below 1 s: {seconds < 1}",
                  "memory below 100 MiB" if mebibytes < 100 else f"below 130: {mebibytes < 130}"]
    lines += [lab.winnow(*query.replace("REF", f"s/{number}").split()).out
              for query in case.queries]
    text = re.sub(r"held [0-9.]+MiB", "held more", "\n".join(lines))
    return text.replace(lab.folder, "/LAB"), trial["tags"].get(TAG, "")


def run_sweep(case, preload):
    lab = Lab()
    try:
        lab.winnow("run", write_project(lab, case, preload), "--slots", str(case.slots), "--cpus",
                   "2", "--no-bind", "--http", "none", "-q", status=None)
        logs = re.findall(r"^(\d+)(?:\.(\d+))?: (.*)", lab.winnow("logs", "s").out, re.M)
        return [describe(lab, case, number, [line for of, *line in logs if int(of) == number])
                for number in range(case.trials)]
    finally:
        lab.close()


def check_trial(name, fresh, preloaded, start, shows):
    difference = "\n".join(difflib.unified_diff(fresh[0].splitlines(), preloaded[0].splitlines(),
                                                "fresh", "preloaded", lineterm=""))
    assert not difference, f"{name}:\n{difference}"
    equal(fresh[1], "", f"{name}: the tag without the key")
    is_expected = preloaded[1] == start if start == PRELOADED else preloaded[1].startswith(start)
    assert is_expected, f"{name}: started as {preloaded[1]!r} instead of {start!r}"
    for pattern in shows:
        assert re.search(pattern, fresh[0]), f"{name}: no {pattern!r} in\n{fresh[0]}"


def check_row(case):
    if case.needs and importlib.util.find_spec(case.needs) is None:
        return print(f"skipped: {case.name}: {case.needs} is not installed")
    starts = case.start
    if isinstance(starts, str):
        starts = [UNKNOWN] + [starts] * (case.trials - 1)
    for number, results in enumerate(zip(run_sweep(case, False), run_sweep(case, True), starts)):
        check_trial(f"{case.name}, trial {number}", *results,
                    case.shows if number == case.trials - 1 else ())


def check_shared_rows(_):
    """Trial 0 records the imports, and each later one runs a row."""
    program = "".join(f"if N == {number}:\n{textwrap.indent(case.program, '    ')}\n"
                      for number, case in enumerate(SHARED, 1))
    shared = row("shared", program, trials=len(SHARED) + 1)
    for case, *results in zip(SHARED, run_sweep(shared, False)[1:], run_sweep(shared, True)[1:]):
        check_trial(case.name, *results, PRELOADED, case.shows)


def logs_of(case):
    """For results that cannot be equal. Returns the lab and each trial's log, with the key."""
    lab = Lab()
    lab.winnow("run", write_project(lab, case, True), "--slots", "1", "--http", "none", "-q")
    return lab, [lab.winnow("logs", f"s/{number}").out.replace("value=0\n", "")
                 for number in range(case.trials)]


def check_random_numbers(name):
    if importlib.util.find_spec("numpy") is None:
        return print("skipped: random numbers: numpy is not installed")
    lab, logs = logs_of(row(name, """
import random, numpy.random
print(random.random(), numpy.random.rand(), numpy.random.default_rng().random())
random.seed(1)
numpy.random.seed(1)
print(random.random(), numpy.random.rand())
""", trials=4))
    equal(len({word for log in logs for word in log.split()[:3]}), 12, "unseeded numbers")
    equal({log.splitlines()[1] for log in logs}, {"0.13436424411240122 0.417022004702574"})
    equal([lab.json("show", f"s/{n}")["tags"][TAG] for n in (1, 2, 3)], [PRELOADED] * 3)


def check_one_import_and_reproduce(name):
    lab, logs = logs_of(row(name, "print(plain.pid, plain.pid == os.getpid())",
                            trials=4))
    equal([log.split()[1] for log in logs], ["True", "False", "False", "False"])
    equal(len({log.split()[0] for log in logs[1:]}), 1, "waiting processes")
    for trial, start in ("s/0", UNKNOWN), ("s/3", PRELOADED):
        explanation = lab.winnow("explain", trial).out
        assert re.search(f"^start +{start}$", explanation, re.M), explanation
    lab.winnow("reproduce", "s/3", "--http", "none", "-q")
    equal(lab.winnow("logs", "s-3-again/0").out.split()[-1], "True", "imported by the reproduction")
    assert TAG not in lab.json("show", "s-3-again/0")["tags"]


def check_generators_of_a_library(name):
    numpy = importlib.util.find_spec("numpy") is not None
    makers = ["random.Random"] + ["numpy.random.default_rng", "numpy.random.RandomState"] * numpy
    lab, logs = logs_of(row(name, """
import lib
print(*(generator.random() for generator in lib.unseeded))
print(*(generator.random() for generator in lib.seeded))
""", library=f"""import random{", numpy" * numpy}
unseeded = [make() for make in [{", ".join(makers)}]]
seeded = [make(1) for make in [{", ".join(makers)}]]
""", trials=4))
    equal(len({word for log in logs for word in log.splitlines()[0].split()}), 4 * len(makers))
    equal(len({log.splitlines()[1] for log in logs}), 1, "seeded numbers")
    equal(lab.json("show", "s/3")["tags"][TAG], PRELOADED)


def check_first_trial_without_imports(name):
    """As when it is killed at its start."""
    case = row(name, "", trials=3, files={"train.py": """import os
if os.environ["WINNOW_TRIAL"] == "0":
    os._exit(print("value=0", flush=True) or 0)
import plain
print("value=1")
"""})
    lab, _ = logs_of(case)
    equal([lab.json("show", f"s/{n}")["tags"][TAG] for n in range(3)],
          [UNKNOWN, UNKNOWN, PRELOADED])


def main():
    checks = [(check.__name__, check, check.__name__) for check in (
        check_shared_rows, check_random_numbers, check_one_import_and_reproduce,
        check_generators_of_a_library, check_first_trial_without_imports)]
    checks += [(case.name, check_row, case) for case in TRIALS + COMMANDS + LIBRARIES]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        futures = {name: pool.submit(check, argument) for name, check, argument in checks
                   if any(word in name for word in sys.argv[1:] or [""])}
    for name, future in futures.items():
        print(f"FAILED {name}: {future.exception()!r}".replace("\\n", "\n")
              if future.exception() else f"ok {name}")
    sys.exit(any(future.exception() for future in futures.values()))


main()
