# SPDX-License-Identifier: Apache-2.0
"""run.py RELEASE PROGRAM – the checks of scripts/compat.sh. RELEASE is a built source tree."""
import concurrent.futures
import os
import shutil
import sys
import tempfile
import time
import tomllib
import traceback
from pathlib import Path

import commands
import matrices
import mixed
import trial_inputs
from compare import apply_corrections
from harness import Workspace

CORRECTIONS = Path(__file__).with_name("corrections.toml")
SUBJECTS = [commands.writes, commands.reads, mixed.cluster, trial_inputs.values, mixed.http,
            trial_inputs.examples, commands.options, mixed.python, mixed.takeover, mixed.detached,
            mixed.rolling, matrices.matrix]


def load_corrections(names):
    """The entries, with only the patterns of the subjects in `names`."""
    entries = tomllib.loads(CORRECTIONS.read_text()).get("correction", [])
    known = {subject.__name__ for subject in SUBJECTS}
    for entry in entries:
        if not entry["reason"] or {check.split(":")[0] for check in entry["checks"]} - known:
            sys.exit(f"corrections.toml: {entry['checks']} needs a reason and known subjects")
    return [entry | {"checks": [check for check in entry["checks"] if check.split(":")[0] in names]}
            for entry in entries]


def main(release, program):
    by_name = {subject.__name__: subject for subject in SUBJECTS}
    names = os.environ.get("WINNOW_COMPAT_ONLY", "").split() or list(by_name)
    if not set(names) <= set(by_name):
        sys.exit(f"WINNOW_COMPAT_ONLY: the subjects are {', '.join(by_name)}")
    corrections = load_corrections(names)
    root = Path(tempfile.mkdtemp(prefix="compat-"))

    def run_subject(name):
        space, start = Workspace(root / name, release, program), time.monotonic()
        try:
            by_name[name](space)
        except Exception:
            space.fail("did not complete", traceback.format_exc())
        print(f"{name}: {space.checks} checks in {time.monotonic() - start:.0f} s", flush=True)
        return space.found

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        found = list(dict.fromkeys(sum(pool.map(run_subject, names), [])))
    unexplained, unused = apply_corrections(found, corrections)
    for difference in unexplained:
        print(f"FAILED {difference}")
    for pattern in unused:
        print(f"FAILED corrections.toml: '{pattern}' matches no difference")
    print(f"{len(unexplained) + len(unused)} failures; "
          f"{len(found) - len(unexplained)} differences are listed in corrections.toml")
    if os.environ.get("WINNOW_KEEP") == "1":
        print(f"kept {root}")
    else:
        shutil.rmtree(root)
    return 1 if unexplained or unused else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
