# SPDX-License-Identifier: Apache-2.0
"""Runs the script as the driver, and records what its trials must replay."""
from __future__ import annotations

import contextlib
import copy
import functools
import importlib.util
import os
import shutil
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

from winnow._preload.forking import ForkCheck
from winnow._program import WinnowError
from winnow._sweep_driver import query_home
from winnow.optuna_runner import seeds
from winnow.optuna_runner.codec import Codec
from winnow.optuna_runner.mlflow_runs import RunRecorder
from winnow.optuna_runner.script import (STORAGE_FUNCTIONS, Refused, after_import, notify,
                                         optimize_arguments, replace_function, run_script,
                                         user_traceback)
from winnow.optuna_runner.script_files import OpenFiles, installed_files
from winnow.optuna_runner.state import EXIT_FILE, Run, SweepDirectory, changed_files, read_pickle
from winnow.optuna_runner.supervisor import Supervisor
from winnow.optuna_runner.sweep_file import Options, record_sampler_arguments

OPTUNA_MAJOR_MIN = 3
# The system attribute that identifies a trial that the script added or enqueued.
ADDED = "winnow:added"


class Driver:
    """The state of the script's process, and its replacements for Optuna's functions."""

    def __init__(self, options: Options, argv: list[str], source: bytes) -> None:
        self.options = options
        self.argv = argv
        self.source = source
        self.supervisor = Supervisor()
        if options.can_use_driver:
            self.supervisor.start()
        options.new = options.new and self.supervisor.crashed is None
        self.started = int(time.time())
        self.fork_check = ForkCheck()
        self.run = Run(options.home, argv)
        self.events: list[dict[str, Any]] = []  # Calls of STORAGE_FUNCTIONS with their results.
        self.replayed: list[dict[str, Any]] = []  # Calls of optimize with the study afterwards.
        self.next_call = 0  # The position in the run's calls.
        self.distributions: dict[str, Any] = {}  # For the codecs, by the study's name.
        self.open_files = OpenFiles()
        self.mlflow = RunRecorder()
        self.active: Any = None  # The running call of optimize.
        self._resumed = False
        self._depth = 0
        self._added: dict[str, int] = {}
        self._present: dict[str, set[str]] = {}
        self._created_before: list[str] = []
        self._warned: set[str] = set()
        self._pid = os.getpid()

    def warn_once(self, kind: str, message: str) -> None:
        if kind not in self._warned:
            self._warned.add(kind)
            notify(message)

    def abandon_sweeps(self) -> None:
        """An unfinished sweep would continue with the home's next coordinator."""
        if self.supervisor.crashed is not None:  # Starting over could repeat the crash forever.
            raise Refused("cannot resume after the crash, because the script took another course; "
                          "pass --new --set run.preload=true to give each trial its own process")
        for name in self.run.unfinished_sweeps:
            with contextlib.suppress(WinnowError):  # It may have ended, or never started.
                query_home(self.options.home, "stop", name)
        for call in self.run.record.get("calls", []):
            call["done"] = True

    def _no_optuna(self) -> str:
        return (f"'{sys.executable}' has no Optuna; activate your environment, or name "
                f"its Python: winnow optuna PATH/bin/python {self.argv[0]}")

    def check_script(self) -> None:
        if importlib.util.find_spec("optuna") is None:
            raise Refused(self._no_optuna())
        try:
            compile(self.source, self.argv[0], "exec", dont_inherit=True)
        except (SyntaxError, ValueError) as error:
            raise Refused(f"cannot run '{self.argv[0]}': {error}") from None

    def open_run(self) -> None:
        changed = changed_files(self.run.record.get("files", {}))
        if changed and self.run.unfinished_sweeps and not self.options.new:
            raise Refused(f"'{changed[0]}' has changed since the run that was interrupted, and "
                          "their trials must not be mixed; restore the file to resume, or start "
                          "again with --new")
        self._resumed = bool(self.run.record) and not changed and not self.options.new
        if not self._resumed:
            self.abandon_sweeps()
            self.run.finish()
            self.run.begin(self.argv[0], self.source)
        elif not self.options.quiet:
            notify(f"resuming the interrupted run of '{self.argv[0]}'; --new starts again")
        for name in self.run.changed_environment() if self._resumed else ():
            notify(f"the environment variable {name} has changed since the interrupted run, whose "
                   "trials are kept; if that affects their results, use --new")
        self._created_before = list(self.run.record["created"])

    def snapshot(self, study: Any, codec: Codec) -> dict[str, Any]:
        trials = [codec.pack_trial(trial) for trial in study.get_trials(deepcopy=False)]
        return {**codec.pack_study(study), "trials": self.run.store(trials) if trials else None}

    @contextlib.contextmanager
    def _nested(self) -> Iterator[None]:
        self._depth += 1
        try:
            yield
        finally:
            self._depth -= 1

    def _create_study(self, original: Any, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        """A resumed run continues the studies that it created in a persistent storage."""
        from optuna.storages import InMemoryStorage
        name, storage = kwargs.get("study_name"), kwargs.get("storage", args[0] if args else None)
        if storage is None or isinstance(storage, InMemoryStorage) or len(args) > 3:
            return original(*args, **kwargs)
        earlier = next((created for created in self._created_before if created == name
                        or (name is None and created.startswith("no-name-"))), None)
        if earlier is not None:
            self._created_before.remove(earlier)
            return original(*args, **{**kwargs, "study_name": earlier, "load_if_exists": True})
        study = original(*args, **kwargs)
        self.run.record["created"].append(study.study_name)
        self.run.save()
        return study

    def _recording(self, name: str, original: Any) -> Any:
        @functools.wraps(original)
        def record(*args: Any, **kwargs: Any) -> Any:
            if self._depth or self.active is not None or os.getpid() != self._pid:
                return original(*args, **kwargs)
            codec = Codec()
            event = {"function": name, "name": kwargs.get("study_name")}
            try:
                with self._nested():
                    result = (self._create_study(original, args, kwargs)
                              if name == "create_study" else original(*args, **kwargs))
            except Exception as error:
                self.events.append({**event, "error": codec.pack(error)})
                raise
            if name in ("create_study", "load_study"):
                self.events.append({**event, "study": self.snapshot(result, codec)})
            else:
                self.events.append({**event, "result": codec.pack(result)})
            return result
        return record

    def _is_added_already(self, study: Any, trial: Any) -> bool:
        """Marks the trial, so that a resumed run does not add it to the storage again."""
        name = study.study_name
        self._added[name] = self._added.get(name, 0) + 1
        mark = f"{self.run.record['id']}/{self.next_call}/{self._added[name]}"
        trial.system_attrs = {**trial.system_attrs, ADDED: mark}
        if self._resumed and name not in self._present:
            self._present[name] = {known.system_attrs.get(ADDED)
                                   for known in study.get_trials(deepcopy=False)}
        return mark in self._present.get(name, ())

    def _protect_files(self) -> None:
        """After a crash, the script must not clear the directories that its trials have filled."""
        if (files := self.supervisor.crashed) is not None:
            installed_files().directories = read_pickle(files.path("job"))["directories"]
            installed_files().protect(files.directory, is_driver_host=True)

    def note_sweep(self, files: SweepDirectory) -> None:
        if self.supervisor.crashed is not None and self.supervisor.crashed.name == files.name:
            self.supervisor.crashed = None

    def _optimize(self, study: Any, arguments: dict[str, Any]) -> None:
        from winnow.optuna_runner.optimize import OptimizeCall
        if os.getpid() != self._pid or threading.current_thread() is not threading.main_thread():
            # An exit would make a process pool wait forever.
            raise WinnowError("Study.optimize in a thread or child process is not supported; "
                              "call it once from the main thread, and winnow runs the trials "
                              "in parallel")
        if self.supervisor.crashed is not None:
            installed_files().release()
        self.active = OptimizeCall(self, study, arguments)
        try:
            with self.open_files.shared_with_trials(), self.mlflow.paused():
                self.active.run()
        finally:
            self.active = None
            self._added.clear()
            self._present.clear()
            self._protect_files()

    def patch(self, optuna: Any) -> None:
        if int(optuna.__version__.partition(".")[0]) < OPTUNA_MAJOR_MIN:
            raise Refused(f"Optuna {optuna.__version__} is not supported; install version "
                          f"{OPTUNA_MAJOR_MIN} or later")
        optimize, ask, add_trial = optuna.Study.optimize, optuna.Study.ask, optuna.Study.add_trial

        @functools.wraps(optimize)
        def optimize_on_agents(study: Any, *args: Any, **kwargs: Any) -> None:
            in_main_thread = threading.current_thread() is threading.main_thread()
            if self.active is not None and (in_main_thread or self.active.is_in_objective()):
                optimize(study, *args, **kwargs)  # An inner study, or one in a callback.
            else:
                self._optimize(study, optimize_arguments(optimize, study, args, kwargs))

        @functools.wraps(ask)
        def refuse_ask(study: Any, *args: Any, **kwargs: Any) -> Any:
            if self.active is None or self.active.owns(study):
                raise Refused("Study.ask is not supported, because winnow runs only the trials "
                              "of Study.optimize; use that, or winnow.Study for ask and tell")
            return ask(study, *args, **kwargs)

        @functools.wraps(add_trial)
        def add_trial_once(study: Any, trial: Any) -> None:
            if self.active is None:
                trial = copy.copy(trial)
                if not self._is_added_already(study, trial):
                    add_trial(study, trial)
            elif not self.active.defer(study, trial):
                add_trial(study, trial)

        optuna.Study.optimize = optimize_on_agents
        optuna.Study.ask = refuse_ask
        optuna.Study.add_trial = add_trial_once
        record_sampler_arguments(optuna)
        for name in STORAGE_FUNCTIONS:
            replace_function(optuna, name, functools.partial(self._recording, name))

    def execute(self) -> Any:
        """Runs the script and returns its exit status."""
        seeds.seed_libraries(self.run.record["seed"])
        self.open_files.install()
        self._protect_files()
        after_import("mlflow", self.mlflow.patch)
        after_import("optuna", self.patch)
        status: Any = 0
        try:
            run_script(self.source, self.argv)
        except KeyboardInterrupt:
            if self.run.record["calls"]:
                notify("interrupted; run the same command again to resume")
            return 130
        except Refused as refusal:
            notify(refusal.message)
            status = refusal.code
        except SystemExit as request:
            status = request.code
        except Exception as error:
            sys.excepthook(type(error), error.with_traceback(user_traceback(error)),
                           error.__traceback__)
            status = 1
            if "optuna" not in sys.modules and importlib.util.find_spec("optuna") is None:
                notify(self._no_optuna())
        if os.getpid() == self._pid and not self.run.unfinished_sweeps:
            if EXIT_FILE:  # Before the run is forgotten, or the next job would repeat it.
                open(EXIT_FILE, "ab").close()
            self.run.finish()
        elif os.getpid() == self._pid and not status:
            notify("optimize was interrupted; run the same command again to resume")
        if not status and not self.replayed and not self.run.unfinished_sweeps:
            notify(f"'{self.argv[0]}' did not call Study.optimize in its main process, so winnow "
                   "ran no trials")
        return status


def run_driver(option_words: list[str], argv: list[str], only_prepares: bool) -> Any:
    try:
        if argv[0].endswith(".ipynb"):
            raise Refused("notebooks are not supported; convert it with "
                          "jupyter nbconvert --to script")
        with open(argv[0], "rb") as file:
            driver = Driver(Options(option_words), argv, file.read())
        if only_prepares:
            driver.check_script()
        driver.open_run()
    except OSError as error:
        if error.filename == argv[0] and shutil.which(argv[0]):
            notify(f"'{argv[0]}' is not a script here; a launcher goes first, as in: "
                   "uv run winnow optuna SCRIPT")
        else:
            notify(f"cannot open '{error.filename}': {error.strerror}")
        return 2
    except Refused as refusal:
        notify(refusal.message)
        return refusal.code
    return 0 if only_prepares else driver.execute()
