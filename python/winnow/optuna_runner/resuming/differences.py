# SPDX-License-Identifier: Apache-2.0
"""Collects how a resumed script differs from the interrupted one, for a single warning."""
from __future__ import annotations

from collections.abc import Iterable

from winnow.optuna_runner.script import notify, quoted

# Each is a clause of the warning, with a place for names.
VALUE = "the value of {} changed"
FILE = "the file {} changed"
DELETED = "the content of the deleted {} changed"
SETTING = "the setting {} changed"
CODE = "the code of {} changed"
ENVIRONMENT = "the environment variable {} changed"
UNRESTORED = "the trials' changes to {} are not restored"
REPEATED = "{} may have some entries twice, from trials that run again"
UNPICKLED = "the study has a string instead of {}, which cannot be pickled"
CUT_SHORT = "the callbacks and variables of trial {} were cut short"
READ_TOO_LATE = "the script read {} after a finished optimize, but later trials had changed it"
OLD_FORMAT = "the variables that an earlier release saved for sweep {} are not restored"

# Names by their clause.
Found = dict[str, list[str]]


def describe(found: Found) -> str:
    return "; ".join(clause.format(quoted(names)) for clause, names in found.items() if names)


class Differences:
    def __init__(self) -> None:
        self._found: Found = {}

    def add(self, clause: str, names: Iterable[str]) -> None:
        self._found[clause] = list(dict.fromkeys([*self._found.get(clause, ()), *names]))

    def report(self) -> None:
        if text := describe(self._found):
            notify(f"resuming with the earlier trials and settings, although {text}. If that "
                   "affects the results, start again with --new")
        self._found = {}
