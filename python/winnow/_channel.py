# SPDX-License-Identifier: Apache-2.0
"""Sends a study's requests to `winnow ask-tell` as JSON lines.

The process that starts a study owns the subprocess. Processes that are forked, unpickle the
study or open the same study connect to the owner through a socket that is private to the user.
"""
from __future__ import annotations

import atexit
import contextlib
import fcntl
import hashlib
import json
import os
import socket
import subprocess
import tempfile
import threading
import time
import weakref
from collections.abc import Iterator

from winnow._definition import ANOTHER_STUDY, Definition
from winnow._interrupts import uninterrupted
from winnow._ledger import Client, Ledger, Message
from winnow._program import WinnowError, error_from, program

# How long to wait until the connection of a process that just exited is closed.
DISCONNECT_TIMEOUT_S = 0.5


class Suspended(Exception):
    """Another version of the study has taken its place; open the channel again."""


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


def socket_path(place: str | None) -> str:
    """The socket of a stored study, or a new one for a study in memory."""
    name = place if place is not None else f"{os.getpid()} {time.time_ns()}"
    return os.path.join(_socket_directory(), hashlib.sha256(name.encode()).hexdigest()[:32])


@contextlib.contextmanager
def _exclusive(path: str) -> Iterator[None]:
    """Of the processes that open a study at the same time, one becomes its owner."""
    with open(path + ".lock", "w") as file:
        fcntl.lockf(file, fcntl.LOCK_EX)  # unlike flock, it is not inherited by a fork
        yield


class _Lines:
    """Serialises requests; each gets a one-line response."""

    def __init__(self, connection: socket.socket) -> None:
        connection.settimeout(None)  # the program may have set a default
        _sockets.add(connection)
        self._socket = connection
        self._lock = threading.Lock()
        self._received = bytearray()
        self._unanswered = 0

    def read(self) -> Message | None:
        """The next line, or None at the end of the input."""
        searched = 0
        while (end := self._received.find(b"\n", searched)) < 0:
            searched = len(self._received)
            chunk = self._socket.recv(65536)
            if not chunk:
                return None
            self._received += chunk
        line = self._received[:end]
        del self._received[:end + 1]
        message: Message = json.loads(line)
        return message

    def write(self, message: Message) -> None:
        self._socket.sendall(json.dumps(message).encode() + b"\n", socket.MSG_NOSIGNAL)

    def request(self, request: Message) -> Message | None:
        """Returns None if the other side has exited."""
        with self._lock, contextlib.suppress(ConnectionError):
            self.write(request)
            self._unanswered += 1
            while (response := self.read()) is not None:
                self._unanswered -= 1
                if self._unanswered == 0:  # earlier responses belong to interrupted requests
                    return response
        return None

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        self._socket.close()


class Remote:
    """A connection to a study that another process owns."""

    def __init__(self, path: str, definition: Definition, new: bool) -> None:
        self.last_best: Message | None = None
        connection = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self._lines = _Lines(connection)
        try:
            connection.connect(path)
            response = self._lines.request({"join": definition.digest})
            if response is None:
                raise ConnectionResetError("the owner has just exited")
            if "error" in response:
                raise WinnowError(response["error"])
            if new:
                raise WinnowError("new=True is not possible while another process has this study "
                                  "open: close it there, or omit new=True to join it")
        except BaseException:
            self._lines.close()
            raise

    def request(self, request: Message) -> Message:
        response = self._lines.request(request)
        if response is None:
            raise WinnowError("the process that owns this study has exited: open the study again")
        return response

    def close(self) -> None:
        with contextlib.suppress(WinnowError):
            self.last_best = self.request({"best": True})
        self._lines.close()


class Local(Client):
    """The channel of a study that this process owns."""

    def __init__(self, owner: Owner) -> None:
        self._owner = owner
        self.last_best: Message | None = None

    def request(self, request: Message) -> Message:
        return self._owner.request(request, self)

    def close(self) -> None:
        with contextlib.suppress(Suspended, WinnowError):
            self.last_best = self.request({"best": True})
        self._owner.leave(self)


