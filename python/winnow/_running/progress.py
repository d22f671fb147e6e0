# SPDX-License-Identifier: Apache-2.0
"""Shows progress: a line in a terminal, a table in a notebook."""
from __future__ import annotations

import html
import importlib
import sys
import time
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from winnow._study import Study
    from winnow._trial import Trial

EVERY_S = 0.2


def _notebook() -> Any:
    """The display function of the notebook that this runs in, or None."""
    shell = sys.modules.get("IPython")
    found = shell.get_ipython() if shell is not None else None
    if found is None or "IPKernelApp" not in found.config:
        return None
    return importlib.import_module("IPython.display").display


def _best(study: Study) -> Trial | None:
    return study.best_trial if study._has_best() else None


class Progress:
    """Progress of one call, or with a `budget` of the whole study. If `show` is None, it appears
    only in a terminal or notebook."""

    def __init__(self, budget: int | None, n_trials: int | None, show: bool | None) -> None:
        self._has_budget = budget is not None
        self._total = budget or n_trials
        self._display = _notebook() if show is not False else None
        self._line = self._display is None and (sys.stderr.isatty() if show is None else show)
        self._handle: Any = None
        self._next = 0.0
        self._ended = 0

    def update(self, study: Study) -> None:
        """After each trial."""
        self._ended += 1
        if time.monotonic() >= self._next and (self._line or self._display is not None):
            self._next = time.monotonic() + EVERY_S
            self._show(study)

    def finish(self, study: Study) -> None:
        if self._line or self._display is not None:
            self._show(study)
        if self._line:
            sys.stderr.write("\n")

    def _show(self, study: Study) -> None:
        best = _best(study)
        if self._has_budget:  # Earlier calls and other processes count too.
            self._ended = study._request({"info": True}).get("done", self._ended)
        count = f"{self._ended}" + ("" if self._total is None else f"/{self._total}")
        if self._display is None:
            value = "" if best is None else f", best {best.value:.6g} (trial {best.number})"
            sys.stderr.write(f"\r\x1b[Kwinnow: {count} trials{value}")
            sys.stderr.flush()
            return
        page = _Page(count, self._ended, self._total, best)
        if self._handle is None:
            self._handle = self._display(page, display_id=True)
        else:
            self._handle.update(page)


class _Page:
    """The notebook display. Parameter names and values are HTML-escaped."""

    def __init__(self, count: str, ended: int, total: int | None, best: Trial | None) -> None:
        self._count, self._ended, self._total, self._best = count, ended, total, best

    def __repr__(self) -> str:
        return f"winnow: {self._count} trials, best: {self._best}"

    def _repr_html_(self) -> str:
        bar = "" if self._total is None else \
            f"<progress max={self._total} value={self._ended}></progress> "
        rows = {} if self._best is None else {
            f"best value (trial {self._best.number})": f"{self._best.value:.6g}",
            **{name: f"{value:.6g}" if isinstance(value, float) else str(value)
               for name, value in self._best.items()}}
        cells = "".join(f"<tr><th>{html.escape(name)}</th><td>{html.escape(value)}</td></tr>"
                        for name, value in rows.items())
        return f"{bar}{self._count} trials<table>{cells}</table>"
