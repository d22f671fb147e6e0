# SPDX-License-Identifier: Apache-2.0
"""Sends a study's requests to `winnow ask-tell` as JSON lines.

The process that starts a study owns the subprocess. Processes that are forked, unpickle the
study or open the same home connect to the owner through a socket that is private to the user.
"""
from __future__ import annotations

import contextlib
import hashlib
import json
import os
import socket
import subprocess
import tempfile
import threading
import time
from typing import IO, Any

from winnow._program import WinnowError, error_from, home_options, program

Response = dict[str, Any]

# How long to wait for the socket of a process that opened the home concurrently.
CONNECT_TIMEOUT_S = 5.0


def _socket_directory() -> str:
    """The user's private directory for sockets."""
    runtime = os.environ.get("XDG_RUNTIME_DIR")
    base = runtime if runtime and os.path.isdir(runtime) else tempfile.gettempdir()
    folder = os.path.join(base, f"winnow-{os.getuid()}")
    os.makedirs(folder, mode=0o700, exist_ok=True)
    status = os.lstat(folder)
    if status.st_uid != os.getuid() or status.st_mode & 0o077:
        raise WinnowError(f"'{folder}' must be owned by you and have mode 700")
    return folder


def socket_path(home: str | None) -> str:
    """The socket of a home's study, or a new one for a study in memory."""
    name = os.path.realpath(home) if home is not None else f"{os.getpid()} {time.time_ns()}"
    return os.path.join(_socket_directory(), hashlib.sha256(name.encode()).hexdigest()[:32])


class _Lines:
    """Serialises requests; each gets a one-line response."""

    def __init__(self, to: IO[str], back: IO[str]) -> None:
        self._lock = threading.Lock()
        self._to = to
        self._back = back

    def request(self, line: str) -> str:
        with self._lock:
            self._to.write(line + "\n")
            self._to.flush()
            return self._back.readline()


class Remote:
    """A connection to a study that another process owns."""

    def __init__(self, path: str, spec: str) -> None:
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        try:
            self._socket.connect(path)
        except OSError:
            self._socket.close()
            raise
        self._lines = _Lines(self._socket.makefile("w", encoding="utf-8"),
                             self._socket.makefile("r", encoding="utf-8"))
        response = self.request({"spec": spec})
        if "error" in response:
            self.close()
            raise WinnowError(response["error"])

    def request(self, request: dict[str, Any]) -> Response:
        with contextlib.suppress(OSError):
            line = self._lines.request(json.dumps(request))
            if line:
                response: Response = json.loads(line)
                return response
        raise WinnowError("the process that owns this study has exited: open the study again")

    def close(self) -> None:
        # Both files of the connection hold it open, too.
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        self._socket.close()


class Owner:
    """Runs `winnow ask-tell` and serves other processes on a socket."""

    def __init__(self, file: str, home: str | None, new: bool, path: str, spec: str) -> None:
        self._spec = spec
        self._path = path
        self._told: dict[int, dict[str, Any]] = {}
        self._asked: dict[int, dict[str, Any]] = {}
        self._errors = tempfile.TemporaryFile("w+", encoding="utf-8")
        words = [program(), "ask-tell", file, *home_options(home), *(["--new"] if new else [])]
        # A separate session, so that Ctrl-C fails the trial before the study closes.
        self._program = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                         stderr=self._errors, text=True, encoding="utf-8",
                                         start_new_session=True)
        assert self._program.stdin is not None and self._program.stdout is not None
        self._lines = _Lines(self._program.stdin, self._program.stdout)
        self._clients: set[threading.Thread] = set()
        try:
            # An empty request returns once the study is open.
            self._raw("{}")
            self._listen()
        except BaseException:
            self._end()
            raise

    def _raw(self, line: str) -> str:
        try:
            response = self._lines.request(line)
        except BrokenPipeError:
            response = ""
        if not response:
            self._program.wait()
            self._errors.seek(0)
            raise error_from(self._errors.read())
        return response

    def _listen(self) -> None:
        self._server = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self._path)
        self._server.bind(self._path)
        self._server.listen(128)
        threading.Thread(target=self._accept, name="winnow", daemon=True).start()

    def _accept(self) -> None:
        while True:
            try:
                connection, _ = self._server.accept()
            except OSError:
                return
            client = threading.Thread(target=self._serve, args=(connection,), daemon=True)
            self._clients.add(client)
            client.start()

    def _serve(self, connection: socket.socket) -> None:
        with contextlib.suppress(OSError, WinnowError), connection, \
                connection.makefile("rw", encoding="utf-8") as lines:
            for line in lines:
                lines.write(json.dumps(self._respond(json.loads(line))) + "\n")
                lines.flush()
        self._clients.discard(threading.current_thread())

    def _respond(self, request: dict[str, Any]) -> Response:
        if "spec" in request:
            if request["spec"] == self._spec:
                return {"ok": True}
            return {"error": "another process is running a different study in this home"}
        return self.request(request)

    def request(self, request: dict[str, Any]) -> Response:
        """Handles a request of `winnow ask-tell`, or {"trials": true} for ended trials."""
        if "trials" in request:
            return {"trials": list(self._told.values())}
        response: Response = json.loads(self._raw(json.dumps(request)))
        if "params" in response:
            self._asked[response["trial"]] = response["params"]
        if "best" in request and response.get("trial") in self._told:
            response["params"] = self._told[response["trial"]]["params"]
        if "tell" in request and "ok" in response:
            number = request["tell"]
            self._told[number] = {"number": number, "params": self._asked.pop(number, {}),
                                  "value": request.get("value"),
                                  "values": request.get("values"),
                                  "state": request.get("state", "finished")}
        return response

    def close(self) -> None:
        """Waits for the other processes, whose trials would otherwise be lost."""
        for client in list(self._clients):
            client.join()
        self._server.close()
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self._path)
        self._end()

    def _end(self) -> None:
        for end in (self._program.stdin, self._program.stdout):
            if end is not None:
                with contextlib.suppress(OSError):
                    end.close()
        self._program.wait()
        self._errors.close()


def open_channel(file: str, home: str | None, new: bool, path: str,
                 spec: str) -> Owner | Remote:
    """Connects to the process that owns the home's study, or becomes its owner."""
    end = time.monotonic() + CONNECT_TIMEOUT_S
    while True:
        with contextlib.suppress(OSError):
            return Remote(path, spec)
        try:
            return Owner(file, home, new, path, spec)
        except WinnowError as error:
            if "is locked by process" not in str(error) or time.monotonic() > end:
                raise
        time.sleep(0.05)
