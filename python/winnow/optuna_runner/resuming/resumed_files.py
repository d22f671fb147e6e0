# SPDX-License-Identifier: Apache-2.0
"""Holds back a resumed script's changes to existing files until it has caught up with the first
run. That has made them already, and its trials have added to those files since."""
from __future__ import annotations

import atexit
import contextlib
import filecmp
import functools
import math
import os
import shutil
import sys
from typing import Any

from winnow._changes.data_files import changed_data, file_time, modified_time
from winnow._changes.reads import ReadObserver
from winnow._changes.run_times import split_run_times
from winnow.optuna_runner.resuming.backups import Backups
from winnow.optuna_runner.resuming.generated_files import GeneratedFiles
from winnow.optuna_runner.script import CannotResume, quoted
from winnow.optuna_runner.script_files import OpenFiles, installed_files
from winnow.optuna_runner.state import Run, read_pickle


class ResumedFiles:
    def __init__(self, run: Run, script: OpenFiles) -> None:
        self._run = run
        self._script = script
        self._watching = contextlib.ExitStack()
        self._opened: list[str] = []
        self._later_calls: list[dict[str, Any]] = []
        self._journals: set[str] = set()
        self._databases: set[str] = set()
        self._backups: Backups | None = None
        self.started = file_time()
        self.generated = GeneratedFiles(run, script)
        self.is_active = False

    @property
    def _private(self) -> str:
        return os.path.join(self._run.directory, "copies")

    def back_up(self, home: str) -> None:
        """Before reads are observed, or these files would count as the script's inputs."""
        self._backups = Backups(self._run, home)

    def protect(self, home: str) -> None:
        files, calls = installed_files(), self._run.record["calls"]
        self._since: float = calls[0].get("start", 0)
        shutil.rmtree(self._private, ignore_errors=True)
        os.makedirs(self._private)
        for name in [name for call in calls for name in call["sweeps"]][-1:]:
            job = read_pickle(os.path.join(self._run.directory, name, "job"))
            files.directories = job.get("directories", set())
            self._script.directories |= files.directories  # For the next resume.
        files.links = calls[0].get("links", {})
        files.exempt = (os.path.realpath(os.path.join(home, "optuna")),)
        files.protect(self._private, is_driver_host=True)
        self.is_active = True
        atexit.register(self._remove_unused_directories, os.getpid())

    def exempt_journals(self, optuna: Any) -> None:
        """A journal storage reads back what it appends."""
        def unprotected(original: Any) -> Any:
            @functools.wraps(original)
            def append_logs(backend: Any, logs: Any) -> Any:
                self._journals.add(os.path.realpath(backend._file_path))
                with installed_files().paused():
                    return original(backend, logs)
            return append_logs

        if self.is_active:
            journal = getattr(optuna.storages, "journal", None)
            backend = (getattr(journal, "JournalFileBackend", None)
                       or optuna.storages.JournalFileStorage)
            backend.append_logs = unprotected(backend.append_logs)

    def note_storage(self, storage: Any) -> None:
        """The script and winnow may both update the database of a study."""
        engine = getattr(getattr(storage, "_backend", storage), "engine", None)
        if engine is not None and engine.url.database:
            self._databases.add(os.path.realpath(engine.url.database))

    def check_backups(self) -> None:
        if self._backups is None:
            return
        if "mlflow" in sys.modules:
            uri = sys.modules["mlflow"].get_tracking_uri()
            self._databases.add(os.path.realpath(uri.removeprefix("sqlite:///")))
        self._backups.close((*self._databases, *self._journals))
        self._backups = None

    def _is_untouched(self, path: str) -> bool:
        """Whether nothing has written it since the first optimize began."""
        return (modified_time(path) or math.inf) < self._since

    def pass_call(self, next_call: int) -> None:
        """After a finished call, the script must see what its trials wrote."""
        if self.is_active:
            files = installed_files()
            files.copies = {path: copy for path, copy in files.copies.items()
                            if self._is_untouched(path)}
            files.directories |= self._script.directories  # Their names may have the same second.
            self._later_calls = self._run.record["calls"][next_call:]
            files.links = self._later_calls[0].get("links", {}) if self._later_calls else {}
            self._opened = self._watching.enter_context(ReadObserver().opened_files())

    def outdated_reads(self) -> list[str]:
        """The files that it has read since that call, but that later trials have written."""
        self._watching.close()
        if not self.is_active:
            return []
        own = {*installed_files().copies, *self._journals}
        return [path for path in self._opened if os.path.realpath(path) not in own and any(
            call.get("start", math.inf) <= (modified_time(path) or 0) < call.get("end", math.inf)
            for call in self._later_calls)]

    def check_generated(self, digests: dict[str, str]) -> None:
        """The script sees its own copies of these data files, but trials get the real ones."""
        if not self.is_active:
            return
        files = installed_files()
        with files.paused():
            changed = changed_data({path: digest for path, digest in digests.items()
                                    if os.path.realpath(path) in files.copies})
        if changed:
            raise CannotResume(f"an edit or another run has changed {quoted(changed)}, which the "
                               "script generates; move that away to resume")

    def write_generated(self) -> None:
        if self._backups is not None:
            for path in self.generated.write_replaced():
                self._backups.discard(path)

    def note_writes(self) -> None:
        if not self.is_active:
            self.generated.forget_changed()

    def _unchanged_inputs(self) -> set[str]:
        """The remaining trials must find the data and the times that the earlier ones had."""
        call = self._run.record["calls"][-1]
        configs = call.get("configs", {})
        return set(map(os.path.realpath,
                       [*call.get("data", {}), *(configs.keys() - changed_data(configs))]))

    def release(self) -> None:
        if not self.is_active:
            return
        self.check_backups()
        files = installed_files()
        held = files.open_copies()
        for file, path in held.items():
            if not self._is_untouched(path) and os.path.getsize(path) > file.tell():
                raise CannotResume(f"the script has opened '{os.path.relpath(path)}' again, to "
                                   "which the trials had written")
        data = self._unchanged_inputs()
        with files.paused():  # After an edit, the script may write something else.
            for path, copy in files.copies.items():
                is_due = path in held.values() or (self._is_untouched(path) and path not in data)
                if is_due and os.path.isfile(copy) and not filecmp.cmp(copy, path, shallow=False):
                    shutil.copyfile(copy, path)
        files.release()
        for file, path in held.items():
            descriptor = os.open(path, os.O_RDWR)
            os.lseek(descriptor, os.lseek(file.fileno(), 0, os.SEEK_CUR), os.SEEK_SET)
            os.dup2(descriptor, file.fileno(), inheritable=False)
            os.close(descriptor)
        self.is_active = False
        self.discard()

    def created(self) -> list[str]:
        """New files are not held back, since other programs may need them."""
        return sorted(map(os.path.relpath, filter(os.path.isfile, installed_files().created)))

    def _remove_unused_directories(self, pid: int) -> None:
        """Those that the repeated setup has named by the time, and that have stayed empty."""
        for path in sorted(installed_files().created, reverse=True):
            if os.getpid() == pid and split_run_times(path)[1]:
                with contextlib.suppress(OSError):
                    os.rmdir(path)

    def discard(self) -> None:
        self.check_backups()
        shutil.rmtree(self._private, ignore_errors=True)
