# SPDX-License-Identifier: Apache-2.0
"""Runs `winnow run` as a child process, and yields the sweep's trials as they end.

The child writes the sweep's id and the number of ended trials to a pipe (cli/driver_pipe.c). It
has a session of its own, so it gets only the signals that the driver forwards, and SIGTERM when
the driver dies.
"""
from __future__ import annotations

import dataclasses
import json
import math
import os
import select
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import IO, Any

from winnow._program import WinnowError, error_from, program
from winnow._table import Row, restore_floats

ENDED_STATES = ("finished", "pruned", "failed", "cancelled")
# A child that follows another process's coordinator reports no progress.
IDLE_POLL_S = 3.0
# The child reports a trial just before it is committed.
COMMIT_POLL_S = 0.05
# Signals that follow each other too closely are merged.
SIGNAL_GAP_S = 0.2
ORPHAN_WAIT_S = 120.0


@dataclasses.dataclass(frozen=True)
class EndedTrial:
    """The fields are those of `winnow trials --all-metrics -o json`, plus the run's tags."""
    number: int
    run_id: str
    state: str
    params: dict[str, Any]
    value: float | None
    values: dict[str, float]
    step: int | None
    metrics: dict[str, float]
    tags: dict[str, str]
    cause: str | None
    start_time: int | None
    end_time: int | None


def _own_options(options: Sequence[str]) -> list[str]:
    """The options without the arguments for a pool's submit command."""
    words = list(options)
    return words[:words.index("--")] if "--" in words else words


def _given_home(options: Sequence[str]) -> str | None:
    words = _own_options(options)
    home = None
    for word, following in zip(words, [*words[1:], None]):
        if word == "--home":
            home = following
        elif word.startswith("--home="):
            home = word.removeprefix("--home=")
    return home


def home_of(options: Sequence[str] = ()) -> str:
    """The home that a driver with these options of `winnow run` uses."""
    return _given_home(options) or os.environ.get("WINNOW_HOME") or "./.winnow"


def query_home(home: str, *words: str, **variables: str) -> Any:
    """Runs a winnow command on the home, even if WINNOW_CONNECT is set, and parses its JSON."""
    env = {name: value for name, value in os.environ.items() if name != "WINNOW_CONNECT"}
    # In its own session, so that Ctrl-C does not kill it.
    done = subprocess.run([program(), *words, f"--home={home}", "-o", "json"],
                          env={**env, **variables}, stdin=subprocess.DEVNULL, capture_output=True,
                          encoding="utf-8", errors="replace", check=False, start_new_session=True)
    if done.returncode != 0:
        raise error_from(done.stderr)
    return json.loads(done.stdout)


def detaches(options: Sequence[str]) -> bool:
    return "--detach" in _own_options(options)


def run_detached(file: str, name: str, options: Sequence[str]) -> str:
    """Starts the sweep `name` of the file, and returns its id."""
    status = subprocess.call([program(), "run", file, *options], stdin=subprocess.DEVNULL)
    if status != 0:
        raise WinnowError(f"winnow run exited with status {status}")
    return str(query_home(home_of(options), "show", name)["id"])


def _read_proc(pid: str, name: str) -> bytes:
    try:
        with open(f"/proc/{pid}/{name}", "rb") as file:
            return file.read()
    except OSError:
        return b""


def _is_orphan(pid: str, home: str) -> bool:
    """Whether the process is the `winnow run` of a dead driver in this home."""
    if _read_proc(pid, "cmdline").split(b"\0")[1:2] != [b"run"]:
        return False
    parent = _read_proc(pid, "stat").rpartition(b")")[2].split()[1:2]
    for variable in _read_proc(pid, "environ").split(b"\0"):
        if variable.startswith(b"WINNOW_DRIVER="):
            fields = variable.split(b":", 3)
            return fields[3:] == [os.fsencode(home)] and fields[2:3] != parent
    return False


def wait_for_orphans(home: str) -> None:
    """The child of a killed driver keeps the home locked while it stops its trials."""
    home = os.path.realpath(home)
    orphans = [pid for pid in os.listdir("/proc") if pid.isdigit() and _is_orphan(pid, home)]
    if orphans:
        print(f"winnow: waiting for the previous run (process {orphans[0]}) to stop its trials",
              file=sys.stderr, flush=True)
    end = time.monotonic() + ORPHAN_WAIT_S
    while any(_is_orphan(pid, home) for pid in orphans) and time.monotonic() < end:
        time.sleep(0.05)


