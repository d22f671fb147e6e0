# SPDX-License-Identifier: Apache-2.0
"""Continues a stored study in a new run of the script that called `minimize`.

`study_choice.open_study` finds the study, and `function_check.FunctionCheck` tells what differs
from the run that began it, and what the script lacks of the earlier trials.
"""

__all__ = ["function_check", "study_choice", "trial_files"]
