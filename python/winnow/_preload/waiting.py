# SPDX-License-Identifier: Apache-2.0
"""The process that has imported a script's libraries, and forks a trial for each request."""
from __future__ import annotations

import contextlib
import ctypes
import gc
import importlib
import os
import signal
import socket
import sys
import tempfile
import warnings
from collections.abc import Iterator
from typing import NoReturn

from . import trial
from .imports import Conflict, Imports
from .launcher import LINK_FD
from .plan import Plan
from .request import Channel, Request
from .setup import COMMAND, Setup

# Trials have found so many more modules to import that a new waiting process pays.
GROWTH = 1.05
PR_SET_PDEATHSIG = 1


def fork_orphan() -> bool:
    """True in the new process, once the helper has become its parent."""
    reading, writing = os.pipe()
    with warnings.catch_warnings():  # about the threads that Imports has found harmless
        warnings.simplefilter("ignore")
        if (middle := os.fork()) == 0 and os.fork() != 0:
            trial.remove_openmp_file()
            os._exit(0)
    if middle != 0:
        os.waitpid(middle, 0)
    os.close(writing)
    if middle == 0:
        os.read(reading, 1)
        os.setsid()
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)  # as agent/helper/spawn.c does
    os.close(reading)
    return middle == 0


@contextlib.contextmanager
def capturing() -> Iterator[None]:
    with tempfile.TemporaryFile() as stdout, tempfile.TemporaryFile() as stderr:
        tempfile.tempdir = None  # the script may still set TMPDIR
        os.dup2(stdout.fileno(), 1)
        os.dup2(stderr.fileno(), 2)
        yield
    with open(os.devnull, "wb") as null:
        os.dup2(null.fileno(), 1)
        os.dup2(null.fileno(), 2)


def import_libraries(request: Request, plan: Plan, channel: Channel) -> trial.Preloaded:
    """Sends the number of each step before it starts, so that the launcher knows what crashed."""
    for name in request.variables:
        os.environ.pop(name, None)
    if request.words[:2] == COMMAND:
        importlib.import_module("winnow.optuna_runner.script_files").installed_files()
    imports = Imports(plan, request)
    with capturing(), imports.observing():
        for index in range(len(plan.steps)):
            channel.send(index)
            imports.load(index)
    trial.remove_openmp_file()
    os.chdir("/")  # the trial's copy of the project is about to be deleted
    preloaded = trial.Preloaded(imports, [path for path in sys.path if path not in request.path])
    gc.collect()
    gc.freeze()  # or each trial's collector would copy all their pages
    return preloaded


def is_current(plan: Plan, request: Request) -> bool:
    saved = Plan.load(request)
    if saved.is_new or saved.file != plan.file or not plan.matches(request):
        return False
    if saved.restarted != plan.restarted or request.variables["WINNOW_RUN_ID"] in saved.restarted:
        return False
    if saved.reason or plan.reason:
        return not saved.reason or len(saved.steps) >= len(plan.steps)
    return len(saved.steps) <= len(plan.steps) or saved.size <= plan.size * GROWTH


def leave() -> NoReturn:
    os._exit(1)  # the libraries' exit handlers are for the trials


def receive(link: socket.socket) -> tuple[Request, Channel, list[int]]:
    """Raises an exception if the helper or the launcher is gone."""
    connection, *outputs = socket.recv_fds(link, 1, 3)[1]
    channel = Channel(socket.socket(fileno=connection))
    request = Request.__new__(Request)
    vars(request).update(channel.receive())
    return request, channel, outputs


def fork_trials(first: Request, plan: Plan, channel: Channel, setup: Setup | None) -> Request:
    request, outputs, directory = first, [os.dup(1), os.dup(2)], os.getcwd()
    preloaded = import_libraries(first, plan, channel)
    link = socket.socket(fileno=LINK_FD)
    waiting = os.getpid()
    while not fork_orphan():
        channel.close()
        for descriptor in outputs:
            os.close(descriptor)
        request, channel, outputs = receive(link)
        if setup and (reason := setup.difference(request)):
            setup.give_up(reason)
            leave()
        # The objective's imports are known only now. A new process would repeat the setup.
        if setup and not preloaded.imports.steps and plan.matches(request):
            if len((saved := Plan.load(request)).steps) > len(plan.steps):
                os.chdir(directory)
                plan, preloaded = saved, import_libraries(first, saved, channel)
        if request.settings != first.settings or not is_current(plan, request):
            leave()
    link.close()
    channel.send((os.getpid(), waiting, "; ".join(filter(None, [plan.repeats_setup, plan.reason]))))
    trial.become(request, preloaded, outputs)
    if channel.receive() is None:  # the attempt was stopped meanwhile
        leave()
    channel.close()
    trial.begin(request, preloaded)
    return request


def serve(request: Request, plan: Plan, channel: Channel, setup: Setup | None) -> Request:
    """Returns only in the forked trials."""
    try:
        return fork_trials(request, plan, channel, setup)
    except Conflict as conflict:
        channel.send(str(conflict))
    except Exception:  # the launcher goes without this process
        pass
    leave()
