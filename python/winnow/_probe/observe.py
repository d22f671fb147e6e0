# SPDX-License-Identifier: Apache-2.0
"""Records which argparse options a tried program reads, what it imports, and when it saves files.

It is loaded through a link named sitecustomize.py, and appends to `events` next to that link.
Events are written at once, because forked workers run no exit handlers.
"""

import argparse
import contextlib
import importlib
import os
import re
import sys
import time
from typing import Any, Callable, Dict, Set, Tuple

DIRECTORY = os.path.dirname(__file__)
START = os.path.join(os.getcwd(), "")
FILES_MAX = 100_000
written_first: Dict[str, bool] = {}
recorded: Set[str] = set()
PAUSES_MAX = 100
FILE_CLOCK_TICK_S = 0.012
read_back: Set[str] = set()  # directories, since the last new file
pauses = 0
printed = ""  # the end of the output
real_parse = argparse.ArgumentParser.parse_known_args


def record(event: str) -> None:
    if event not in recorded:
        recorded.add(event)
        with contextlib.suppress(OSError), open(os.path.join(DIRECTORY, "events"), "ab") as file:
            file.write(f"\n{event}\n".encode(errors="replace"))


def parse(self: argparse.ArgumentParser, *args: Any, **kwargs: Any) -> Any:
    result = real_parse(self, *args, **kwargs)
    if type(result[0]) is not argparse.Namespace:
        record("escaped")
    for action in self._actions:
        # A custom action may use the value itself.
        if type(action).__module__ == "argparse":
            record(f"option {action.dest}")
    return result


def read(self: argparse.Namespace, name: str) -> Any:
    # Parsing and printing are not uses.
    if sys._getframe(1).f_globals is not vars(argparse):
        escapes = name in ("__dict__", "__reduce_ex__", "_get_kwargs")
        record("escaped" if escapes else f"read {name}")
    return object.__getattribute__(self, name)


def remembering(write: Callable[[str], int]) -> Callable[[str], int]:
    def remember(text: str) -> int:
        global printed
        count = write(text)
        printed = (printed + text)[-2000:]
        return count
    return remember


def last_line() -> str:
    return next((line.strip() for line in reversed(printed.splitlines())
                 if re.search(r"\d", line)), "")


def record_read_back(path: str) -> None:
    """The pause gives the files that are written afterwards a later time than the event's."""
    global pauses
    if os.path.dirname(path) not in read_back:
        read_back.add(os.path.dirname(path))
        record(f"fetched {time.time_ns()}\t{os.path.realpath(path)}\t{last_line()}")
        pauses += 1
        time.sleep(FILE_CLOCK_TICK_S if pauses <= PAUSES_MAX else 0)


def record_access(path: Any, writes: bool) -> None:
    """A program does not resume from a file that it reads only after replacing it."""
    if isinstance(path, (str, os.PathLike)) and len(written_first) < FILES_MAX:
        name = os.path.normpath(path)
        if written_first.setdefault(name, writes) and not writes:
            record(f"reloaded {name}")
            record_read_back(name)
        elif writes:
            read_back.clear()


def record_save(path: Any) -> None:
    """The last line with a number places the save in the output, however fast the program is.
    Names that differ only in numbers, such as those of epochs, count as one file."""
    record_access(path, writes=True)
    line = last_line()
    if line and isinstance(path, (str, os.PathLike)) and "__pycache__" not in str(path):
        record("saved " + re.sub(r"[\d\s]+", "#", str(path)) + " " + line)


def record_rename(old: str, new: str) -> None:
    """A download often gets its name when it is complete."""
    if written_first.get(os.path.normpath(old)):
        record_access(new, writes=True)


def record_import(file: str) -> None:
    path = os.path.normpath(os.path.join(START, file))
    if path.startswith(START) and path.endswith(".py") and "site-packages" not in path:
        record("imported " + path[len(START):])


def audit(event: str, args: Tuple[Any, ...]) -> None:
    if event == "open" and args[2] & os.O_TRUNC:
        record_save(args[0])
    elif event == "open":
        record_access(args[0], writes=False)
    elif event == "os.rename" and not os.path.exists(args[1]):
        record_rename(os.fsdecode(args[0]), os.fsdecode(args[1]))
    # It refuses a link without a system call that would show the attempt.
    elif event == "shutil.rmtree":
        path = os.path.abspath(os.fsdecode(args[0]))
        if os.path.islink(path):
            record(f"refused {path}")
    elif event == "exec":
        record_import(getattr(args[0], "co_filename", ""))
        # torch.save opens its file in C++.
        watch_torch(sys.modules.get("torch.serialization"))


def watch_torch(module: Any) -> None:
    real: Any = getattr(module, "_open_zipfile_writer", None)
    if real is not None and real.__name__ != "open_writer":
        def open_writer(path: Any, *args: Any, **kwargs: Any) -> Any:
            record_save(path)
            return real(path, *args, **kwargs)
        module._open_zipfile_writer = open_writer


def load_next_sitecustomize() -> None:
    sys.path[:] = [path for path in sys.path if path != DIRECTORY]
    own = sys.modules.pop(__name__)
    try:
        importlib.import_module(__name__)
    except ModuleNotFoundError as error:
        if error.name != __name__:
            raise
    finally:
        sys.modules.setdefault(__name__, own)


if __name__ == "sitecustomize":
    setattr(argparse.ArgumentParser, "parse_known_args", parse)
    setattr(argparse.Namespace, "__getattribute__", read)
    for stream in filter(None, (sys.stdout, sys.stderr)):
        setattr(stream, "write", remembering(stream.write))
    if hasattr(sys, "addaudithook"):  # from Python 3.8
        sys.addaudithook(audit)
    load_next_sitecustomize()
