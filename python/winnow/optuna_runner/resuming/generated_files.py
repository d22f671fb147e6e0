# SPDX-License-Identifier: Apache-2.0
"""Tracks the files that only the script's setup has written, such as a config for the final
training. If another run replaces one, a resume must write it again instead of holding that back."""
from __future__ import annotations

import os
import shutil
import tempfile
from typing import Any

from winnow._changes.data_files import FILES_MAX, modified_time, starts_with, timestamped
from winnow.optuna_runner.script import notify
from winnow.optuna_runner.script_files import OpenFiles, installed_files
from winnow.optuna_runner.state import Run


class GeneratedFiles:
    def __init__(self, run: Run, script: OpenFiles) -> None:
        self._run = run
        self._script = script
        self._written: set[str] = set()
        script.observers["generated"] = self._on_open
        script.rename_observers["generated"] = self._add

    @property
    def _times(self) -> dict[str, float | None]:
        """When the setup wrote them, by their real paths."""
        times: dict[str, float | None] = self._run.record.get("generated", {})
        return times

    def _add(self, name: Any) -> None:
        if len(self._written) < FILES_MAX:
            self._written.add(os.path.realpath(os.fsdecode(name)))

    def _on_open(self, file: Any, _is_new: bool) -> None:
        if "w" in file.mode:
            self._add(file.name)

    def end_setup(self) -> None:
        """At each call of optimize. Files that are still open are logs."""
        self._script.rename_observers.pop("generated", None)
        if self._script.observers.pop("generated", None) and not self._run.record["calls"]:
            logs = {os.path.realpath(os.fsdecode(file.name)) for file in self._script.flush()
                    if not isinstance(file.name, int)}
            paths = list(filter(modified_time, self._written - logs))
            self._run.record.update(generated={path: modified_time(path) for path in paths},
                                    generated_stamps=timestamped(paths))

    def timestamped(self) -> dict[str, str]:
        digests = self._run.record.get("generated_stamps", {})
        return {os.path.relpath(path): digests[path] for path in digests if path in self._times}

    def _changed(self) -> list[str]:
        return [path for path, known in self._times.items() if modified_time(path) != known]

    def forget_changed(self) -> None:
        """After trials or later code have run, whose writes must be kept."""
        if changed := self._changed():
            for path in changed:
                del self._times[path]
            self._run.save()

    def write_replaced(self) -> list[str]:
        """Returns their paths. Lines that were only appended may be those of a killed trial."""
        files, written = installed_files(), []
        for path in filter(modified_time, self._changed()):
            if path in files.copies and not starts_with(path, files.copies[path]):
                with files.paused():
                    directory = tempfile.mkdtemp(prefix="backup-", dir=self._run.directory)
                    shutil.copy(path, directory)
                    shutil.copyfile(files.copies[path], path)
                notify(f"the script has written '{os.path.relpath(path)}' again; the version from "
                       f"another run or an edit is in '{os.path.relpath(directory)}'")
                self.note_rewrite(path)
                written.append(path)
        return written

    def note_rewrite(self, path: str) -> None:
        if (real := os.path.realpath(path)) in self._times:
            self._times[real] = modified_time(real)
