# SPDX-License-Identifier: Apache-2.0
"""Starts an attempt for which no process is waiting."""
from __future__ import annotations

import os
import socket
import sys

from . import script, waiting
from .launcher import announce, hand_over, start_plainly
from .plan import Plan, project_modules
from .recorder import Recorder
from .request import Channel, Request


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
    plan.cut(step, message or "ended the waiting process")
    if message:  # a crash may have had another cause, such as a lack of memory
        plan.save()
    return None


def standard_modules() -> set[str]:
    """Those that the launcher has imported, and that would hide the project's."""
    directory = os.path.dirname(os.__file__)
    return {name for name, module in sys.modules.items()
            if str(getattr(module, "__file__", "")).startswith(f"{directory}/")}


def run(request: Request) -> None:
    if request.words[0] != "-m" and not os.path.isfile(request.words[0]):
        start_plainly(request, f"'{request.words[0]}' is not a file")
    for name in sorted(project_modules(request, []) & standard_modules()):
        start_plainly(request, f"the project's module '{name}' has the name of one of Python's")
    script.create_main(request)
    plan = Plan.load(request)
    if plan.is_new:
        announce("new interpreter: the script's imports were not known yet")
        Recorder(plan, request).install()
        script.run(request)
        return
    while plan.steps:
        if forked := fork_waiting_process(request, plan):
            script.run(forked)
            return
    start_plainly(request, plan.reason or "the script imports no library")