class SweepDriver:
    """A context manager that runs a sweep file. Enter and leave it in the same thread.

    `options` are those of `winnow run`, and `env` is added to its environment. Leaving early
    stops the running trials, and the sweep can be resumed.
    """

    def __init__(self, file: str, options: Sequence[str] = (), home: str | None = None,
                 env: Mapping[str, str] | None = None,
                 stdout: int | IO[Any] | None = None) -> None:
        if detaches(options):
            raise WinnowError("--detach is not supported, because this process must stay to "
                              "receive the results; start it with nohup or in a batch job")
        home = _given_home(options) or home or home_of()
        self.home = os.path.realpath(home)
        self.id = ""
        self.status: int | None = None
        if self.home == os.path.realpath(home_of()):
            home = home_of()  # Spelt otherwise, it would appear in each command that is suggested.
        self._words = ["run", file, *([] if _given_home(options) else [f"--home={home}"]), *options]
        self._env = {**os.environ, **(env or {})}
        self._stdout = stdout
        self._reported = 0
        self._ended_count = 0
        self._yielded: set[int] = set()
        self._first_open = 0
        self._signals_sent = 0
        self._signalled_at = 0.0
        self.interrupted = False
        self.handles_interrupts = False
        self.lets_trials_finish = True  # After the first Ctrl-C.

    def __enter__(self) -> SweepDriver:
        executable = program()
        wait_for_orphans(self.home)
        self._pipe, writer = os.pipe()
        self._env["WINNOW_DRIVER"] = f"{writer}:{os.fstat(writer).st_ino}:{os.getpid()}:{self.home}"
        try:
            self._child = subprocess.Popen([executable, *self._words], env=self._env,
                                           stdin=subprocess.DEVNULL, stdout=self._stdout,
                                           pass_fds=[writer], start_new_session=True)
        except BaseException:
            os.close(self._pipe)
            raise
        finally:
            os.close(writer)
        try:
            self._forward_interrupts()
            self._wait_for_sweep()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *exception: object) -> None:
        try:
            self.stop_trials()
            self.status = self._child.wait()
        finally:
            os.close(self._pipe)
            if self.handles_interrupts:
                signal.signal(signal.SIGINT, signal.default_int_handler)

    def query(self, verb: str, *words: str) -> Any:
        """Runs `winnow VERB SWEEP WORDS…` and returns its JSON output."""
        return query_home(self.home, verb, self.id, *words)

    def trials(self, known: Iterable[int] = (), is_urgent: bool = True,
               on_poll: Callable[[], float] = lambda: math.inf) -> Iterator[EndedTrial]:
        """Yields each ended trial once, including those of earlier runs, until the child exits.

        After Ctrl-C it yields the trials that still end, and then raises KeyboardInterrupt.
        It skips the numbers in `known`. `is_urgent`: the caller may affect later trials.
        `on_poll` is called before each wait, and returns its longest duration in seconds.
        """
        self._yielded.update(known)
        while True:
            self.status = self._child.poll()
            reported = self._reported
            start = time.monotonic()
            found = self._newly_ended()
            query_s = time.monotonic() - start
            for trial in found:
                self._yielded.add(trial.number)
                yield trial
            if self.status is not None:
                break
            # Queries get at most a third or a twentieth of the time, however short trials are.
            self._wait_for_exit(min((2 if is_urgent else 19) * query_s, IDLE_POLL_S, on_poll()))
            behind = self._ended_count < reported
            self._read_reports(min(COMMIT_POLL_S if behind else IDLE_POLL_S, on_poll()))
        if self.interrupted:
            raise KeyboardInterrupt

    def wait_for(self, *descriptors: int, seconds: float = math.inf) -> bool:
        """Waits until one is readable, or the time is up. False once the child has exited."""
        end = time.monotonic() + seconds
        poller = select.poll()
        for one in *descriptors, self._pipe:
            poller.register(one, select.POLLIN)
        while self._child.poll() is None:
            ready = dict(poller.poll(min(IDLE_POLL_S, seconds) * 1000))
            if self._pipe in ready:
                self._read_reports(0)
            if ready.keys() & descriptors or time.monotonic() >= end:
                return True
        return False

    def drain(self) -> None:
        """Starts no more trials. The child exits when the running ones have ended."""
        if self._signals_sent == 0:
            self._interrupt()

    def stop_trials(self) -> None:
        """Also stops the running trials, which run again when the sweep is resumed."""
        # Unlike SIGTERM, a second SIGINT also cancels a pool's jobs.
        while self._signals_sent < 2 and self._child.poll() is None:
            self._interrupt()

    def stop(self, drain: bool = False, cause: str = "stopped by its program") -> None:
        """Ends the sweep, as `winnow stop` does. Running the file again starts a new sweep."""
        try:
            query_home(self.home, "stop", self.id, *(["--drain"] if drain else []),
                       WINNOW_STOP_CAUSE=cause)
        except WinnowError:
            if self.query("show")["state"] in ("running", "paused"):
                raise

    def _interrupt(self) -> None:
        time.sleep(max(0.0, self._signalled_at + SIGNAL_GAP_S - time.monotonic()))
        counts_twice = self._signals_sent == 0 and not self.lets_trials_finish
        self._child.send_signal(signal.SIGTERM if counts_twice else signal.SIGINT)
        self._signals_sent += 2 if counts_twice else 1
        self._signalled_at = time.monotonic()

    def _forward_interrupts(self) -> None:
        received_at = -math.inf

        def forward(*_: object) -> None:
            # A signal to the process group may arrive again from a parent that passes it on,
            # even while this handler runs.
            nonlocal received_at
            now = time.monotonic()
            if now - received_at > SIGNAL_GAP_S:
                received_at, self.interrupted = now, True
                self._interrupt()

        if (threading.current_thread() is threading.main_thread()
                and signal.getsignal(signal.SIGINT) is signal.default_int_handler):
            signal.signal(signal.SIGINT, forward)
            self.handles_interrupts = True

    def _wait_for_sweep(self) -> None:
        while not self.id and self._child.poll() is None:
            self._read_reports(IDLE_POLL_S)
        self._read_reports(0)
        if self.id:
            return
        if self.interrupted:
            raise KeyboardInterrupt
        raise WinnowError("`winnow run` did not start the sweep "
                          f"(exit status {self._child.returncode}); see its message above")

    def _wait_for_exit(self, timeout_s: float) -> None:
        poller = select.poll()
        poller.register(self._pipe, select.POLLHUP)
        poller.poll(timeout_s * 1000)

    def _read_reports(self, timeout_s: float) -> None:
        poller = select.poll()
        poller.register(self._pipe, select.POLLIN)
        if not poller.poll(timeout_s * 1000):
            return
        # More than a pipe holds, so the last line is complete.
        words = os.read(self._pipe, 1 << 20).split()
        if words:
            self.id, self._reported = words[-2].decode(), int(words[-1])
        else:
            self._child.wait()

    def _newly_ended(self) -> list[EndedTrial]:
        while self._first_open in self._yielded:
            self._first_open += 1
        rows = self.query("trials", "--all-metrics", f"--filter=number >= {self._first_open}")
        rows = [row for row in rows
                if row["state"] in ENDED_STATES and row["number"] not in self._yielded]
        self._ended_count = len(self._yielded) + len(rows)
        if self.status is None:
            # A pruned trial on standby may still be promoted.
            rows = [row for row in rows if row.get("phase") != "standby"]
        if not rows:
            return []
        runs = query_home(self.home, "runs", f"--parent={self.id}",
                          f"--filter=number >= {min(row['number'] for row in rows)}")
        tags = {run["run_id"]: run["tags"] for run in runs}
        rows.sort(key=lambda row: (row.get("end_time", 0), row["number"]))
        return [_ended_trial(row, tags.get(row["run_id"], {})) for row in rows]


def _ended_trial(row: Row, tags: dict[str, str]) -> EndedTrial:
    restore_floats(row)
    row = {"params": {}, "values": {}, "metrics": {}, **row, "tags": tags}
    fields: Row = {field.name: row.get(field.name) for field in dataclasses.fields(EndedTrial)}
    return EndedTrial(**fields)
