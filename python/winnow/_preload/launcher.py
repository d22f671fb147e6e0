# SPDX-License-Identifier: Apache-2.0
"""The first process of an attempt. It has the trial forked and exits, or runs the script itself.

Most attempts need only this module and `request`, so the others are imported late.
"""
from __future__ import annotations

import os
import stat
import sys

from .request import Channel, Request

TYPE_CHECKING = False
if TYPE_CHECKING:
    import signal
    import socket
    from typing import NoReturn
else:
    import _signal as signal
    import _socket as socket

# As in agent/helper/preload.h.
LINK_FD = 3
WAITING_FD = 4
RESPONSE_SECONDS = 5
TAG = "winnow.preload"  # core/spec/python_command.h
_ENVIRONMENT = dict(os.environ)  # an Optuna script may change it before the announcement


def is_socket(descriptor: int) -> bool:
    try:
        return stat.S_ISSOCK(os.fstat(descriptor).st_mode)
    except OSError:
        return False


def can_hand_over() -> bool:
    """A parent would take this process's exit for the end of the script. uv then only exits too,
    unless it has a temporary environment to remove."""
    if os.getsid(0) == os.getppid() and "UV" in os.environ and "/.tmp" not in sys.prefix:
        return os.path.realpath(f"/proc/{os.getppid()}/exe") == os.path.realpath(os.environ["UV"])
    return os.getsid(0) == os.getpid()


def announce(how: str, trial: int = 0, waiting: int = 0) -> None:
    """Names the trial's process to the helper, and records how it started for `winnow explain`."""
    if is_socket(LINK_FD):
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCONT])
        os.write(LINK_FD, b"%d %d" % (trial, waiting))
        os.close(LINK_FD)
        gets_response = os.getpgrp() == os.getsid(0)
        signal.sigtimedwait([signal.SIGCONT], RESPONSE_SECONDS if gets_response else 0)
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
    try:
        os.waitpid(os.posix_spawnp("winnow", ["winnow", "log", "tag", TAG, how], _ENVIRONMENT), 0)
    except OSError:
        pass  # the command has changed PATH


def hand_over(channel: Channel, pid: int, waiting: int, note: str) -> NoReturn:
    announce(f"preloaded, but only in part: {note}" if note else "preloaded", pid, waiting)
    channel.send("start")
    os._exit(0)


def await_trial(channel: Channel) -> tuple[int, str | None]:
    """Returns only if the waiting process ends: the step that it was importing, and its reason."""
    step = 0
    while isinstance(message := channel.receive(), int):
        step = message
    if isinstance(message, tuple):
        hand_over(channel, *message)
    channel.close()
    return step, message


def start_plainly(request: Request, reason: str) -> NoReturn:
    announce(f"new interpreter: {reason}")
    os.chdir(request.directory)
    os.execve(sys.executable, request.interpreter + request.words, _ENVIRONMENT)


def ask_waiting_process(request: Request) -> None:
    """Returns only if there is none, or if it does not suit this trial."""
    if not is_socket(WAITING_FD):
        return
    ours, theirs = socket.socketpair()
    channel = Channel(ours)
    waiting = socket.socket(fileno=WAITING_FD)
    descriptors = b"".join(fd.to_bytes(4, sys.byteorder) for fd in (theirs.fileno(), 1, 2))
    try:
        waiting.sendmsg([b"?"], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, descriptors)])
    except OSError:
        pass
    waiting.close()
    theirs.close()
    channel.send(vars(request))
    await_trial(channel)


def main(words: list[str]) -> None:
    request = Request(words)
    ask_waiting_process(request)
    if not is_socket(LINK_FD) or not can_hand_over():
        start_plainly(request, f"another program starts '{request.interpreter[0]}' as its child")
    try:
        from . import start
    except ImportError as error:
        start_plainly(request, f"this Python cannot import '{error.name}'")
    start.run(request)
