# SPDX-License-Identifier: Apache-2.0
"""The files that let a script resume, and that tell its trials what to do.

    HOME/optuna/KEY/          one script with its arguments and working directory
        run.json              the unfinished run, if there is one
        RUN/backup-*/         the trials' files that a resumed script has changed
        RUN/HASH              the trials of a study at some moment
        RUN/study-attributes  how the user attributes of stored studies have changed
        RUN/SWEEP/            job, sweep.yaml, history.json, inputs.json, results, the study's
                              latest attributes, the snapshots of its call, and marker files
            directories/N     the directories that trial N has made
            appends-RUN_ID    what an unfinished trial has appended to files
            appends-script    the same for the script after an interruption
            removed-lines     what was removed from those files before it ran again
"""
from __future__ import annotations

import contextlib
import fcntl
import glob
import hashlib
import io
import json
import os
import pickle
import re
import time
from collections.abc import Iterable, Iterator
from typing import IO, Any

from winnow._changes.data_files import file_time
from winnow._changes.inspection import module_files
from winnow.optuna_runner import lock, syscalls
from winnow.optuna_runner.codec import PROTOCOL
from winnow.optuna_runner.script import Refused, is_user_file

STARTED_BYTES_READ = 1 << 16
# The formats of these two files are in agent/prepare/code_use.h.
CALLBACK_TIMES = "callback-times"
CHECKED_FILES = "checked-files"
CHECKED_BYTES_MAX = 1 << 19
# With a trial's index: its thread has begun the callbacks, and no snapshot has their effects yet.
CALLED_BACK = "called-back-"
SWEEP_LOCK = "sweep.lock"
DRIVER_POLL_S = 0.005
STOP_WAIT_S = 5.0
# The system attribute with a trial's name in winnow, SWEEP/NUMBER.
ORIGIN = "winnow:trial"
# The system attribute that identifies a trial that the script added or enqueued, RUN/CALL/COUNT.
ADDED = "winnow:added"
# Empty unless a coordinator's job runs the script (client/launch/detached_command.c).
EXIT_FILE = os.environ.get("WINNOW_COMMAND_EXIT_FILE", "")


def write_file(path: str, data: bytes) -> None:
    with open(path + ".new", "wb") as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())
    os.replace(path + ".new", path)


def read_pickle(path: str) -> Any:
    with open(path, "rb") as file:
        return pickle.load(file)


def read_json_lines(path: str) -> Iterator[dict[str, Any]]:
    """Removes a line that a crash cut short."""
    with open(path, "a+b") as file:
        file.seek(0)
        for line in file:
            if not line.endswith(b"\n"):
                file.truncate(file.tell() - len(line))
                return
            yield json.loads(line)


def file_hash(path: str) -> str | None:
    try:
        with open(path, "rb") as file:
            return hashlib.sha256(file.read()).hexdigest()
    except OSError:
        return None


def changed_files(hashes: dict[str, str]) -> list[str]:
    return [path for path, known in hashes.items() if file_hash(path) != known]


def user_modules(skipped: int = 0) -> dict[str, str | None]:
    return {path: file_hash(path) for path in module_files(skipped).values() if is_user_file(path)}


def all_trials(study: Any) -> list[Any]:
    """Also those that a view of the study hides, as LightGBMTuner's does."""
    if hasattr(study._storage, "read_trials_from_remote_storage"):  # Optuna 3.1's cache needs that.
        study._storage.read_trials_from_remote_storage(study._study_id)
    return list(study._storage.get_all_trials(study._study_id, deepcopy=False))


def _unfinished_sweeps(record: dict[str, Any]) -> list[str]:
    return [name for call in record.get("calls", []) if not call["done"]
            for name in call["sweeps"][-1:]]


