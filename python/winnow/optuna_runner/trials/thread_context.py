# SPDX-License-Identifier: Apache-2.0
"""Gives a trial in a thread what a process has only once: environment variables and output."""
from __future__ import annotations

import contextlib
import contextvars
import functools
import io
import os
import subprocess
import sys
from collections.abc import Callable, Iterator, MutableMapping
from typing import Any

from winnow.optuna_runner.script_files import THREAD_USES, FileUses, installed_files
from winnow.optuna_runner.trials import agent, server

_variables: contextvars.ContextVar[dict[bytes, bytes]] = contextvars.ContextVar("variables")
_logs: contextvars.ContextVar[list[io.TextIOWrapper]] = contextvars.ContextVar("logs")


class _Environment(MutableMapping[bytes, bytes]):
    """The content of os.environ: that of the process, and the variables of the current trial.
    One that a trial sets, such as CUDA_VISIBLE_DEVICES, is in both."""

    def __init__(self, shared: dict[bytes, bytes]) -> None:
        self._shared = shared

    def _holder(self, name: bytes) -> dict[bytes, bytes]:
        return own if name in (own := _variables.get({})) else self._shared

    def copy(self) -> dict[bytes, bytes]:
        return {**self._shared, **_variables.get({})}

    def __getitem__(self, name: bytes) -> bytes:
        return self._holder(name)[name]

    def __setitem__(self, name: bytes, value: bytes) -> None:
        own = _variables.get({})
        if name in self._shared or name not in own:
            self._shared[name] = value
        own[name] = value

    def __delitem__(self, name: bytes) -> None:
        del self._holder(name)[name]
        self._shared.pop(name, None)

    def __iter__(self) -> Iterator[bytes]:
        return iter(self.copy())

    def __len__(self) -> int:
        return len(self.copy())


def _write(original: Callable[[str], int], stream: int, text: str) -> int:
    count = original(text)
    with contextlib.suppress(LookupError, OSError, ValueError):  # No trial, or it has ended.
        _logs.get()[stream].write(text)
    return count


@functools.cache
def _install() -> None:
    """Changes the streams themselves, because log handlers have kept them."""
    @functools.wraps(original := subprocess.Popen.__init__)
    def start_process(*args: Any, **kwargs: Any) -> None:
        if _variables.get({}) and kwargs.get("env") is None:
            kwargs["env"] = dict(os.environ)
        original(*args, **kwargs)

    setattr(subprocess.Popen, "__init__", start_process)
    setattr(os.environ, "_data", _Environment(getattr(os.environ, "_data")))
    for number, stream in enumerate((sys.__stdout__, sys.__stderr__)):
        if stream is not None:
            setattr(stream, "write", functools.partial(_write, stream.write, number))
    installed_files()


class ThreadContext:
    def __init__(self, trial: server.DelegatedTrial) -> None:
        _install()
        self.uses = FileUses()
        self._variables = trial.own_variables()
        readers, writers = zip(os.pipe(), os.pipe())
        # A system call between a text and its newline would let other threads print there.
        self._logs = [io.TextIOWrapper(io.BufferedWriter(io.FileIO(writer, "w")), "utf-8",
                                       "replace", line_buffering=True) for writer in writers]
        trial.send_output(list(readers))
        for reader in readers:
            os.close(reader)

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """For the calling thread only."""
        encoded = {os.fsencode(name): os.fsencode(text) for name, text in self._variables.items()}
        tokens: list[Any] = [agent.THREAD_ENVIRONMENT.set(self._variables), _variables.set(encoded),
                             _logs.set(self._logs), THREAD_USES.set(self.uses)]
        try:
            yield
        finally:
            for token in tokens:
                token.var.reset(token)

    def close(self) -> None:
        for log in self._logs:
            with contextlib.suppress(OSError):  # The trial was stopped.
                log.close()
