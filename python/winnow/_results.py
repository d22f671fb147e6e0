# SPDX-License-Identifier: Apache-2.0
"""Results of sweeps that are stored in a home."""
from __future__ import annotations

import importlib
import importlib.util
import os
from typing import Any

from winnow._program import ask, home_options


def sweeps(home: str | os.PathLike[str] | None = None) -> list[dict[str, Any]]:
    """Returns the sweeps of a home, newest first."""
    found: list[dict[str, Any]] = ask("ls", *home_options(home))
    return found


def trials(sweep: str = "last", home: str | os.PathLike[str] | None = None, *,
           filter: str | None = None, frame: bool | None = None) -> Any:
    """Returns the trials of a sweep, optionally filtered with MLflow's search syntax.

    If pandas is installed, the result is a DataFrame with a column `params.NAME` per parameter.
    Otherwise it is a list of dicts. Pass `frame` to choose explicitly.
    """
    words = ["trials", sweep, *home_options(home)]
    rows: list[dict[str, Any]] = ask(*words, *([] if filter is None else ["--filter", filter]))
    if frame is None:
        frame = importlib.util.find_spec("pandas") is not None
    if not frame:
        return rows
    return importlib.import_module("pandas").json_normalize(rows)


def best(sweep: str = "last", home: str | os.PathLike[str] | None = None) -> dict[str, Any]:
    """Returns the best trial of a sweep."""
    found: dict[str, Any] = ask("best", sweep, *home_options(home))
    return found
