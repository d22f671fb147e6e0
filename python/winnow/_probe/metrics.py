# SPDX-License-Identifier: Apache-2.0
"""Finds held-out metrics whose names no logging call spells out.

Each has a `name`, the word that gives its `meaning`, and the `line` that reports it.
"""

from __future__ import annotations

import ast
import re
from typing import Any, Iterator

from .source import Source, argument, dotted, entries, string

# With NaN, so that a diverged trial does not keep its last finite value.
NUMBER = r"[-+]?(?:\d*\.?\d+(?:[eE][-+]?\d+)?|(?i:nan|inf))"


def template(node: Any) -> str:
    """`val_{key}` for f"val_{key}" and for "val_" + key."""
    if isinstance(node, ast.JoinedStr):
        return "".join(map(template, node.values))
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
        return template(node.left) + template(node.right)
    if isinstance(node, ast.FormattedValue):
        node = node.value
    return string(node) or f"{{{dotted(node)}}}"


def xgboost_metric(source: Source) -> Iterator[dict[str, Any]]:
    """It prints "train-auc:0.9 eval-auc:0.8", and stops early by the last of these."""
    def last(node: Any) -> str:
        node = source.resolve(node)
        while getattr(node, "elts", None):
            node = node.elts[-1]
        return string(node)

    given = {**source.assigned, **{k.arg: k.value for k in source.nodes(ast.keyword)}}
    for node in source.nodes(ast.Dict):
        given.update(entries(node))
    data = last(given.get("evals")) or ("eval_set" in given and "validation_0")
    if "xgboost" in source.text and data and (name := last(given.get("eval_metric"))):
        yield {"name": f"{data}-{name}", "meaning": name, "sure": data != "train"}


def worded_metrics(source: Source) -> Iterator[dict[str, Any]]:
    """For "Validation loss decreased ({} --> {})" and "Test Accuracy (Overall): {}". One pattern
    reads them all, so that each can be chosen."""
    label = r"(?i)[\"'](?:\\n)?((?:val|test)[a-z]{0,7}[ _][a-z]\w{1,15})"
    forms = ((r"( (?:decreased|increased|improved) \()[{%]\S* (-+>) ", r"{}\S+ {} "),
             (r"( \(\w+\))(:) *[{%]", "{}{} *"))
    patterns = {match[1].replace(" ", "_"): match[1] + before.format(re.escape(match[2]), match[3])
                for form, before in forms for match in re.finditer(label + form, source.text)}
    pattern = "|".join(rf"{before}(?<{name}>[^\s%),]+)" for name, before in [*patterns.items()][:3])
    for name in [*patterns][:3]:  # more might not fit init's limit for a pattern
        yield {"name": name, "meaning": name, "pattern": pattern.replace("\\ ", " ")}


def describe_metrics(source: Source) -> dict[str, Any]:
    strings = set(map(string, source.nodes(ast.Constant)))
    keys = [key for key in ("loss", "accuracy", "acc", "return", "reward") if key in strings]
    staged, implied = [], list(worded_metrics(source))
    for call in source.calls(r"self\.log"):  # in a step that all of Lightning's stages share
        if match := re.fullmatch(r"{\w+}([/_]\w+)", template(argument(call, "name", 0))):
            staged.append({"name": ("valid" if "valid" in strings else "val") + match[1],
                           "meaning": match[1], "line": source.line[call]})
    for node in source.nodes(ast.JoinedStr, ast.BinOp):  # named in a loop
        if match := re.fullmatch(r"(e?val[\w/]*[/_]){(?:k|key|name|metric)}(\w*)", template(node)):
            implied += [{"name": match[1] + key + match[2], "meaning": key,
                         "line": source.line[node]} for key in keys]
    for call in source.calls("print|info"):  # f"Evaluation over {n} episodes: {reward}"
        if match := re.fullmatch(r"(?i)((?:eval|valid|test)[\w :=,{}.]{0,80}[:=] *){(\w{1,30})}",
                                 template(argument(call, "", 0))):
            pattern = re.sub("{.*?}", r"\\S+", match[1]) + f"(?<{match[2]}>{NUMBER})"
            implied.append({"name": match[2], "meaning": match[2], "pattern": pattern})
    prints_accuracy = re.search(r"""(?i)(print|info)\(f?["'][^"'\n]*acc|output_dict""", source.text)
    if source.calls("classification_report") and not prints_accuracy:  # it has two digits
        implied.append({"name": "accuracy", "meaning": "accuracy",
                        "pattern": f"^ +accuracy +(?<accuracy>{NUMBER})"})
    return {"library_metrics": list(xgboost_metric(source)), "staged_metrics": staged,
            "implied_metrics": implied}
