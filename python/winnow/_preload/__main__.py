# SPDX-License-Identifier: Apache-2.0
"""`python DIRECTORY SCRIPT ARGS...` or `python DIRECTORY -m MODULE ARGS...`, as an agent runs it.

Any Python must be able to read this file, and to run the user's command instead.
"""
import importlib
import os
import sys
import types

directory = os.path.abspath(sys.path.pop(0))  # as Python spells the entries of PYTHONPATH
if sys.version_info < (3, 9) or sys.implementation.name != "cpython":
    os.closerange(3, 5)
    os.spawnvp(os.P_WAIT, "winnow", ["winnow", "log", "tag", "winnow.preload",
                                     "new interpreter: preloading needs CPython 3.9 or newer"])
    with open("/proc/self/cmdline", "rb") as command_line:
        given = command_line.read().split(b"\0")[:-1]
    del given[-len(sys.argv)]
    os.execv(sys.executable, given)

# The user may have another version of `winnow`, or none.
package = sys.modules["_winnow_preload"] = types.ModuleType("_winnow_preload")
package.__path__ = [directory]
importlib.import_module(".jax_cache", package.__name__).configure()
importlib.import_module(".launcher", package.__name__).main(sys.argv[1:])
