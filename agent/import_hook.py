# SPDX-License-Identifier: Apache-2.0
"""Makes a trial import the project's modules from its working copy, and records its libraries.

PYTHONPATH and editable installs name the original, and a module loaded from there would save
files there. The agent installs this file as sitecustomize.py at the front of PYTHONPATH, whose
value stays the same for all copies, as run.preload needs. Any Python must be able to run it, so
the types are in comments.
"""
import os
import sys

TYPE_CHECKING = False  # importing typing would slow down every Python process of the trial
if TYPE_CHECKING:
    from typing import Any  # noqa: F401

HERE = os.path.dirname(os.path.abspath(__file__))
ORIGINAL = os.environ.get("WINNOW_ORIGINAL", "")
# The user's directory is elsewhere, so an editable install of the project is another checkout.
IS_SENT = "WINNOW_PROJECT_SENT" in os.environ
PACKAGE_PARTS = ("/site-packages/", "/dist-packages/")
LIBRARY_PARTS = PACKAGE_PARTS + ("/winnow/_preload/",)
STANDARD_LIBRARY = os.path.dirname(getattr(os, "__file__", __file__))
LOG_NAME = "winnow-libraries.log"  # read by trial_code.c


def is_within(path, directory):  # type: (str, str) -> bool
    return (path + "/").startswith(directory + "/")


def is_library(path):  # type: (str) -> bool
    """An environment or winnow's cache may be inside the project."""
    return is_within(path, STANDARD_LIBRARY) or any(part in path + "/" for part in LIBRARY_PARTS)


def into_copy(path):  # type: (str) -> str
    if not ORIGINAL or not os.path.isabs(path) or is_library(path):
        return path
    real = os.path.realpath(path)
    if not is_within(real, ORIGINAL):
        return path
    # Read each time: trials that are forked from one interpreter have different copies.
    copied = os.environ.get("WINNOW_COPY", ORIGINAL) + real[len(ORIGINAL):]
    # The home, which holds the copy itself, is missing from the copy or is a link back.
    return copied if os.path.exists(copied) and os.path.realpath(copied) != real else path


def read_bytes(path):  # type: (str) -> bytes
    try:
        with open(path, "rb") as file:
            return file.read()
    except OSError:
        return b""


def unquote(url):  # type: (str) -> str
    """Importing urllib would take milliseconds."""
    parts = os.fsencode(url).split(b"%")
    return os.fsdecode(parts[0] + b"".join(
        bytes.fromhex(part[:2].decode()) + part[2:] for part in parts[1:]))


class Installed:
    """The distributions in one directory. importlib.metadata would take a tenth of a second."""

    def __init__(self, directory):  # type: (str) -> None
        self.directory = directory
        names = os.listdir(directory)
        self.by_module = {name.partition("-")[0].lower(): name for name in names if "-" in name
                          and name.endswith((".dist-info", ".egg-info"))}
        # Only these are ever opened: their modules have other names, or are elsewhere.
        modules = {name.partition(".")[0].lower() for name in names if not name.endswith(".pth")}
        self.unmatched = [info for name, info in self.by_module.items() if name not in modules]
        self.links = [name for name in names if name.endswith(".egg-link")]
        self.has_read_modules = False

    def read(self, *names):  # type: (*str) -> str
        return os.fsdecode(read_bytes(os.path.join(self.directory, *names)))

    def distribution(self, module):  # type: (str) -> list[str]
        """Its name and version, or nothing."""
        if module.lower() not in self.by_module and not self.has_read_modules:
            self.has_read_modules = True
            for info in self.unmatched:
                lines = (self.read(info, "top_level.txt") or self.read(info, "RECORD")).splitlines()
                for top in {line.partition("/")[0] for line in lines}:
                    self.by_module.setdefault(top.partition(".")[0].lower(), info)
        return self.by_module.get(module.lower(), "").rpartition(".")[0].split("-")[:2]

    def checkouts(self):  # type: () -> list[str]
        """The directories of editable installs."""
        found = [self.read(link).partition("\n")[0] for link in self.links]
        for info in self.unmatched:
            text = self.read(info, "direct_url.json").replace(" ", "")
            if '"editable":true' in text:
                found.append(unquote(text.partition('"file://')[2].partition('"')[0]))
        return [os.path.realpath(path) for path in found if path]


def is_being_imported(name):  # type: (str) -> bool
    """False if importlib.util.find_spec only looks for it."""
    frame = sys._getframe()  # type: Any
    while frame is not None and frame.f_code.co_name != "_find_and_load_unlocked":
        frame = frame.f_back
    return frame is not None and frame.f_locals.get("name") == name


