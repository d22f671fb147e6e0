# SPDX-License-Identifier: Apache-2.0
"""Runs the named parts, in the environment that scripts/peers.sh has prepared."""
import importlib
import os
import sys
import time
import traceback
from unittest import mock

import lab
import parts

# One command runs a whole sweep, and each trial imports its framework.
lab.DEADLINE_S = 3600.0


def run_part(part):
    module, function = part.check.rsplit(".", 1)
    sandbox = lab.Lab()
    sandbox.env = {name: value for name, value in sandbox.env.items()
                   if not name.startswith(("WANDB_", "PYTHON"))}
    sandbox.env.update(HF_HUB_OFFLINE="1", WANDB_ERROR_REPORTING="false")
    with mock.patch.dict(os.environ):  # MLflow's client exports its settings
        report = getattr(importlib.import_module(module), function)(sandbox, *part.arguments)
    sandbox.check_replay()
    return report


def main():
    failed = 0
    for name, part in parts.select(sys.argv[1:]).items():
        start = time.monotonic()
        try:
            result = f"ok {name}: {run_part(part)}"
        except Exception:
            traceback.print_exc()
            result = f"FAILED {name}"
            failed += 1
        print(f"{result} ({time.monotonic() - start:.0f} s)", flush=True)
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
