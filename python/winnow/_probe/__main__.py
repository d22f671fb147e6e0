# SPDX-License-Identifier: Apache-2.0
"""`python /path/to/__main__.py MODULE ARGS…` calls `main(ARGS)` of a module of this package.

A result other than None is printed as a line of JSON after MARKER (client/init/probe.c).
"""

import importlib
import os
import sys
import types

MARKER = "winnow-probe: "
PACKAGE = "_winnow_probe"  # the user may have another version of `winnow`, or none


def main() -> None:
    here = os.path.dirname(os.path.realpath(__file__))
    # Our modules must not shadow the user's. Whoever runs a script inserts its directory.
    sys.path[:] = [path for path in sys.path if os.path.realpath(path) != here]
    sys.modules[PACKAGE] = types.ModuleType(PACKAGE)
    sys.modules[PACKAGE].__path__ = [here]
    result = importlib.import_module(f"{PACKAGE}.{sys.argv[1]}").main(sys.argv[2:])
    if result is not None:
        import json

        print(f"\n{MARKER}{json.dumps(result)}", file=sys.__stdout__, flush=True)


if __name__ == "__main__":
    main()
