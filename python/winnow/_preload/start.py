# SPDX-License-Identifier: Apache-2.0
"""Starts an attempt for which no process is waiting."""
from __future__ import annotations

import os
import socket
import sys

from . import script, waiting
from .launcher import announce, hand_over, start_plainly
from .plan import Plan, modules_in, scripts
from .recorder import Recorder
from .request import Channel, Request, is_library_directory

# They only start the processes that train.
LAUNCHERS = ("torch.distributed.", "accelerate.commands.", "deepspeed.launcher.",
             "paddle.distributed.")


def project_modules(request: Request) -> set[str]:
    """The top-level names that the script would find before a library of the same name."""
    places = [os.path.dirname(os.path.realpath(path)) for path in scripts(request)[-1:]]
    places += [path for path in request.path if not is_library_directory(path)]
    return modules_in(places + [request.directory] * (request.words[0] == "-m"))


def fork_waiting_process(request: Request, plan: Plan) -> Request | None:
    """Returns a request in each trial that the new process forks. In the launcher, it returns only
    if that process has failed, with a shorter plan."""
    ours, theirs = socket.socketpair()
    if waiting.fork_orphan():
        ours.close()
        return waiting.serve(request, plan, Channel(theirs))
    theirs.close()
    channel = Channel(ours)
    step = 0
    while isinstance(message := channel.receive(), int):
        step = message
    if isinstance(message, tuple):
        hand_over(channel, *message)
    channel.close()
    module = plan.steps[step]["module"]
    plan.cut(module, message or "ended the waiting process")
    if message:  # a crash may have had another cause, such as a lack of memory
        plan.save_cut(module, message)
    return None


def run(request: Request) -> None:
    if request.words[0] != "-m" and not os.path.isfile(request.words[0]):
        start_plainly(request, f"'{request.words[0]}' is not a file")
    if request.words[0] == "-m" and request.words[1].startswith(LAUNCHERS):
        start_plainly(request, f"'{request.words[1]}' starts other processes")
    standard = os.path.dirname(os.__file__)
    for name in sorted(project_modules(request)):  # the launcher's imports would hide them
        if str(getattr(sys.modules.get(name), "__file__", "")).startswith(f"{standard}/"):
            start_plainly(request, f"the project's module '{name}' has the name of one of Python's")
    script.create_main(request)
    plan = Plan.load(request)
    if reason := plan.restarted.get(request.variables["WINNOW_RUN_ID"]):
        start_plainly(request, reason)
    if not plan.steps and not plan.reason:  # also if the first trial was killed too early
        announce("new interpreter: no imports of the script were known yet")
        Recorder(plan, request).install()
        script.run(request)
        return
    while plan.steps:
        if forked := fork_waiting_process(request, plan):
            script.run(forked)
            return
    start_plainly(request, plan.reason)
