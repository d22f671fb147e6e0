# SPDX-License-Identifier: Apache-2.0
"""Tables, importance and plots of a study, from the commands that analyse a sweep."""
from __future__ import annotations

import dataclasses
import os
import pathlib
from typing import TYPE_CHECKING

from winnow._program import WinnowError, ask, home_options, run
from winnow._table import Row, pandas_for
from winnow._trial import Trial

if TYPE_CHECKING:
    from pandas import DataFrame

    from winnow._study import Study


@dataclasses.dataclass(repr=False)
class Plot:
    """The result of Study.plot(). Notebooks show its `svg`, and terminals its `text`."""

    svg: str
    text: str

    def __repr__(self) -> str:
        return self.text

    def _repr_svg_(self) -> str:
        return self.svg[self.svg.index("<svg"):]

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes the plot to `path`, which must end in .svg."""
        if not os.fspath(path).lower().endswith(".svg"):
            raise ValueError(f"the path is '{path}', expected one that ends in .svg")
        pathlib.Path(path).write_text(self.svg, encoding="utf-8")


def _stored(study: Study) -> list[str]:
    """The arguments that name the study. One in memory is repeated in a temporary home, where the
    same seed and results lead to the same trials."""
    if study._home is not None:
        return [study._info["id"], *study._where]
    requests = study._request({"trials": True, "requests": True})["requests"]
    if study._copy[0] != len(requests):
        where = home_options(study._temporary_home())
        with study._definition.file() as file:
            run(["ask-tell", file, *where], "".join(requests))
        points = {row["number"]: row["params"] for row in ask("trials", *where)}
        if any(row["state"] == "finished" and points.get(row["number"]) != row["params"]
               for row in study._all_rows()):
            raise WinnowError("this study can only be analysed if it is stored: pass home=")
        study._copy = len(requests), ["last", *where]
    return study._copy[1]


def _row(trial: Trial) -> Row:
    groups: dict[str, Row] = {"params": trial.params, "user_attrs": trial.user_attrs,
                              "metrics": trial.results if len(trial.results) > 1 else {}}
    return {"number": trial.number, "state": trial.state, "value": trial.value,
            **{f"{group}.{name}": value for group in groups
               for name, value in groups[group].items()}}


def dataframe(study: Study) -> DataFrame:
    rows = list(map(_row, study.trials))
    return pandas_for(True).DataFrame(rows, columns=None if rows else ["number", "state", "value"])


def _metric_option(metric: str | None) -> list[str]:
    return [] if metric is None else [f"--metric={metric}"]


def importance(study: Study, metric: str | None) -> dict[str, float | None]:
    return {study._space.name(row["parameter"]): row["importance"]
            for row in ask("importance", *_stored(study), *_metric_option(metric))}


def plot(study: Study, kind: str, params: tuple[str, ...], metric: str | None) -> Plot:
    if kind == "timeline" and study._home is None:
        raise WinnowError("a study in memory has no times: pass home=")
    words = ["plot", kind, *_stored(study), *map(study._space.key, params), *_metric_option(metric)]
    return Plot(run([*words, "-o", "svg"])[0], run(words)[0])