class Owner:
    """Runs `winnow ask-tell` and serves other processes on a socket."""

    def __init__(self, definition: Definition, where: list[str], new: bool, path: str) -> None:
        self.definition = definition
        self._locals: weakref.WeakSet[Local] = weakref.WeakSet()
        self._path = path
        self._stored = bool(where)
        self._requests: list[str] = []  # that have changed a study in memory
        self._lock = threading.RLock()
        self._ended = False
        self._clients: set[threading.Thread] = set()
        with contextlib.ExitStack() as on_error:
            with definition.file() as file:
                self._start([program(), "ask-tell", file, "-o", "json", *where,
                             *(["--new"] if new else [])])
                on_error.callback(self._end_program)
                self._ledger = Ledger(self._forward({"info": True}))
            self._listen()
            on_error.pop_all()

    def _start(self, words: list[str]) -> None:
        self._errors = tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace")
        ours, theirs = socket.socketpair()
        theirs.settimeout(None)
        self._lines = _Lines(ours)
        with theirs:
            # A separate session, so that Ctrl-C in a terminal leaves the study usable.
            self._program = subprocess.Popen(words, stdin=theirs.fileno(), stdout=theirs.fileno(),
                                             stderr=self._errors, start_new_session=True)

    def _forward(self, request: Message) -> Message:
        response = self._lines.request(request)
        if response is None:
            self._program.wait()
            self._errors.seek(0)
            raise error_from(self._errors.read())
        if not self._stored and not ({"info", "best"} & request.keys() or "wait" in response):
            self._requests.append(json.dumps(request) + "\n")
        return response

    def _listen(self) -> None:
        self._server = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self._server.settimeout(None)
        _sockets.add(self._server)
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
            thread = threading.Thread(target=self._serve, args=(_Lines(connection),), daemon=True)
            with self._lock:
                thread.start()
                self._clients.add(thread)

    def _serve(self, lines: _Lines) -> None:
        client = Client()
        try:
            with contextlib.suppress(OSError, Suspended, WinnowError):
                while (request := lines.read()) is not None:
                    lines.write(self.request(request, client))
        finally:
            lines.close()
            with self._lock:
                client.connected = False
                self._clients.discard(threading.current_thread())

    def request(self, request: Message, client: Client) -> Message:
        """Handles a request of `winnow ask-tell`, {"trials": true} for the ended trials, or
        {"join": digest}, which checks that another process means the same study."""
        with self._lock:
            if "trials" in request:
                return {"trials": list(self._ledger.ended.values()),
                        "requests": self._requests[:] if "requests" in request else []}
            if self._ended:
                raise Suspended
            if "join" in request:
                return {"ok": True} if request["join"] == self.definition.digest else {
                    "error": "another process is running a different study of this name: close "
                             "it there, or pass another name"}
            if "ask" in request:
                return self._ask(client, request.get("thread", 0))
            if (number := self._ledger.to_claim(request)) is not None:
                response = self._forward({"claim": number})
                if "error" not in response:
                    self._ledger.start(response, client, request.get("thread", 0))
                    if self._stored:
                        self._ledger.inherited.add(number)
                if "error" in response or "claim" in request:
                    return response
            response = self._forward(request)
            if "error" not in response:
                self._ledger.record(request, response)
            return response

    def _ask(self, client: Client, thread: int) -> Message:
        response = self._forward({"ask": True})
        # Not before it is necessary: a process may exit and leave tell() to another one.
        if "wait" in response and (orphans := self._ledger.orphans()):
            for number in orphans:
                self.request({"release": number}, client)
            response = self._forward({"ask": True})
        if "trial" in response:
            self._ledger.start(response, client, thread)
        elif "wait" in response:
            response["own"] = self._ledger.held_only_by(client, thread)
        return response

    def _join_clients(self, timeout: float | None) -> bool:
        """Returns whether all other processes have disconnected."""
        with self._lock:
            threads = list(self._clients)
        deadline = time.monotonic() + (timeout or 0)
        for thread in threads:
            thread.join(None if timeout is None else max(0, deadline - time.monotonic()))
        return not self._clients

    def give_way(self, definition: Definition, new: bool) -> None:
        """Makes way for another study of this name, unless that would lose running trials."""
        if not self._join_clients(DISCONNECT_TIMEOUT_S):
            raise WinnowError("other processes are using a different study of this name: close "
                              "it there, or pass another name")
        with self._lock:
            if self._ledger.in_use() and not definition.replaces(self.definition, new):
                raise WinnowError("cannot open another sweep while a different study of this name "
                                  "has running trials: tell() them or close() that study, and "
                                  + ANOTHER_STUDY)
            for local in () if self._ended else self._locals:
                with contextlib.suppress(WinnowError):
                    local.last_best = self._forward({"best": True})
            self._end()

    def share(self) -> Local | None:
        """Returns a channel, unless another thread has just closed the last one."""
        with self._lock:
            if self._ended:
                return None
            local = Local(self)
            self._locals.add(local)
            return local

    def leave(self, local: Local | None) -> None:
        """Closes a channel, or all of them. The last one waits for the other processes, whose
        trials would otherwise be lost."""
        with self._lock:
            for one in list(self._locals) if local is None else [local]:
                one.connected = False
                self._locals.discard(one)
            if self._locals:
                return
        try:
            self._join_clients(None)
        finally:
            with self._lock:
                if not self._locals:
                    self._end()

    def end_if_unused(self) -> None:
        with self._lock:
            if not self._locals and not self._clients:
                self._end()

    def _end(self) -> None:
        with uninterrupted(), self._lock:
            if self._ended:
                return
            self._ended = True
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self._path)
            with contextlib.suppress(OSError):
                self._server.shutdown(socket.SHUT_RDWR)  # wakes the thread in accept()
            self._server.close()
            self._end_program()
            _owners.pop(self._path, None)

    def _end_program(self) -> None:
        self._lines.close()
        self._program.wait()
        self._errors.close()


_owners: dict[str, Owner] = {}
_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()
_opening = threading.RLock()


def opening() -> threading.RLock:
    """The lock that a thread holds while it opens a study."""
    return _opening


def open_channel(definition: Definition, where: list[str], new: bool,
                 path: str) -> Local | Remote:
    """Connects to the process that owns the study, or becomes its owner."""
    for unused in list(_owners.values()):
        unused.end_if_unused()
    if (owner := _owners.get(path)) is not None:
        if new or owner.definition.digest != definition.digest:
            owner.give_way(definition, new)
        elif (local := owner.share()) is not None:
            return local
    with _exclusive(path) if where else contextlib.nullcontext():
        with contextlib.suppress(OSError):
            return Remote(path, definition, new)
        _owners[path] = owner = Owner(definition, where, new, path)
        local = owner.share()
    assert local is not None  # other threads end owners only while they are opening
    return local


@atexit.register
def _close_all() -> None:
    for owner in list(_owners.values()):
        owner.leave(None)


def _after_fork() -> None:
    """A child that kept the parent's sockets open would hide the parent's exit."""
    global _opening
    _opening = threading.RLock()
    _owners.clear()
    for connection in list(_sockets):
        connection.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
