# SPDX-License-Identifier: Apache-2.0
"""Keeps a trial or a resumed script from repeating the writes and deletions of the first run.

Until the objective is called, a trial changes only files that it has created itself. It writes
to private copies of the others. The objective sees the real files, as it would in one process.
"""
from __future__ import annotations

import builtins
import contextlib
import contextvars
import fcntl
import functools
import io
import os
import shutil
import threading
import weakref
from collections.abc import Callable, Iterator
from typing import Any

from winnow._changes.wrapping import wrap_function
from winnow.optuna_runner.script import after_import

_LOCAL_DIRECTORIES = ("/tmp", "/var/tmp", "/dev/shm")
_OPENER_POSITION = 6  # among the arguments of `open` after the mode
_os_open = os.open


def _is_within(path: str, directories: Any) -> bool:
    while path not in directories:
        path, name = os.path.split(path)
        if not name:
            return False
    return True


def _real_path(path: Any) -> str:
    """Does not follow a link in the last part, because deleting it would not."""
    parent, name = os.path.split(os.path.abspath(os.fsdecode(path)))
    return os.path.join(os.path.realpath(parent), name)


def is_log(file: Any) -> bool:
    """Whether several processes can add to it. Binary formats have headers and offsets."""
    return "+" not in file.mode and ("a" in file.mode or "b" not in file.mode)


class FileUses:
    """The absolute paths of a trial's outputs."""

    def __init__(self) -> None:
        self.written: set[str] = set()
        self.read_back: set[str] = set()  # Those of them that it then read.
        self.appended: set[str] = set()

    def add(self, path: str, mode: str) -> None:
        if "w" in mode:
            self.written.add(path)
        elif "a" in mode:
            self.appended.add(path)
        elif "r" in mode and path in self.written and os.path.isfile(path):
            self.read_back.add(path)


# Those of the current trial, if the process runs several at a time.
THREAD_USES: contextvars.ContextVar[FileUses] = contextvars.ContextVar("uses")


class OpenFiles:
    """The files that the script has open for writing, and the directories that it has made."""

    def __init__(self) -> None:
        self._openers: weakref.WeakKeyDictionary[Any, threading.Thread]
        self._openers = weakref.WeakKeyDictionary()
        self._flushing = threading.RLock()  # Two at a time could reorder the text.
        self.directories: set[str] = set()  # Made by the driver.
        # They get each file that is opened by name, and whether appending has created it.
        self.observers: dict[str, Callable[[Any, bool], None]] = {}
        self.rename_observers: dict[str, Callable[[Any], None]] = {}  # They get the new name.

    def install(self) -> None:
        wrap_function(builtins, "open", self._open)
        wrap_function(io, "open", self._open)
        wrap_function(os, "mkdir", self._mkdir)
        for name in "rename", "replace":
            wrap_function(os, name, self._rename)

    def _rename(self, original: Any, src: Any, dst: Any, **kwargs: Any) -> None:
        original(src, dst, **kwargs)
        for observe in list(self.rename_observers.values()):
            with contextlib.suppress(OSError):  # The working directory may be gone.
                observe(dst)

    def _mkdir(self, original: Any, path: Any, *args: Any, **kwargs: Any) -> None:
        original(path, *args, **kwargs)
        self.directories.add(_real_path(path))

    def _open(self, original: Any, file: Any, mode: str = "r", *args: Any, **kwargs: Any) -> Any:
        is_new = "a" in mode and not os.path.exists(file)
        opened = original(file, mode, *args, **kwargs)
        if not isinstance(file, (str, bytes, os.PathLike)):
            return opened
        if mode.strip("rbt"):
            self._openers[opened] = threading.current_thread()
        for observe in list(self.observers.values()):
            try:  # contextlib.suppress would take longer than most observers.
                observe(opened, is_new)
            except OSError:  # The working directory may be gone.
                pass
        return opened

    def flush(self) -> list[Any]:
        """Returns those that are still open. Leaves out the files of other threads, except the
        main one."""
        others = set(threading.enumerate()) - {threading.main_thread(), threading.current_thread()}
        flushed = []
        for reference in self._openers.keyrefs():  # A copy, since threads may open more.
            if (file := reference()) is not None and self._openers[file] not in others:
                with self._flushing, contextlib.suppress(OSError, ValueError):
                    file.flush()
                    flushed.append(file)
        return flushed

    def seek_logs_to_end(self) -> None:
        """After their sizes have changed. The position decides on a byte order mark."""
        for file in filter(is_log, self.flush()):
            with contextlib.suppress(OSError):  # It may be a pipe.
                file.seek(0, os.SEEK_END)

    @contextlib.contextmanager
    def shared_with_trials(self) -> Iterator[None]:
        """The driver must not write over the lines that trials append."""
        flags = {file: fcntl.fcntl(file, fcntl.F_GETFL) for file in self.flush()
                 if is_log(file) and file.seekable()}
        for file, before in flags.items():
            fcntl.fcntl(file, fcntl.F_SETFL, before | os.O_APPEND)
        try:
            yield
        finally:
            for file, before in flags.items():
                with contextlib.suppress(OSError, ValueError):
                    file.seek(0, os.SEEK_END)
                    fcntl.fcntl(file, fcntl.F_SETFL, before)


