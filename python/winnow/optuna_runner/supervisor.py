# SPDX-License-Identifier: Apache-2.0
"""Restarts the driver if a trial crashes in it, so that `catch` and `except` still apply."""
from __future__ import annotations

import contextlib
import json
import os
import resource
import signal
import tempfile
import threading
from collections.abc import Iterator
from typing import Any

from winnow._running import fork as _fork
from winnow.optuna_runner.script import notify
from winnow.optuna_runner.state import SweepDirectory

_FROM_KEYBOARD = {signal.SIGINT, signal.SIGQUIT}
_FORWARDED = {*_FROM_KEYBOARD, signal.SIGTERM, signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2}
_AWAITED = {*_FORWARDED, signal.SIGCHLD}


class Supervisor:
    def __init__(self) -> None:
        self._note, path = tempfile.mkstemp()
        os.unlink(path)
        tempfile.tempdir = None  # The script may still set TMPDIR.
        self._running: list[tuple[str, dict[str, Any]]] = []
        self._lock = threading.RLock()
        self._was_signalled = False
        self.crashed: SweepDirectory | None = None  # the sweep, in a restarted driver

    def _write_note(self) -> None:
        """Its first line counts, because a thread may crash at any moment."""
        with self._lock:
            os.pwrite(self._note, json.dumps(self._running).encode() + b"\n", 0)

    @contextlib.contextmanager
    def running(self, files: SweepDirectory, entry: dict[str, Any]) -> Iterator[None]:
        """`entry` becomes the trial's result if this process dies."""
        with self._lock:
            self._running.append((files.directory, entry))
        self._write_note()
        try:
            yield
        finally:
            self.forget(entry)

    def forget(self, entry: dict[str, Any]) -> None:
        with self._lock:
            self._running = [one for one in self._running if one[1] is not entry]
        self._write_note()

    def _wait(self, pid: int) -> int:
        while (ended := os.waitpid(pid, os.WNOHANG))[0] == 0:
            received = signal.sigwaitinfo(_AWAITED)
            if received.si_signo in _FORWARDED:
                self._was_signalled = True
                if received.si_code <= 0 or received.si_signo not in _FROM_KEYBOARD:
                    os.kill(pid, received.si_signo)
        return os.waitstatus_to_exitcode(ended[1])

    def _record_crash(self, status: int) -> bool:
        note = os.pread(self._note, os.fstat(self._note).st_size, 0)
        running = json.loads(note.partition(b"\n")[0] or "[]")
        if not running or self._was_signalled or -status in _FORWARDED:
            return False
        os.ftruncate(self._note, 0)
        cause = (f"signal {-status} ({signal.strsignal(-status)})" if status < 0
                 else f"exit status {status}")
        self.crashed = SweepDirectory(running[0][0])
        for _, entry in running:
            self.crashed.add_result({**entry, "cause": cause, "status": status or 1})
        indexes = " or ".join(str(entry["index"]) for _, entry in running)
        hint = "; if threads are the cause, --slots N uses processes" if len(running) > 1 else ""
        notify(f"trial {self.crashed.name}/{indexes} ended the script with {cause}{hint}")
        return True

    def start(self) -> None:
        """Returns only in child processes."""
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, _AWAITED)
        while (pid := os.fork()) != 0:
            if not self._record_crash(status := self._wait(pid)):
                _exit_like(status)
        _fork.die_with_parent()
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


def _exit_like(status: int) -> None:
    if status < 0:
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [-status])
        os.kill(os.getpid(), -status)
    os._exit(abs(status))