class Run:
    """One execution of a script, which may be interrupted and resumed."""

    def __init__(self, home: str, argv: list[str]) -> None:
        self.stem = re.sub(r"[^A-Za-z0-9._-]+", "-", os.path.splitext(
            os.path.basename(argv[0]))[0]).strip("._-")[:80] or "optuna"
        key = json.dumps([os.getcwd(), os.path.abspath(argv[0]), argv[1:]])
        self._home = home
        self._parent = os.path.join(
            home, "optuna", f"{self.stem}-{hashlib.sha256(key.encode()).hexdigest()[:16]}")
        self._path = os.path.join(self._parent, "run.json")
        self._lock: IO[str] | None = None
        self.record: dict[str, Any] = {}
        if os.path.exists(self._path):
            self._acquire()
            with open(self._path, encoding="utf-8") as file:
                self.record = json.load(file)

    def _acquire(self) -> None:
        os.makedirs(self._home, mode=0o700, exist_ok=True)
        os.makedirs(self._parent, mode=0o700, exist_ok=True)
        self._lock = lock.acquire(os.path.join(self._parent, "lock"))
        if self._lock is None:
            raise Refused("this script is already running with the same arguments in "
                          f"'{self._home}'; one process uses all slots")

    def begin(self, script: str, source: bytes) -> None:
        self.record = {"id": os.urandom(3).hex(), "secret": os.urandom(32).hex(),
                       "seed": int.from_bytes(os.urandom(4), "big"), "sweeps": 0,
                       "created": [], "calls": []}
        self.note_edit(script, source)
        self.record["environment"] = self._environment()

    def note_edit(self, script: str, source: bytes) -> None:
        """Finished calls stay, since each is identified by its objective."""
        self.record["files"] = {os.path.abspath(script): hashlib.sha256(source).hexdigest()}

    def _environment(self) -> dict[str, str]:
        """Hashes, because values may be passwords."""
        return {name: hashlib.sha256(os.fsencode(self.record["secret"] + value)).hexdigest()[:16]
                for name, value in os.environ.items()}

    def changed_environment(self) -> list[str]:
        """The variables that the script's files name, and that changed since the run began."""
        before, now = self.record["environment"], self._environment()
        named = set()
        for path in self.record["files"]:
            with contextlib.suppress(OSError), open(path, encoding="latin-1") as file:
                named.update(re.findall(r"""["'${](\w+)(?=["'}/])""", file.read()))
        return sorted(name for name in named if before.get(name) != now.get(name))

    @property
    def lock_descriptor(self) -> int:
        return -1 if self._lock is None else self._lock.fileno()

    @property
    def directory(self) -> str:
        return os.path.join(self._parent, self.record["id"])

    @property
    def unfinished_sweeps(self) -> list[str]:
        return _unfinished_sweeps(self.record)

    def running_sweep(self) -> contextlib.AbstractContextManager[bool]:
        """Tells other scripts that it is not abandoned."""
        return lock.holding(os.path.join(self._parent, SWEEP_LOCK), lock.STALE_S)

    def abandoned_sweeps(self) -> Iterator[str]:
        """Those of other scripts, which cannot resume them while they are being yielded."""
        for path in glob.glob(os.path.join(glob.escape(self._home), "optuna", "*", "run.json")):
            with contextlib.suppress(FileNotFoundError), open(path, encoding="utf-8") as file:
                with lock.holding(os.path.join(os.path.dirname(path), SWEEP_LOCK)) as is_idle:
                    if is_idle and path != self._path:
                        yield from _unfinished_sweeps(json.load(file))

    def save(self) -> None:
        if self._lock is None:
            self._acquire()
        os.makedirs(self.directory, mode=0o700, exist_ok=True)
        write_file(self._path, json.dumps(self.record).encode())

    def finish(self) -> None:
        if self._lock is not None:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self._path)
            # They may have whole models, and only resuming needs them.
            for path in glob.glob(os.path.join(glob.escape(self._parent), "*", "*", "snapshot*")):
                os.unlink(path)

    @property
    def modules(self) -> dict[str, str | None]:
        """The hashes of the user's files apart from the script."""
        return dict(list(self.record["files"].items())[1:])

    def note_modules(self, hashes: dict[str, str | None]) -> None:
        for path, digest in hashes.items():
            self.record["files"].setdefault(path, digest)

    def next_sweep_name(self) -> str:
        self.record["sweeps"] += 1
        count = self.record["sweeps"]
        return f"{self.stem}-{self.record['id']}" + (f"-{count}" if count > 1 else "")

    def store(self, value: Any) -> str:
        """Writes a value once, and returns its file name in the run's directory."""
        data = pickle.dumps(value, PROTOCOL)
        name = hashlib.sha256(data).hexdigest()[:32]
        if not os.path.isdir(self.directory):
            self.save()
        if not os.path.exists(os.path.join(self.directory, name)):
            write_file(os.path.join(self.directory, name), data)
        return name


