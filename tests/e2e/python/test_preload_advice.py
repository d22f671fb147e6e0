# SPDX-License-Identifier: Apache-2.0
"""`winnow init` writes run.preload where it applies, and `winnow run` suggests it."""
import os
import sys

from lab import equal, main

ADVICE = "add 'preload: true'"
SCRIPT = """import argparse
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.01)
print(f"val_loss={parser.parse_args().lr}")
"""


def init_writes_the_key(lab):
    os.chmod(lab.write("train.py", f"#!{sys.executable}\n{SCRIPT}"), 0o755)
    lab.write("constants.py", "LR = 0.01\nprint(f'val_loss={LR}')\n")
    for words, applies in (([sys.executable, "train.py"], True),
                           ([sys.executable, "-m", "train"], True),
                           ([sys.executable, "constants.py"], True), (["./train.py"], False)):
        text = lab.winnow("init", "-o", "-", *words).out
        equal("preload: true" in text, applies, text)


def the_trial_of_init_records_the_imports(lab):
    lab.write("train.py", SCRIPT)
    lab.winnow("init", "--try", sys.executable, "train.py")
    lab.winnow("run", "sweep.yaml", "--set", "budget.trials=1", "--http", "none")
    equal(lab.json("show", "last/0")["tags"]["winnow.preload"], "preloaded")


def run_suggests_the_key(lab):
    lab.env["PYTHONPATH"] = lab.path("site-packages")
    lab.write("site-packages/heavy.py", "import time\ntime.sleep(2)\n")
    runs = []
    for name, program, more, count in (
            ("heavy", "import heavy", "", 1),
            ("light", "import time\ntime.sleep(2)", "", 0),
            ("declined", "import heavy", "run: {preload: false}", 0)):
        lab.write(f"{name}/train.py", f"{program}\nprint('value=1')\n")
        path = lab.write(f"{name}/sweep.yaml", f"""sweep: 1
name: {name}
command: {sys.executable} train.py {{x}}
objective: {{metric: value}}
space: {{x: {{int: [1, 5]}}}}
search: {{sampler: grid}}
{more}
""")
        runs.append((lab.start("run", path, "--slots", "5", "--cpus", "5", "--http", "none",
                               "--home", lab.path(f"{name}-home")), count))
    for run, count in runs:
        equal((run.wait(), run.err().count(ADVICE)), (0, count), run.err())


main(init_writes_the_key, the_trial_of_init_records_the_imports, run_suggests_the_key)
