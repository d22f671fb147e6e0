# SPDX-License-Identifier: Apache-2.0
"""Gives a trial's own execution of the script the text files that the driver had loaded, and warns
if other data has changed for the runs of `confirm` and `reproduce`."""
from __future__ import annotations

import contextlib
import fnmatch
import json
import os
import re
import shutil
import tempfile
import time
from typing import Any

from winnow._changes.data_files import NAMES_ONLY, changed_data, modified_time
from winnow._changes.run_times import is_clock_reading
from winnow.optuna_runner.inputs import INPUT_LIST, read_text
from winnow.optuna_runner.script import quoted
from winnow.optuna_runner.script_files import installed_files
from winnow.optuna_runner.state import SweepDirectory
from winnow.optuna_runner.trials import agent

CURRENT_MARK = "current"  # OPTUNA_CURRENT_MARK of agent/prepare/code_use.h
CHANGED_TAG = "winnow.files.changed"  # The coordinator makes it a warning of the sweep.


def is_rerun(files: SweepDirectory) -> bool:
    launched = read_text(files.path("launched"))  # `reproduce` starts another sweep.
    return os.environ.get("WINNOW_REPEAT", "1") != "1" or (
        launched not in (None, "", os.environ["WINNOW_SWEEP"]))


def _restore_text(name: str, text: str) -> None:
    """Python gets it by any path, and other programs in the trial's copy of the directory."""
    original = os.path.join(os.environ.get("WINNOW_ORIGINAL", "."), name)
    if read_text(original) == text:
        return
    with tempfile.NamedTemporaryFile(dir=os.environ["WINNOW_TMP"], delete=False) as stored:
        stored.write(text.encode())
    with contextlib.suppress(FileNotFoundError):
        shutil.copymode(original, stored.name)
        installed_files().substitute(original, stored.name)
    if not (copy := os.environ.get("WINNOW_COPY")):
        return
    directory = os.path.dirname(path := os.path.join(os.path.realpath(copy), name))
    # It may be a link to the user's own directory, and so may the file.
    if os.path.isdir(directory) and os.path.realpath(directory) == directory:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        shutil.copy(stored.name, path)


def _file_names(paths: list[str], group: str) -> list[str]:
    """Without their directories, which may be those of a working copy."""
    members = fnmatch.filter(paths, "*" + group.lstrip("./"))
    return sorted(os.path.basename(path) for path in members if "*" not in path)


class Rerun:
    def __init__(self, files: SweepDirectory) -> None:
        self._files = files
        self._directory = os.getcwd()
        self._started = int(time.time())
        self._setup_end = 0.0
        self._changed: list[str] = []
        self._groups: list[str] = []  # Those with other members now.
        self._digests: dict[str, str] = {}  # Of what the first runs have read.

    def _inputs(self) -> dict[str, Any]:
        files = self._files
        if (is_rerun(files) and files.has(CURRENT_MARK)) or not files.has(INPUT_LIST):
            return {}
        with open(files.path(INPUT_LIST), encoding="ascii") as file:
            return dict(json.load(file))

    def _texts(self) -> dict[str, str]:
        return {name: use["loaded"]["text"] for name, use in self._inputs().items()
                if isinstance(use.get("loaded"), dict)}

    def restore_texts(self) -> None:
        for name, text in self._texts().items() if is_rerun(self._files) else ():
            _restore_text(name, text)

    def restore_for_setup(self) -> None:
        """In a first run, the objective reads the current files, as it would in the driver."""
        for name, text in () if is_rerun(self._files) else self._texts().items():
            installed_files().set_text(name, text)

    def _is_data(self, value: Any, is_first_call: bool) -> bool:
        """Strings may have the time, and numbers and lists the results of earlier calls."""
        return hasattr(type(value), "shape") or (
            is_first_call and type(value) in (int, float, list, tuple)
            and not is_clock_reading(self._started, value))

    def _changed_in(self, top: str, names: list[str]) -> list[str]:
        paths = changed_data({os.path.join(top, name): self._digests[name] for name in names})
        return [os.path.relpath(path, top) for path in paths]

    def _has_only_moved(self, name: str, copy: str, top: str) -> bool:
        """A generated config may contain the working directory."""
        text = read_text(os.path.join(copy, name))
        if text is None or name not in self._digests:
            return False
        with tempfile.NamedTemporaryFile(dir=os.environ["WINNOW_TMP"], buffering=0) as moved:
            moved.write(os.fsencode(text.replace(os.path.realpath(copy), top)))
            return not changed_data({moved.name: self._digests[name]})

    def check_data(self, differing: dict[str, Any], is_first_call: bool) -> None:
        """`differing` has the objective's variables that had other values in the driver."""
        if not is_rerun(self._files) or not (inputs := self._inputs()):
            return
        self._setup_end = time.time()
        self._digests = {name: use["digest"] for name, use in inputs.items() if use.get("digest")}
        top = os.environ.get("WINNOW_ORIGINAL", self._directory)
        names = self._changed_in(top, [one for one in self._digests if not inputs[one]["loaded"]])
        if copy := os.environ.get("WINNOW_COPY"):  # The setup's subprocesses have written there.
            others = [one for one in self._digests if "*" not in one and one not in names]
            names += [one for one in self._changed_in(copy, others)
                      if not self._has_only_moved(one, copy, top)]
        self._groups = [name for name in names if self._digests[name].startswith(NAMES_ONLY)]
        self._changed = [name for name in names if name not in self._groups]
        self._changed += [name for name, value in differing.items()
                          if self._is_data(value, is_first_call)]

    def _differs_under_new_name(self, path: str) -> bool:
        """For a file that the setup has made with the current time in its path."""
        earlier = [digest for name, digest in self._digests.items()
                   if re.sub(r"\d", "", name) == re.sub(r"\d", "", path)]
        is_of_setup = self._started <= (modified_time(path) or 0) <= self._setup_end
        return bool(earlier) and is_of_setup and all(changed_data({path: one}) for one in earlier)

    def report_data(self, opened: list[str]) -> None:
        """The objective may have skipped the new files of a group."""
        earlier = list(self._digests)
        names = self._changed + [group for group in self._groups
                                 if _file_names(opened, group) != _file_names(earlier, group)]
        names += [path for path in opened
                  if path not in earlier and self._differs_under_new_name(path)]
        if names:
            agent.log("tag", CHANGED_TAG, f"the objective's data ({quoted(names)}) differs between "
                      "the first runs and later ones, so their results may not be comparable")
