# SPDX-License-Identifier: Apache-2.0
"""Delays SIGTERM from the end of a trial until its callbacks have run and its variables are saved.
A script that died in between could not be resumed exactly.

Python runs signal handlers only between its own instructions. The signal therefore keeps its
default action while an objective, which may stay in native code, runs in the main thread.
"""
from __future__ import annotations

import contextlib
import ctypes
import os
import signal
import threading
from collections.abc import Callable, Iterator

# Slurm and Kubernetes send SIGKILL after 30 s by default.
DELAY_S_MAX = 20.0


def _terminate() -> None:
    """In any thread, unlike signal.signal."""
    ctypes.pythonapi.PyOS_setsig(signal.SIGTERM, None)
    os.kill(os.getpid(), signal.SIGTERM)


class _Delay:
    """The signal handler."""

    def __init__(self, on_request: Callable[[], object]) -> None:
        self._on_request = on_request
        self.is_requested = False

    def __call__(self, *_: object) -> None:
        if not self.is_requested:
            self.is_requested = True
            threading.Timer(DELAY_S_MAX, _terminate).start()
            self._on_request()


def _current_delay() -> _Delay | None:
    handler = signal.getsignal(signal.SIGTERM)
    return handler if isinstance(handler, _Delay) else None


def is_requested() -> bool:
    return (delay := _current_delay()) is not None and delay.is_requested


def is_handled_by_script() -> bool:
    return callable(signal.getsignal(signal.SIGTERM)) and _current_delay() is None


def _restore_default() -> None:
    if _current_delay() is not None:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


os.register_at_fork(after_in_child=_restore_default)


@contextlib.contextmanager
def delayed(on_request: Callable[[], object] = lambda: None) -> Iterator[None]:
    """In the main thread. It leaves the script's own handler alone."""
    delay = _Delay(on_request)
    if signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
        signal.signal(signal.SIGTERM, delay)
    try:
        yield
    finally:
        if _current_delay() is delay:
            _restore_default()
        if delay.is_requested:
            _terminate()
