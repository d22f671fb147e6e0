# SPDX-License-Identifier: Apache-2.0
"""Runs the script as the driver, and records what its trials must replay."""
from __future__ import annotations

import atexit
import collections
import contextlib
import copy
import functools
import gc
import importlib.util
import os
import shutil
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, NoReturn

from winnow._preload.forking import ForkCheck
from winnow._program import WinnowError
from winnow._sweep_driver import query_home
from winnow.optuna_runner import seeds
from winnow.optuna_runner.codec import Codec
from winnow.optuna_runner.inputs import LoadedFiles, SweepInputs
from winnow.optuna_runner.mlflow_runs import RunRecorder
from winnow.optuna_runner.read_hooks import observe_reads
from winnow.optuna_runner.resuming import differences
from winnow.optuna_runner.resuming.random_names import RandomNames
from winnow.optuna_runner.resuming.resumed_files import ResumedFiles
from winnow.optuna_runner.resuming.resumed_studies import ResumedStudies
from winnow.optuna_runner.resuming.study_attributes import StudyAttributes
from winnow.optuna_runner.resuming.study_names import StudyNames
from winnow.optuna_runner.script import (STORAGE_FUNCTIONS, CannotResume, Refused, after_import,
                                         find_module, notify, optimize_arguments, quoted,
                                         replace_function, run_script, user_traceback)
from winnow.optuna_runner.script_files import OpenFiles
from winnow.optuna_runner.state import ADDED, EXIT_FILE, ORIGIN, Run, all_trials, changed_files
from winnow.optuna_runner.supervisor import Supervisor
from winnow.optuna_runner.sweep_file import Options, record_sampler_arguments
from winnow.optuna_runner.trials import agent

OPTUNA_MAJOR_MIN = 3
SKIPPED = "the script did not reach the interrupted optimize"


def _without_own_columns(trials_dataframe: Any) -> Any:
    """Scripts save this table, so winnow's system attributes would change their files."""
    own = {column for name in (ORIGIN, ADDED)
           for column in (f"system_attrs_{name}", ("system_attrs", name))}

    @functools.wraps(trials_dataframe)
    def filtered(*args: Any, **kwargs: Any) -> Any:
        table = trials_dataframe(*args, **kwargs)
        return table.drop(columns=[column for column in table.columns if column in own])
    return filtered


