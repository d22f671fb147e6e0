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


@contextlib.contextmanager
def uninterrupted() -> Iterator[None]:
    """Runs Python's handlers of SIGINT and SIGTERM after the block instead of inside it."""
    delays: dict[int, _Delay] = {}
    try:
        if threading.current_thread() is threading.main_thread():
            for number in (signal.SIGINT, signal.SIGTERM):
                handler = signal.getsignal(number)
                if callable(handler) and not isinstance(handler, _Delay):
                    delays[number] = _Delay(handler)
                    signal.signal(number, delays[number])
        yield
    finally:
        for signum, delay in delays.items():
            signal.signal(signum, delay.handler)
        for signum, delay in delays.items():
            if delay.pending:
                delay.handler(signum, None)
