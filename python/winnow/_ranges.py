# SPDX-License-Identifier: Apache-2.0
"""Converts the arguments of Optuna's suggest methods to parameters, and compares parameters."""
from __future__ import annotations

import math
from decimal import Decimal
from typing import Any

from winnow._names import choice_key
from winnow._space import Param, integer_bounds


def _range(name: str, kind: str, bounds: tuple[float, float], step: float | None,
           log: bool) -> Param:
    low, high = bounds
    if not (math.isfinite(low) and math.isfinite(high) and low <= high):
        raise ValueError(f"'{name}' needs finite bounds with low <= high, not {low} and {high}")
    if log and step is not None:
        raise ValueError(f"'{name}' cannot have both a step and log=True")
    if log and low <= 0:
        raise ValueError(f"'{name}' has log=True, so low must be above 0, not {low}")
    if step is not None and not step > 0:
        raise ValueError(f"the step of '{name}' must be above 0, not {step}")
    param: Param = {kind: [low, high]}
    if log:
        param["scale"] = "log"
    if step is not None:
        param["step"] = step
    return param


def _decimal(number: float) -> float:
    return float(f"{float(number):.15g}")


def float_range(name: str, low: float, high: float, step: float | None, log: bool) -> Param:
    bounds = float(low), float(high)
    if step is not None:  # values on steps are decimal, so 0.1 * 3 must be 0.3
        bounds, step = (_decimal(low), _decimal(high)), _decimal(step)
        if step != float(f"{step:.14g}"):
            raise ValueError(f"the step of '{name}' is {step}, which is no short decimal number: "
                             "suggest an integer, and multiply it by the step")
    return _range(name, "float", bounds, step, log)


def int_range(name: str, low: int, high: int, step: int, log: bool) -> Param:
    if step != int(step):
        raise ValueError(f"the step of '{name}' must be an integer, not {step}")
    return _range(name, "int", integer_bounds(low, high), None if step == 1 else int(step), log)


def _values(param: Param) -> Any:
    """Equal for parameters that allow the same values on the same scale."""
    if "choice" in param:
        return frozenset(map(choice_key, param["choice"]))
    low, high = param.get("float") or param["int"]
    step = param.get("step") or (1 if "int" in param else None)
    if step is not None and not isinstance(low, str) and not isinstance(high, str):
        start, width = Decimal(str(low)), Decimal(str(step))
        high = float(start + (Decimal(str(high)) - start) // width * width)
    return low, high, step, param.get("scale") == "log"


def same_values(declared: Param, asked: Param) -> bool:
    """Returns whether a call of a suggest method asks for what the space declares."""
    if "choice" in declared and "int" in asked:
        low, high = asked["int"]
        values = range(low, high + 1, asked.get("step", 1))
        if len(values) == len(declared["choice"]):
            asked = {"choice": values}
    return bool(_values(declared) == _values(asked))


def allows(param: Param, value: Any) -> bool:
    """Returns whether a stored value is among the choices or within the bounds."""
    if "choice" in param:
        return choice_key(value) in _values(param)
    low, high = param.get("float") or param["int"]
    return isinstance(value, (int, float)) and (isinstance(low, str) or low <= value) and (
        isinstance(high, str) or value <= high)


def describe(param: Param) -> str:
    if "choice" in param:
        return f"the choices {param['choice']}"
    low, high = param.get("float") or param["int"]
    return (f"{'floats' if 'float' in param else 'integers'} from {low} to {high}"
            + (f" in steps of {param['step']}" if param.get("step") else "")
            + (" on a log scale" if param.get("scale") == "log" else ""))
