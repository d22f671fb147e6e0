# SPDX-License-Identifier: Apache-2.0
"""The entry points: `driver OPTION... -- SCRIPT ARG...` and `trial DIRECTORY`.

`prepare` is like `driver`, but exits before it would run the script.
"""
from __future__ import annotations

import sys
from typing import Any


def main(words: list[str]) -> Any:
    if words[0] == "trial":
        from winnow.optuna_runner.trials.replay import run_trial
        run_trial(words[1])
    from winnow.optuna_runner.driver import run_driver
    end = words.index("--")
    return run_driver(words[1:end], words[end + 1:], only_prepares=words[0] == "prepare")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