class SweepDirectory:
    """The files of one sweep."""

    def __init__(self, directory: str) -> None:
        self.directory = directory
        self.name = os.path.basename(directory)
        self._bytes_read = 0
        self._timed: set[object] = set()

    def path(self, name: str) -> str:
        return os.path.join(self.directory, name)

    def directory_journal(self, index: int) -> str:
        return self.path(f"directories/{index}")

    def append_journal(self) -> str:
        """That of the current trial. Its repeats have the same index, but other run ids."""
        return self.path(f"appends-{os.environ['WINNOW_RUN_ID']}")

    def has(self, name: str) -> bool:
        return os.path.exists(self.path(name))

    def mark(self, name: str, text: str = "") -> None:
        with contextlib.suppress(OSError), open(self.path(name), "wb") as file:
            file.write(text.encode())

    def results(self) -> Iterator[dict[str, Any]]:
        """In the order of their arrival."""
        return read_json_lines(self.path("results"))

    def has_results(self) -> bool:
        return self.has("results") and os.path.getsize(self.path("results")) > 0

    def add_result(self, entry: dict[str, Any]) -> None:
        with open(self.path("results"), "a", encoding="utf-8") as file:
            file.write(json.dumps(entry) + "\n")
        self.unmark(f"pending-{entry['index']}")

    def publish(self, index: int, text: str) -> None:
        """Shows a result to the next trials, which start before the driver has it."""
        with contextlib.suppress(OSError):
            with open(self.path(f"new-{index}"), "w", encoding="ascii") as file:
                file.write(text)
            os.replace(file.name, self.path(f"pending-{index}"))

    def new_results(self) -> Iterator[str]:
        """All that have appeared since the last call, and perhaps others."""
        for path in glob.glob(os.path.join(glob.escape(self.directory), "pending-*")):
            with contextlib.suppress(OSError), open(path, encoding="ascii") as pending:
                yield pending.read()
        with open(self.path("results"), "rb") as file:
            file.seek(self._bytes_read)
            while (line := file.readline()).endswith(b"\n"):
                self._bytes_read += len(line)
                if text := json.loads(line)["result"]:
                    yield text

    def start_times(self) -> dict[int, float]:
        """When the latest trials called their objective, as far as they share this directory."""
        with contextlib.suppress(OSError), open(self.path("started"), "rb") as file:
            file.seek(max(0, os.fstat(file.fileno()).st_size - STARTED_BYTES_READ))
            return {int(index): float(start)
                    for index, start in re.findall(rb"\n(\d+) (\d+\.\d+)", file.read())}
        return {}

    def _number(self, name: str) -> int | None:
        with contextlib.suppress(OSError, ValueError), open(self.path(name), "rb") as file:
            return int(file.read())
        return None

    def _set_number(self, name: str, number: int) -> None:
        with open(self.path(name), "w", encoding="ascii") as file:
            file.write(str(number))

    def unmark(self, name: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path(name))

    @contextlib.contextmanager
    def handling_callbacks(self) -> Iterator[None]:
        """Makes each trial wait until this process has handled those that ended before it."""
        for name in *self._unhandled(), CALLBACK_TIMES:
            self.unmark(name)
        self._set_number("driver", os.getpid())
        try:
            yield
        finally:
            self.unmark("driver")

    @contextlib.contextmanager
    def timing_callbacks(self) -> Iterator[None]:
        """Otherwise an agent would take the files that they write for those of running trials."""
        syscalls.append(self.path(CALLBACK_TIMES), b"%d\n" % (1000 * file_time()))
        self._timed.add(call := object())
        try:
            yield
        finally:
            self._timed.remove(call)
            if not self._timed:  # Those of threads overlap.
                syscalls.append(self.path(CALLBACK_TIMES), b"-%d\n" % (1000 * time.time()))

    def add_checked_files(self, paths: Iterable[str]) -> None:
        """Leaves it to the driver to warn if concurrent trials share these outputs."""
        names = b"".join(os.fsencode(os.path.realpath(path)) + b"\n" for path in paths)
        with io.FileIO(self.path(CHECKED_FILES), "a") as file:
            if file.tell() + len(names) <= CHECKED_BYTES_MAX:
                file.write(names)

    def called_back(self) -> list[str]:
        prefix = self.path(CALLED_BACK)
        return [path.removeprefix(prefix) for path in glob.glob(glob.escape(prefix) + "*")]

    def _unhandled(self) -> list[str]:
        return [name for name in os.listdir(self.directory) if name.startswith("unhandled-")]

    def request_callbacks(self, index: int) -> None:
        if self.has("driver"):
            self.mark(f"unhandled-{index}")

    def finish_callbacks(self, index: int) -> None:
        self.unmark(f"unhandled-{index}")

    def wait_for_callbacks(self, index: int) -> None:
        for name in set(self._unhandled()) - {f"unhandled-{index}"}:
            while self.has(name) and os.path.exists(f"/proc/{self._number('driver')}"):
                time.sleep(DRIVER_POLL_S)

    def wait_until_stopped(self) -> None:
        """Until the driver has stopped the sweep, a cancelled trial would start again at once."""
        end = time.monotonic() + STOP_WAIT_S
        while not self.has("stopped") and time.monotonic() < end:
            time.sleep(DRIVER_POLL_S)

    def try_start(self, index: int) -> bool:
        """False after the study was stopped: an agent starts its next trial before the driver
        has seen the previous one. A trial that a later one overtook still runs, because the
        study's numbers have no gaps."""
        with contextlib.suppress(OSError), open(self.path("started"), "a") as file:
            with contextlib.suppress(OSError):
                fcntl.flock(file, fcntl.LOCK_EX)
            if self.has("stop") and index > max(self.start_times(), default=-1):
                return False
            file.write(f"\n{index} {time.time():.6f}")
        return True
