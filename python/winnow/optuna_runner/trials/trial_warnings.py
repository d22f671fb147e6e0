# SPDX-License-Identifier: Apache-2.0
"""Warns where the trials of a call of optimize may behave differently than under Optuna."""
from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from winnow.optuna_runner import variables
from winnow.optuna_runner.resuming.resume import CallRecord
from winnow.optuna_runner.script import QUOTED_MAX, notify, quoted

if TYPE_CHECKING:
    from winnow.optuna_runner.driver import Driver

# The share of the time that may be spent looking for variables that callbacks change.
CHECK_SHARE_MAX = 0.05

_TEXTS = {
    "inputs": "the value of {} differs between the script and trial {}. Code before optimize runs "
              "again for trials, without callbacks, and must give the same values: seed it, and "
              "pass what varies, such as a timestamp, as an argument of the script",
    "writes": "the objective writes to {}, which the script opened before optimize, so trial {} "
              "has only a private copy. Open the file in the objective",
    "callbacks": "a callback changed {} after trial {}, but trials run in their own processes, so "
                 "the objective does not see that. Pass values with study.set_user_attr",
    "replaced": "a callback replaced {} after trial {}, which has no effect until the next call "
                "of optimize. Call study.stop, and then optimize again",
    "attrs": "the objective reads {}, which changes while trials run, so trial {} and others may "
             "see old values. Use --slots 1 on this machine",
    "outputs": "the objective changes {}, but trial {} runs in another process, so the script does "
               "not see that. If it needs those changes, use --new {for_driver} with an empty "
               "study, or return numbers with trial.set_user_attr and models in a file for each "
               "trial",
    "overwritten": "trial {1} has overwritten {0}; put trial.number in file names, or pass "
                   "--slots 1",
    "shared": "the objective writes and reads back {}, so trial {} and others that run at the "
              "same time may get each other's results. Put trial.number in the name, or use "
              "--slots 1",
    "appended": "{} may have some entries twice, because trial {} was interrupted and ran again",
    "files": "{} changed while the study was running, and trial {} uses the new version",
    "constraint": "a library calls {} in trial {}, so only the study knows that constraint, and "
                  "winnow's sampler and best trial ignore it. Call it in the objective",
    "history": "the objective reads {}, but trial {} could not get all results of this call of "
               "optimize. Use a callback instead",
}


class TrialWarnings:
    """A `reference` is a trial's name in winnow."""

    def __init__(self, driver: Driver, study: Any, function: Any, call: CallRecord) -> None:
        self._driver = driver
        self._study = study
        self._function = function
        self._call = call
        self._started = time.monotonic()
        self._checking_s = 0.0
        self._used_files: dict[str, set[str]] = {"shared": set(), "overwritten": set()}

    def warn(self, kind: str, names: list[str], reference: str) -> None:
        """Each name appears once for a call of optimize, even if that is in a loop."""
        known = self._driver.warned_names[f"{kind} {self._call.signature['site']}"]
        if (new := [name for name in names if name not in known]) and len(known) <= QUOTED_MAX:
            known.update(new)
            notify(_TEXTS[kind].format(quoted(new), reference,
                                       for_driver=self._driver.options.for_driver))

    def check_result(self, trial: Any, result: dict[str, Any], unpickled: list[str],
                     reference: str) -> None:
        warn_once = self._driver.warn_once
        for kind, names in result.get("warnings", {}).items():
            # 0.6.0 stored some of these variables as "scratch".
            self.warn("outputs" if kind == "scratch" else kind, names, reference)
        if result.get("reran_subprocesses"):
            notify(f"trial {reference} was interrupted and ran again; if its subprocesses append "
                   "to files, those also have the entries of the interrupted attempt")
        if unpickled:
            warn_once("lost", f"{unpickled[0][:80]} cannot be pickled, so the study has "
                      "this string instead; define it outside the objective")
        for name in "number", *{"_trial_id"} & self._call.words:
            if result.get(name, real := getattr(trial, name)) != real:
                warn_once(name, f"trial.{name} was {result[name]} in the objective, but is {real} "
                          "in the storage, to which other trials were added")

    def check_stored(self, result: dict[str, Any], reference: str) -> None:
        """A resume cannot restore what the driver never had."""
        self.warn("outputs", result.get("warnings", {}).get("outputs", []), reference)

    def check_shared_files(self, result: dict[str, Any], reference: str) -> None:
        """For trials that run concurrently."""
        for kind, key in ("shared", "read_back"), ("overwritten", "written"):
            paths, used = result.get(key, []), self._used_files[kind]
            known = self._used_files["shared"] if kind == "overwritten" else ()
            self.warn(kind, [os.path.relpath(path) for path in paths
                             if path in used and path not in known], reference)
            used.update(paths)

    def _digests(self) -> dict[str, str]:
        start = time.monotonic()
        digests = variables.digests(variables.variables(self._function))
        self._checking_s += time.monotonic() - start
        return digests

    @contextlib.contextmanager
    def watching_callbacks(self, shares_variables: bool, reference: str) -> Iterator[None]:
        """Warns of changes that do not reach the trials."""
        parts = {name: getattr(self._study, name) for name in ("sampler", "pruner")}
        checks = self._checking_s <= CHECK_SHARE_MAX * (time.monotonic() - self._started)
        before = self._digests() if checks and not shares_variables else None
        yield
        if before is not None:
            self.warn("callbacks", variables.differences(before, self._digests()), reference)
        self.warn("replaced", [f"study.{name}" for name, part in parts.items()
                               if getattr(self._study, name) is not part], reference)
