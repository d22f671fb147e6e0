# SPDX-License-Identifier: Apache-2.0
"""Starts `mlflow models serve` and `winnow serve` in the same way, and measures their resource
use."""

import contextlib
import http.client
import os
import signal
import socket
import subprocess
import time
from typing import Iterator, NamedTuple

# MLflow sends its maker what is used, unless it is told not to.
QUIET = {"MLFLOW_DISABLE_TELEMETRY": "true", "DO_NOT_TRACK": "true",
         "GIT_PYTHON_REFRESH": "quiet"}


class Answer(NamedTuple):
    status: int
    kind: str
    body: bytes


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as free:
        return int(free.getsockname()[1])


def ask(port: int, method: str, path: str, body: bytes = b"", kind: str | None = None,
        timeout: float = 120) -> Answer:
    """Sends a request on a new connection."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
    try:
        connection.request(method, path, body if method == "POST" else None,
                           {"Content-Type": kind} if kind else {})
        answer = connection.getresponse()
        return Answer(answer.status, answer.getheader("Content-Type") or "", answer.read())
    finally:
        connection.close()


class Program:
    """A local process and its descendants."""

    def __init__(self, name: str, command: list[str], log: str,
                 env: dict[str, str] | None = None) -> None:
        self.name = name
        self.log = log
        with open(log, "ab") as out:
            self.process = subprocess.Popen(command, stdout=out, stderr=out,
                                            env={**os.environ, **QUIET, **(env or {})})

    def wait_for(self, port: int, path: str, seconds: float = 180) -> None:
        """Waits for a response with status 200."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            if self.process.poll() is not None:
                raise SystemExit(f"{self.name} ended, see {self.log}")
            with contextlib.suppress(OSError, http.client.HTTPException):
                if ask(port, "GET", path).status == 200:
                    return
            time.sleep(0.01)
        raise SystemExit(f"{self.name} does not answer, see {self.log}")

    def processes(self) -> Iterator[int]:
        """The process and its descendants."""
        children: dict[int, list[int]] = {}
        for name in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError), \
                    open(f"/proc/{name}/stat", encoding="latin1") as file:
                parent = int(file.read().rpartition(")")[2].split()[1])
                children.setdefault(parent, []).append(int(name))
        waiting = [self.process.pid]
        while waiting:
            pid = waiting.pop()
            yield pid
            waiting += children.get(pid, [])

    def cpu_s(self) -> float:
        """Total CPU time of all threads."""
        total = 0
        for pid in self.processes():
            with contextlib.suppress(OSError):
                for task in os.listdir(f"/proc/{pid}/task"):
                    with open(f"/proc/{pid}/task/{task}/schedstat", encoding="ascii") as file:
                        total += int(file.read().split()[0])
        return total / 1e9

    def memory_mib(self) -> float:
        """Memory shared by several processes is counted once."""
        total = 0
        for pid in self.processes():
            with contextlib.suppress(OSError), \
                    open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as file:
                total += sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
        return total / 1024

    def stop(self) -> None:
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(60)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()


@contextlib.contextmanager
def mlflow_serve(python: str, model: str, log: str, registry: str = "",
                 more: tuple[str, ...] = ()) -> Iterator[tuple[Program, int]]:
    """python: the interpreter of an environment that has mlflow."""
    port = free_port()
    # else it makes a database in the current folder
    database = f"sqlite:///{os.path.dirname(os.path.abspath(log))}/mlflow.db"
    program = Program("mlflow models serve", [
        python, "-m", "mlflow", "models", "serve", "-m", model, "--env-manager", "local",
        "-h", "127.0.0.1", "-p", str(port), *more], log, {
            "PATH": f"{os.path.dirname(python)}:{os.environ['PATH']}",
            "MLFLOW_TRACKING_URI": registry or database})
    try:
        program.wait_for(port, "/ping")
        yield program, port
    finally:
        program.stop()


@contextlib.contextmanager
def winnow_serve(build: str, python: str, model: str, log: str, home: str,
                 more: tuple[str, ...] = ()) -> Iterator[tuple[Program, int]]:
    port = free_port()
    program = Program("winnow serve", [
        os.path.join(build, "winnow"), "serve", model, "--home", home, "--env", "system",
        "--http", f"127.0.0.1:{port}", *more], log,
        {"PATH": f"{os.path.dirname(python)}:{os.environ['PATH']}"})
    try:
        program.wait_for(port, "/ping")
        yield program, port
    finally:
        program.stop()