class TrialFinder:
    """Redirects and records the modules that the other finders locate."""

    def __init__(self):  # type: () -> None
        self.installed = {}  # type: dict[str, Installed]
        self.checkouts = None  # type: list[str] | None
        self.lines = []  # type: list[bytes]
        self.begin_trial()

    def begin_trial(self):  # type: () -> None
        """run.preload calls it again in each fork."""
        self.project = os.path.realpath(os.environ["WINNOW_PROJECT"])
        self.log = os.path.join(os.environ["WINNOW_TMP"], LOG_NAME)
        if self.lines:
            self.append(b"".join(self.lines))

    def append(self, text):  # type: (bytes) -> None
        """At once, since the trial may be killed."""
        descriptor = os.open(self.log, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        try:
            os.write(descriptor, text)
        finally:
            os.close(descriptor)

    def record(self, name, version):  # type: (str, str) -> None
        line = os.fsencode(version + " " + name + "\n")
        if line not in self.lines:
            self.lines.append(line)
            self.append(line)

    def installed_in(self, directory):  # type: (str) -> Installed
        if directory not in self.installed:
            self.installed[directory] = Installed(directory)
        return self.installed[directory]

    def checkout_of(self, real):  # type: (str) -> str | None
        if self.checkouts is None:
            self.checkouts = [checkout for entry in sys.path
                              if (str(entry) + "/").endswith(PACKAGE_PARTS) and os.path.isdir(entry)
                              for checkout in self.installed_in(entry).checkouts()]
        return next((checkout for checkout in self.checkouts if is_within(real, checkout)), None)

    def in_sent_project(self, real, checkout):  # type: (str, str) -> str | None
        """The same file in the project, of which the checkout may be a subdirectory."""
        parts = real.split("/")
        paths = ["/".join([self.project] + parts[start:])
                 for start in range(1, checkout.count("/") + 2)]
        return next((path for path in paths if os.path.isfile(path)), None)

    def visit_source(self, spec):  # type: (Any) -> None
        origin = into_copy(spec.origin)
        locations = [into_copy(path) for path in spec.submodule_search_locations or ()]
        real = os.path.realpath(origin)
        if "WINNOW_IN_PLACE" in os.environ:  # The write log must see an edit behind its bytecode.
            open(real, "rb").close()
        checkout = None if is_within(real, self.project) else self.checkout_of(real)
        sent = self.in_sent_project(real, checkout) if checkout and IS_SENT else None
        if sent:  # the checkout may have compiled modules
            origin, locations = sent, locations and [os.path.dirname(sent)] + locations
        elif checkout and not is_within(real, ORIGINAL or self.project):
            from binascii import crc32
            self.record(real, "%08x" % crc32(read_bytes(real)))
        if origin != spec.origin:
            spec.origin, spec.loader = origin, SourceFileLoader(spec.name, origin)
            spec.submodule_search_locations = locations or None

    def visit(self, spec):  # type: (Any) -> None
        place = next(iter(spec.submodule_search_locations or ()), spec.origin or "")
        directory = os.path.dirname(place)
        if (directory + "/").endswith(PACKAGE_PARTS):
            found = self.installed_in(directory).distribution(spec.name)
            if len(found) == 2 and is_being_imported(spec.name):
                self.record(*found)
        elif type(spec.loader) is SourceFileLoader and not is_library(place):
            self.visit_source(spec)

    def find_spec(self, name, path=None, target=None):  # type: (str, Any, Any) -> Any
        is_in_library = type(path) is list and len(path) == 1 and is_library(str(path[0]))
        if is_in_library or self not in sys.meta_path:
            return None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1:]:
            if not hasattr(finder, "find_spec"):
                break
            spec = finder.find_spec(name, path, target)
            if spec is not None:
                try:
                    self.visit(spec)
                except Exception:  # another finder's odd spec, or a full disk, fails no import
                    pass
                return spec
        return None


def import_shadowed_sitecustomize():  # type: () -> None
    this = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError as error:
        if getattr(error, "name", __name__) != __name__:
            raise
    finally:
        sys.modules.setdefault(__name__, this)


sys.path[:] = [into_copy(entry) for entry in sys.path if os.path.abspath(entry) != HERE]
if sys.version_info >= (3, 5) and "WINNOW_PROJECT" in os.environ and "WINNOW_TMP" in os.environ:
    # importlib.machinery would import more than the interpreter has loaded anyway.
    SourceFileLoader = sys.modules["_frozen_importlib_external"].SourceFileLoader
    sys.meta_path.insert(0, TrialFinder())
import_shadowed_sitecustomize()