class Driver:
    """The state of the script's process, and its replacements for Optuna's functions."""

    def __init__(self, options: Options, argv: list[str], package: str | None,
                 source: bytes) -> None:
        self.options = options
        self.argv = argv
        self.package = package
        self.source = source
        self.supervisor = Supervisor()
        if options.uses_driver:
            self.supervisor.start()
        if self.supervisor.crashed is not None:
            options.new = options.study_only = False
        self._restart = sys.argv[1:], dict(os.environ)
        self.started = int(time.time())
        self.fork_check = ForkCheck()
        self.run = Run(options.home, argv)
        self.events: list[dict[str, Any]] = []  # Calls of STORAGE_FUNCTIONS with their results.
        self.replayed: list[dict[str, Any]] = []  # Calls of optimize with the study afterwards.
        self.next_call = 0  # The position in the run's calls.
        self.distributions: dict[str, Any] = {}  # For the codecs, by the study's name.
        self.open_files = OpenFiles()
        self.resumed_files = ResumedFiles(self.run, self.open_files)
        self.differences = differences.Differences()
        self.loaded = LoadedFiles(options.directory, argv[0], source)
        self.inputs: dict[str, SweepInputs] = {}  # By the sweep's name.
        self.on_abandon: Callable[[], None] = lambda: None  # Of the last interrupted call.
        self.after_interrupt = contextlib.ExitStack()  # Until the next call, or the script's end.
        self.mlflow = RunRecorder()
        self.active: Any = None  # The running call of optimize.
        self._raised: BaseException | None = None  # By the last call of optimize.
        self._depth = 0
        self._warned: set[str] = set()
        self.warned_names: dict[str, set[str]] = collections.defaultdict(set)
        self._pid = os.getpid()

    def warn_once(self, kind: str, message: str) -> None:
        if kind not in self._warned:
            self._warned.add(kind)
            notify(message)

    @property
    def is_exact(self) -> bool:
        """Whether recorded calls get the script's state back, and not only their trials."""
        return not self.run.record.get("study_only")

    def is_catching_up(self) -> bool:
        return self.resumed_files.is_active and self.active is None

    def start_over(self) -> NoReturn:
        """Forgets the calls that the script has not reached. It runs again, because its changes
        to files were held back."""
        record, (words, environment) = self.run.record, self._restart
        del record["calls"][self.next_call:]
        if not record["calls"]:
            record["created"] = [name for name in record["created"]
                                 if not name.startswith("no-name-")]
        self.run.save()
        self.resumed_files.discard()
        agent.flush_output()
        os.chdir(self.options.directory)
        os.execve(sys.executable, [sys.executable, "-m", __package__, *words], environment)

    def abandon_sweeps(self) -> None:
        """An unfinished sweep would continue with the home's next coordinator."""
        for name in self.run.unfinished_sweeps:
            with contextlib.suppress(WinnowError):  # It may have ended, or never started.
                query_home(self.options.home, "stop", name)
            self.on_abandon()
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
        if not self.run.record or self.options.new:
            self.abandon_sweeps()
            self.run.finish()
            self.run.begin(self.argv[0], self.source)
        elif changed:
            self.run.note_edit(self.argv[0], self.source)
            self.run.record["edited"] = True
        if self.run.record["calls"] and self.options.study_only:
            self.run.record["study_only"] = True  # For a detached script, which has other options.
            self.run.save()
        self.is_resumed = bool(self.run.record["calls"])
        if self.is_resumed and not self.options.quiet:
            notify(f"resuming the unfinished run of '{self.argv[0]}'; --new starts again")
        if self.is_resumed:
            self.differences.add(differences.ENVIRONMENT, self.run.changed_environment())
        self.studies = ResumedStudies(self.run, self.is_catching_up)
        self.study_attributes = StudyAttributes(self)
        self.study_names = StudyNames(self.run, self._position, self.is_exact)
        self.random_names = RandomNames(self.run, self._position, self.is_exact)

    def _position(self) -> int | None:
        return self.next_call if self.active is None else None

    def snapshot(self, study: Any, codec: Codec) -> dict[str, Any]:
        trials = [codec.pack_trial(trial) for trial in all_trials(study)]
        return {**codec.pack_study(study), "trials": self.run.store(trials) if trials else None}

    @contextlib.contextmanager
    def _nested(self) -> Iterator[None]:
        self._depth += 1
        try:
            yield
        finally:
            self._depth -= 1

    def _recording(self, name: str, original: Any) -> Any:
        @functools.wraps(original)
        def record(*args: Any, **kwargs: Any) -> Any:
            if isinstance(kwargs.get("study_name"), str):
                kwargs["study_name"] = self.study_names.original(kwargs["study_name"])
            if self._depth or self.active is not None or os.getpid() != self._pid:
                return original(*args, **kwargs)
            codec = Codec()
            event = {"function": name, "name": kwargs.get("study_name")}
            try:
                with self._nested():
                    result = (self.studies.create(original, args, kwargs)
                              if name == "create_study" else original(*args, **kwargs))
            except Exception as error:
                self.events.append({**event, "error": codec.pack(error)})
                raise
            if name in ("create_study", "load_study"):
                self.resumed_files.note_storage(result._storage)
                self.events.append({**event, "study": self.snapshot(result, codec)})
            else:
                self.events.append({**event, "result": codec.pack(result)})
            return result
        return record

    def leave_recorded_calls(self) -> None:
        """Once the last of them has its results back, the script continues for real."""
        if self.next_call == len(self.run.record["calls"]):
            self.resumed_files.release()
            self.differences.report()
            self.study_attributes.release()
            self.run.record.pop("study_only", None)
            self.run.record.pop("failed", None)
            if self.run.record.pop("exit", None):
                self.run.save()

    def _optimize(self, study: Any, arguments: dict[str, Any]) -> None:
        from winnow.optuna_runner.optimize import OptimizeCall
        if os.getpid() != self._pid or threading.current_thread() is not threading.main_thread():
            # An exit would make a process pool wait forever.
            raise WinnowError("Study.optimize in a thread or child process is not supported; "
                              "call it once from the main thread, and winnow runs the trials "
                              "in parallel")
        self.after_interrupt.close()
        self.open_files.flush()
        self.random_names.files.put_back()
        self.differences.add(differences.READ_TOO_LATE, self.resumed_files.outdated_reads())
        self.resumed_files.generated.end_setup()
        call = self.active = OptimizeCall(self, study, arguments)
        self.loaded.is_in_call = True
        try:
            with self.mlflow.paused():
                call.run()
        finally:
            self.active, self._raised = None, call.error
            self.loaded.is_in_call = False
            self.studies.pass_call(self.next_call)
            self.resumed_files.pass_call(self.next_call)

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
                if not self.studies.is_added_already(study, trial):
                    add_trial(study, trial)
            elif not self.active.defer(study, trial):
                add_trial(study, trial)

        optuna.Study.optimize = optimize_on_agents
        optuna.Study.ask = refuse_ask
        optuna.Study.add_trial = add_trial_once
        optuna.Study.trials_dataframe = _without_own_columns(optuna.Study.trials_dataframe)
        record_sampler_arguments(optuna)
        self.resumed_files.exempt_journals(optuna)
        self.studies.hide_later_trials(optuna)
        self.study_attributes.patch(optuna)
        self.studies.keep_timestamped_attrs(optuna)
        self.study_names.patch(optuna)
        for name in STORAGE_FUNCTIONS:
            replace_function(optuna, name, functools.partial(self._recording, name))

    def _run_script(self) -> Any:
        """Returns its exit status."""
        try:
            run_script(self.source, self.argv, self.package)
        except Refused as refusal:
            notify(refusal.message)
            return refusal.code
        except (Exception, SystemExit) as error:
            if error is self._raised and os.getpid() == self._pid:
                self.run.record["calls"].pop()  # It would only fail again.
                self.run.save()
            if isinstance(error, SystemExit):
                return error.code
            sys.excepthook(type(error), error.with_traceback(user_traceback(error)),
                           error.__traceback__)
            if "optuna" not in sys.modules and importlib.util.find_spec("optuna") is None:
                notify(self._no_optuna())
            elif self.resumed_files.is_active:
                notify(CannotResume("the script failed before it had caught up").message)
            return 1
        return 0

    def _end_run(self, status: Any) -> Any:
        for inputs in self.inputs.values():  # The script may have written some of them since.
            inputs.save()
        if self.resumed_files.is_active and not status:
            if not self.run.unfinished_sweeps:
                self.start_over()
            created = self.resumed_files.created()
            notify(CannotResume(f"{SKIPPED}, and has made {quoted(created)} without its missing "
                                "trials" if created else SKIPPED).message)
            return 2
        if self.run.unfinished_sweeps:
            if not status and self.next_call < len(self.run.record["calls"]):
                notify(f"{SKIPPED}; if it skips that for a study with trials, let it call optimize "
                       "for the missing ones and pass --new, or delete the study")
            elif not status:
                notify("optimize was interrupted; run the same command again to resume")
            return status
        if EXIT_FILE:  # Before the run is forgotten, or the next job would repeat it.
            open(EXIT_FILE, "ab").close()
        if not status or not self.run.record["calls"]:
            self.run.finish()
        elif self.replayed and not self.resumed_files.is_active:
            self.run.record["failed"] = True
            self.run.save()
            notify("the finished trials are kept for the next run of this command, also if you "
                   "edit the script apart from its objective")
        if not status and not self.replayed:
            notify(f"'{self.argv[0]}' did not call Study.optimize in its main process, so winnow "
                   "ran no trials")
        return status

    def _note_exit(self) -> None:
        """Files that change later belong to other processes."""
        if os.getpid() == self._pid and self.run.unfinished_sweeps and self.options.pool is None:
            self.run.record.setdefault("exit", time.time())
            with contextlib.suppress(OSError):
                self.run.save()

    def execute(self) -> Any:
        """Runs the script and returns its exit status."""
        atexit.register(self._note_exit)
        atexit.register(gc.unfreeze)  # See after_import. The script's objects must be finalized.
        seeds.seed_libraries(self.run.record["seed"])
        self.random_names.install()
        if catches_up := self.run.record["calls"] and self.is_exact:
            self.resumed_files.back_up(self.options.home)
        self.open_files.install()
        self.loaded.install(self.open_files)
        observe_reads(self.open_files)
        if catches_up:
            self.resumed_files.protect(self.options.home)
        after_import("mlflow", self.mlflow.patch)
        after_import("optuna", self.patch)
        try:
            with self.after_interrupt:
                status = self._run_script()
        except KeyboardInterrupt:
            if self.run.record["calls"]:
                notify("interrupted; run the same command again to resume")
            return 130
        finally:
            if os.getpid() == self._pid:
                self.differences.report()  # If the script has ended before it caught up.
                self.random_names.files.put_back()
                self.resumed_files.check_backups()
                self.resumed_files.note_writes()
        return self._end_run(status) if os.getpid() == self._pid else status


def run_driver(option_words: list[str], argv: list[str], only_prepares: bool) -> Any:
    package = None
    try:
        if argv[0] == "-m":
            path, package = find_module(argv[1])
            argv = [path, *argv[2:]]
        if argv[0].endswith(".ipynb"):
            raise Refused("notebooks are not supported; convert it with "
                          "jupyter nbconvert --to script")
        with open(argv[0], "rb") as file:
            driver = Driver(Options(option_words), argv, package, file.read())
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
