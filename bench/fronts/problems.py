# SPDX-License-Identifier: Apache-2.0
"""Multi-objective problems, all minimised: four standard test functions, two with mixed
parameters, and the tuning of a real model (trees.py)."""
import math
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Sequence, Tuple

Point = Dict[str, Any]


class Param(NamedTuple):
    """A parameter as in a sweep file; `when` names a choice and its required value."""
    name: str
    kind: str                          # float, int or choice
    of: Sequence[Any]                  # [low, high], or the choices
    log: bool = False
    when: Optional[Tuple[str, str]] = None

    def text(self) -> str:
        more = ", scale: log" if self.log else ""
        if self.when:
            more += f", when: {self.when[0]} == {self.when[1]}"
        return f"{self.name}: {{{self.kind}: [{', '.join(map(str, self.of))}]{more}}}"

    def is_active(self, point: Point) -> bool:
        return self.when is None or point.get(self.when[0]) == self.when[1]


class Problem(NamedTuple):
    params: List[Param]
    objectives: int
    reference: Sequence[float]         # up to here volumes are measured
    value: Callable[[Point], Sequence[float]]


# ---- textbooks: Zitzler, Deb and Thiele 2000; Deb, Thiele, Laumanns and Zitzler 2002 ----

def floats(count: int) -> List[Param]:
    return [Param(f"x{i}", "float", [0, 1]) for i in range(count)]


def zdt(shape: Callable[[float, float], float]) -> Callable[[Point], Sequence[float]]:
    def value(point: Point) -> Sequence[float]:
        x = list(point.values())
        g = 1 + 9 * sum(x[1:]) / (len(x) - 1)
        return x[0], g * shape(x[0], g)
    return value


def dtlz2(point: Point) -> Sequence[float]:
    x = list(point.values())
    r = 1 + sum((v - 0.5) ** 2 for v in x[2:])
    a, b = x[0] * math.pi / 2, x[1] * math.pi / 2
    return (r * math.cos(a) * math.cos(b), r * math.cos(a) * math.sin(b),
            r * math.sin(a))


# ---- mixed ----

def network(point: Point) -> Sequence[float]:
    """Error and milliseconds of a synthetic network. More units have diminishing returns and
    lower the best learning rate, and one optimiser benefits from momentum."""
    units = point["layers"] * point["width"]
    best = -2.5 - 0.4 * math.log10(units / 100)
    if point["optimizer"] == "sgd":
        best += 1
    off = math.log10(point["lr"]) - best
    error = 0.05 + 0.6 * units ** -0.35 + 0.08 * off * off
    error += 0.15 * (point["dropout"] - 0.1 * math.log10(units)) ** 2
    if point["optimizer"] == "sgd":
        error += 0.1 * (point["momentum"] - 0.9) ** 2
    else:
        error += 0.01
    if point["activation"] == "tanh":
        error += 0.02
    cost = point["layers"] * (point["width"] / 64) ** 1.5 * 0.2 + 0.3 * point["layers"]
    return min(error, 1.0), math.log10(cost)


def solver(point: Point) -> Sequence[float]:
    """Seconds and lost digits of a synthetic solver. Each method is best for a part of the
    Pareto front."""
    tolerance = -math.log10(point["tolerance"])
    blocks = abs(math.log2(point["block"]) - 6) * 0.15
    if point["method"] == "direct":
        time, lost = 3.0 + blocks, 1.0 + 0.3 * abs(point["pivot"] - 0.3)
    elif point["method"] == "iterative":
        steps = tolerance * (1.2 - 0.5 * math.exp(-(point["omega"] - 1.4) ** 2 * 8))
        time, lost = 0.3 + 0.25 * steps + blocks, 9.0 - 0.8 * tolerance
    else:
        time = 0.6 + 0.02 * point["samples"] + blocks
        lost = 9.0 - 1.6 * math.log10(point["samples"]) - 0.3 * min(tolerance, 6)
    return time, max(lost, 0.0) + 0.1 * (point["order"] - 3) ** 2


PROBLEMS: Dict[str, Problem] = {
    "zdt1": Problem(floats(30), 2, (11, 11), zdt(lambda f, g: 1 - math.sqrt(f / g))),
    "zdt2": Problem(floats(30), 2, (11, 11), zdt(lambda f, g: 1 - (f / g) ** 2)),
    "zdt3": Problem(floats(30), 2, (11, 11), zdt(
        lambda f, g: 1 - math.sqrt(f / g) - f / g * math.sin(10 * math.pi * f))),
    "dtlz2": Problem(floats(12), 3, (1.1, 1.1, 1.1), dtlz2),
    "network": Problem([
        Param("lr", "float", [1e-5, 1], log=True),
        Param("layers", "int", [1, 8]),
        Param("width", "int", [8, 2048], log=True),
        Param("dropout", "float", [0, 0.8]),
        Param("activation", "choice", ["relu", "tanh"]),
        Param("optimizer", "choice", ["adam", "sgd"]),
        Param("momentum", "float", [0, 1], when=("optimizer", "sgd")),
    ], 2, (1, 3), network),
    "solver": Problem([
        Param("method", "choice", ["direct", "iterative", "sampling"]),
        Param("tolerance", "float", [1e-10, 0.1], log=True),
        Param("block", "int", [1, 1024], log=True),
        Param("order", "int", [1, 8]),
        Param("pivot", "float", [0, 1], when=("method", "direct")),
        Param("omega", "float", [0.1, 2], when=("method", "iterative")),
        Param("samples", "int", [1, 1000], log=True, when=("method", "sampling")),
    ], 2, (6, 12), solver),
}
