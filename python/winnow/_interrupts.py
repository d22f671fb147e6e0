# SPDX-License-Identifier: Apache-2.0
"""Delays Ctrl-C and TERM while a request and its bookkeeping are under way."""
from __future__ import annotations

import contextlib
import signal
import threading
from collections.abc import Callable, Iterator
from types import FrameType
from typing import Any


class _Delay:
    """A signal handler that holds back the first signal, and passes on any further one."""

    def __init__(self, handler: Callable[[int, FrameType | None], Any]) -> None:
        self.handler = handler
        self.pending = False

    def __call__(self, number: int, frame: FrameType | None) -> None:
        self.pending = not self.pending
        if not self.pending:
            self.handler(number, frame)


_delays: dict[int, _Delay] = {}


def restore_handlers() -> dict[int, _Delay]:
    """Ends the delay. A process that is forked inside uninterrupted() must call this."""
    delays = dict(_delays)
    _delays.clear()
    for number, delay in delays.items():
        signal.signal(number, delay.handler)
    return delays


@contextlib.contextmanager
def uninterrupted() -> Iterator[None]:
    """Runs Python's handlers of SIGINT and SIGTERM after the block instead of inside it."""
    if _delays or threading.current_thread() is not threading.main_thread():
        yield
        return
    try:
        for number in (signal.SIGINT, signal.SIGTERM):
            if callable(handler := signal.getsignal(number)):
                _delays[number] = _Delay(handler)
                signal.signal(number, _delays[number])
        yield
    finally:
        for signum, delay in restore_handlers().items():
            if delay.pending:
                delay.handler(signum, None)
