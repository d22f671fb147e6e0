# SPDX-License-Identifier: Apache-2.0
"""The main module of `multiprocessing` children; it runs the user's script in its namespace."""


def _winnow_start() -> None:
    import importlib
    import os
    import sys
    import types

    package = types.ModuleType("_winnow_probe")
    package.__path__ = [os.path.dirname(__file__)]
    sys.modules.setdefault(package.__name__, package)
    importlib.import_module(".script", package.__name__).execute(globals())


if __name__ == "__mp_main__":
    _winnow_start()