class ProtectedFiles(OpenFiles):
    """The file operations of a trial."""

    def __init__(self) -> None:
        super().__init__()
        self._is_active = False
        self._count = 0
        self.created: set[str] = set()
        self.exempt: tuple[str, ...] = ()  # Directories whose files are always real.
        self.copies: dict[str, str] = {}  # The private files, by the paths that they stand for.
        self._redirected: weakref.WeakKeyDictionary[Any, str] = weakref.WeakKeyDictionary()
        self._unshared: list[tuple[str, int, tuple[int, ...]]] = []
        self._substitutes: dict[tuple[int, ...], str] = {}
        self.links: dict[str, str] = {}  # The targets that links get if the script makes them.
        self.kept: set[str] = set()  # Paths that the script believes it has deleted.
        self.uses = FileUses()

    def protect(self, private: str, is_driver_host: bool) -> None:
        """`private` is a directory for the trial's copies."""
        self._private = private
        self._directory = os.getcwd()
        # On another host, these do not have the driver's files.
        self._local = () if is_driver_host else (*_LOCAL_DIRECTORIES, os.environ.get("TMPDIR"))
        self._is_active = True

    def install(self) -> None:
        super().install()
        for module, name in (os, "remove"), (os, "unlink"), (os, "rmdir"), (shutil, "rmtree"):
            wrap_function(module, name, self._delete)
        for name, function in (("open", self._open_descriptor), ("symlink", self._link),
                               ("link", self._link)):
            wrap_function(os, name, function)
        after_import("torch", self._patch_torch)

    def _patch_torch(self, torch: Any) -> None:
        """Given a path, torch.save opens it in C++."""
        original = torch.save

        @functools.wraps(original)
        def save(obj: Any, f: Any, *args: Any, **kwargs: Any) -> Any:
            self._track(f, "w")
            if not self._is_active or not isinstance(f, (str, os.PathLike)):
                return original(obj, f, *args, **kwargs)
            with open(f, "wb") as file:
                return original(obj, file, *args, **kwargs)

        torch.save = save

    def _track(self, file: Any, mode: str) -> None:
        if not self._is_active and isinstance(file, (str, os.PathLike)):
            THREAD_USES.get(self.uses).add(os.path.abspath(file), mode)

    def _path(self, path: Any, options: dict[str, Any]) -> str | None:
        """None if the operation is left alone."""
        if not self._is_active or isinstance(path, int) or any(
                name.endswith(("dir_fd", "opener")) and value is not None
                for name, value in options.items()):
            return None
        real = _real_path(path)
        is_local = _is_within(real, self._local) and not _is_within(real, [self._directory])
        is_exempt = is_local or real.endswith(".lock") or _is_within(real, self.exempt)
        return None if is_exempt else real

    def _is_protected(self, path: str | None) -> bool:
        if path is None or _is_within(path, self.created):
            return False
        return path in self.copies or os.path.lexists(path)  # Another trial may have removed it.

    def _new_copy(self) -> str:
        self._count += 1
        return os.path.join(self._private, f"copy-{os.getpid()}-{self._count}")

    def _target(self, path: str, mode: str) -> str | None:
        """The private file to open instead, if any."""
        if path in self.copies and "x" not in mode:
            return self.copies[path]
        if not os.path.lexists(path):
            self.created.add(path)
        if not self._is_protected(path) or not os.path.isfile(path) or (
                os.path.dirname(path) in ("/dev", f"/proc/{os.getpid()}/fd")
                or ("x" in mode and not _is_within(path, self.kept))):
            return None
        copy = self._new_copy()
        if "a" in mode and "+" not in mode:  # The real file already has what is appended.
            return copy
        if "r" in mode or "a" in mode:
            shutil.copyfile(path, copy)
        self.copies[path] = copy
        return copy

    def set_text(self, path: str, text: str) -> None:
        """Until `release`, the file has that text for this process."""
        copy = self.copies[_real_path(path)] = self._new_copy()
        with io.FileIO(copy, "w") as file:
            file.write(text.encode())

    def substitute(self, path: str, other: str) -> None:
        """Reading `path` gives the content of `other`, until something changes that file."""
        self._substitutes[_version(path)] = other

    def _open_substitute(self, path: Any, flags: int) -> int:
        return _os_open(self._substitutes.get(_version(path), path), flags)

    def _open(self, original: Any, file: Any, mode: str = "r", *args: Any, **kwargs: Any) -> Any:
        self._track(file, mode)
        writes = bool(mode.strip("rbt"))
        path = self._path(file, kwargs) if writes or self.copies else None
        target = path and (self._target(path, mode) if writes else self.copies.get(path))
        if not path or not target:
            if self._substitutes and not writes and len(args) < _OPENER_POSITION:
                kwargs.setdefault("opener", self._open_substitute)
            return super()._open(original, file, mode, *args, **kwargs)
        kwargs["opener"] = lambda _, flags: _os_open(target, flags, 0o600)
        opened = super()._open(original, file, mode, *args, **kwargs)
        self._redirected[opened] = path
        return opened

    def _create(self, original: Any, path: str | None, *args: Any, **kwargs: Any) -> None:
        if path is None or not (self._is_protected(path) and _is_within(path, self.kept)):
            original(*args, **kwargs)
            if path is not None:
                self.created.add(path)

    def _mkdir(self, original: Any, path: Any, *args: Any, **kwargs: Any) -> None:
        real = self._path(path, kwargs)
        if real in self.directories and os.path.isdir(path):
            self.directories -= {real}  # A second call fails, as it did in the driver.
        else:
            self._create(original, real, path, *args, **kwargs)

    def restore_link(self, path: str, target: str) -> bool:
        """Unless its target is gone."""
        if not os.path.islink(path) or not os.path.isdir(
                os.path.join(os.path.dirname(path), target)):
            return False
        with self.paused():
            os.unlink(path)
            os.symlink(target, path)
        return True

    def _link(self, original: Any, src: Any, dst: Any, *args: Any, **kwargs: Any) -> None:
        self._create(original, path := self._path(dst, kwargs), src, dst, *args, **kwargs)
        self._keep_target(path, src)

    def _keep_target(self, path: str | None, new: Any) -> None:
        """The link that was held back may lead to another run's directory by now."""
        if path is not None and path in self.links:
            if not self.restore_link(path, self.links[path]):
                self.restore_link(path, os.fsdecode(new))

    def _open_descriptor(self, original: Any, path: Any, flags: int, *args: Any,
                         **kwargs: Any) -> Any:
        """Temporary files and locks are created this way, and must be deleted again."""
        real = self._path(path, kwargs) if flags & os.O_CREAT else None
        is_new = real is not None and (flags & os.O_EXCL or not os.path.lexists(real))
        descriptor = original(path, flags, *args, **kwargs)
        if real is not None and is_new:
            self.created.add(real)
        return descriptor

    def _delete(self, original: Any, path: Any, *args: Any, **kwargs: Any) -> None:
        real = self._path(path, kwargs)
        if real is not None and self._is_protected(real):
            self.kept.add(real)
            self.copies.pop(real, None)
        else:
            original(path, *args, **kwargs)

    def _rename(self, original: Any, src: Any, dst: Any, **kwargs: Any) -> None:
        self._track(dst, "w")
        source, target = self._path(src, kwargs), self._path(dst, kwargs)
        if source is None or target is None:
            original(src, dst, **kwargs)
        elif self._is_protected(source):
            self.kept.add(source)
            if source in self.copies:
                self.copies[target] = self.copies.pop(source)
        elif not self._is_protected(target):
            original(src, dst, **kwargs)
            self.created.add(target)
        elif os.path.islink(source) and os.path.isdir(source):
            self._keep_target(target, os.readlink(source))
            os.unlink(source)
        elif os.path.isdir(source):
            shutil.rmtree(source)
        else:
            self.copies[target] = shutil.move(source, self._new_copy())

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        was_active, self._is_active = self._is_active, False
        try:
            yield
        finally:
            self._is_active = was_active

    def open_copies(self) -> dict[Any, str]:
        """The open files that `release` cannot lead to the real ones, with their paths."""
        return {file: self._redirected[file] for file in self.flush()
                if file in self._redirected and not is_log(file)}

    def release(self) -> None:
        """From now on operations are real, and logs that are still open reach the real file."""
        self._is_active = False
        for file in self.flush():
            path = self._redirected.get(file)
            if path is not None and is_log(file):
                descriptor = _os_open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o666)
                os.dup2(descriptor, file.fileno(), inheritable=False)
                os.close(descriptor)
            elif path is not None:
                self._unshared.append((path, os.dup(file.fileno()), _version(file.fileno())))
        self.seek_logs_to_end()

    def lost_writes(self) -> list[str]:
        """The files of which the objective changed only the private copy."""
        self.flush()
        return [path for path, descriptor, before in self._unshared
                if _version(descriptor) != before]


@functools.cache
def installed_files() -> ProtectedFiles:
    """Called before libraries are preloaded too, because they keep references to `open`."""
    files = ProtectedFiles()
    files.install()
    return files


def _version(file: int | str) -> tuple[int, ...]:
    status = os.stat(file)
    return status.st_dev, status.st_ino, status.st_size, status.st_mtime_ns
