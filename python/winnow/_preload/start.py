# SPDX-License-Identifier: Apache-2.0
"""Starts an attempt for which no process is waiting."""
from __future__ import annotations

import os
import socket
import sys

from . import script, waiting
from .launcher import LINK_FD, announce, await_trial, start_plainly
from .plan import Plan, modules_in, scripts
from .recorder import Recorder
from .request import Channel, Request, is_library_directory
from .setup import COMMAND, Setup

# They only start the processes that train.
LAUNCHERS = ("torch.distributed.", "accelerate.commands.", "deepspeed.launcher.",
             "paddle.distributed.")
setup: Setup | None = None  # for optuna_runner/replay.py, which calls fork_after_setup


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
        return waiting.serve(request, plan, Channel(theirs), setup)
    theirs.close()
    step, message = await_trial(Channel(ours))
    if not plan.steps:
        start_plainly(request, "the waiting process has ended")
    module = plan.steps[step]["module"]
    plan.cut(module, message or "ended the waiting process")
    if message:  # a crash may have had another cause, such as a lack of memory
        plan.save_cut(module, message)
    return None


def fork_after_setup() -> dict[str, str]:
    """Returns a trial's variables in its process. If a fork is unsafe, that is the launcher."""
    assert setup is not None
    if reason := setup.fork_check.obstacle():
        setup.give_up(reason)
        announce(f"new interpreter: {setup.plan.repeats_setup}")
        return setup.request.variables
    forked = None
    with setup.preserved():
        while forked is None:
            forked = fork_waiting_process(setup.request, setup.plan)
    setup.enter(forked)
    return forked.variables


def run(request: Request) -> None:
    global setup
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
    if request.words[:2] == COMMAND and not plan.repeats_setup:
        os.set_inheritable(LINK_FD, False)
        setup = Setup(plan, request)
        script.run(request)
        return
    if not plan.steps and not plan.reason:  # also if the first trial was killed too early
        announce("new interpreter: no imports of the script were known yet")
        Recorder(plan, request).watch_writes().install()
        script.run(request)
        return
    while plan.steps:
        if forked := fork_waiting_process(request, plan):
            script.run(forked)
            return
    start_plainly(request, plan.reason)
