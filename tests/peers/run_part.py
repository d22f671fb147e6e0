# SPDX-License-Identifier: Apache-2.0
"""Runs one part and prints its report. run.py starts this in the part's environment."""
import importlib
import os
import sys
import tempfile

import lab
import parts

OFFLINE = {"HF_HUB_OFFLINE": "1", "HF_HUB_DISABLE_TELEMETRY": "1",
           "MLFLOW_DISABLE_TELEMETRY": "true", "WANDB_ERROR_REPORTING": "false"}


def remove_variables(sandbox, *prefixes):
    sandbox.env = {name: value for name, value in sandbox.env.items()
                   if not name.upper().startswith(prefixes)}


def use_new_account(sandbox, home):
    """winnow and the frameworks get their default directories, as on a user's first day."""
    remove_variables(sandbox, "WINNOW_", "XDG_", "HF_", "MLFLOW_", "HTTP_PROXY", "NO_PROXY")
    sandbox.env.update(OFFLINE, HOME=home)
    sandbox.home = sandbox.path(".winnow")


def main(name, *options):
    part = parts.PARTS[name]
    os.environ.update(OFFLINE)
    sandbox = lab.Lab()
    remove_variables(sandbox, "WANDB_", "PYTHON")
    sandbox.env.update(OFFLINE)
    module, function = part.check.rsplit(".", 1)
    with tempfile.TemporaryDirectory(prefix="winnow-user-") as home:
        if part.gate:
            use_new_account(sandbox, home)
        check = getattr(importlib.import_module(module), function)
        report = check(sandbox, *part.arguments, *options)
        sandbox.check_replay()
    print(report)


if __name__ == "__main__":
    main(*sys.argv[1:])
