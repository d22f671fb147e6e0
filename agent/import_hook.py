# SPDX-License-Identifier: Apache-2.0
"""Makes a trial import the project's modules from its working copy.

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
LIBRARY_PARTS = ("/site-packages/", "/dist-packages/", "/winnow/_preload/")
STANDARD_LIBRARY = os.path.dirname(getattr(os, "__file__", __file__))


def is_within(path, directory):  # type: (str, str) -> bool
    return (path + "/").startswith(directory + "/")


def is_library(path):  # type: (str) -> bool
    """An environment or winnow's cache may be inside the project."""
    return is_within(path, STANDARD_LIBRARY) or any(part in path + "/" for part in LIBRARY_PARTS)


def into_copy(path):  # type: (str) -> str
    if not os.path.isabs(path) or is_library(path):
        return path
    real = os.path.realpath(path)
    if not is_within(real, ORIGINAL):
        return path
    # Read each time: trials that are forked from one interpreter have different copies.
    copied = os.environ.get("WINNOW_COPY", ORIGINAL) + real[len(ORIGINAL):]
    # The home, which holds the copy itself, is missing from the copy or is a link back.
    return copied if os.path.exists(copied) and os.path.realpath(copied) != real else path


class CopyFinder:
    """Redirects the source files that the other finders locate."""

    def find_spec(self, name, path=None, target=None):  # type: (str, Any, Any) -> Any
        for finder in sys.meta_path[sys.meta_path.index(self) + 1:]:
            if not hasattr(finder, "find_spec"):
                break
            spec = finder.find_spec(name, path, target)
            if spec is not None:
                return self.redirect(spec) if type(spec.loader) is SourceFileLoader else spec
        return None

    def redirect(self, spec):  # type: (Any) -> Any
        origin = into_copy(spec.loader.path)
        if origin != spec.loader.path:
            spec.origin, spec.loader = origin, SourceFileLoader(spec.name, origin)
            if spec.submodule_search_locations:
                spec.submodule_search_locations = [into_copy(directory) for directory
                                                   in spec.submodule_search_locations]
        return spec


def import_shadowed_sitecustomize():  # type: () -> None
    this = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError as error:
        if getattr(error, "name", __name__) != __name__:
            raise
    finally:
        sys.modules.setdefault(__name__, this)


sys.path[:] = [entry for entry in sys.path if os.path.abspath(entry) != HERE]
if ORIGINAL:
    sys.path[:] = map(into_copy, sys.path)
    # The .pth files of setuptools, hatch and PDM import their finders from such modules.
    if sys.version_info >= (3, 4) and any("editable" in name for name in sys.modules):
        from importlib.machinery import SourceFileLoader

        sys.meta_path.insert(0, CopyFinder())
import_shadowed_sitecustomize()
