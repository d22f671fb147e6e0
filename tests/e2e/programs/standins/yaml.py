# SPDX-License-Identifier: Apache-2.0
"""A stand-in for PyYAML: nested block maps of scalars, and JSON's maps and lists."""
import json
import re


def scalar(text):
    """As in YAML 1.1, a float needs a decimal point: 1e-05 is a string."""
    if re.fullmatch(r"-?\d+(\.\d*(e[-+]\d+)?)?", text):
        return float(text) if "." in text else int(text)
    if text[0] in '"[{':
        return json.loads(text, parse_float=scalar)
    return {"true": True, "false": False, "null": None}.get(text.lower(), text.strip("'"))


def safe_load(file):
    text = file.read()
    if text.startswith("{"):
        return scalar(text)
    maps = [(-1, {})]
    for indent, key, value in re.findall(r'^( *)"?([\w.]+)"?:(.*?)(?: #.*)?$', text, re.M):
        while maps[-1][0] >= len(indent):
            maps.pop()
        maps[-1][1][key] = scalar(value.strip()) if value.strip() else {}
        maps.append((len(indent), maps[-1][1][key]))
    return maps[0][1]


def flatten(tree, prefix=""):
    """Not in PyYAML: the values by their dotted names."""
    flat = {}
    for key, value in tree.items():
        flat.update(flatten(value, f"{prefix}{key}.") if isinstance(value, dict)
                    else {prefix + key: value})
    return flat


def dump_flat(flat):
    """Not in PyYAML: the text of values with at most one dot in their names."""
    text, section = "", ""
    for name, value in flat.items():
        parent, _, key = name.rpartition(".")
        text += f"{parent}:\n" if parent and parent != section else ""
        text += f"{'  ' if parent else ''}{key}: {'null' if value is None else value}\n"
        section = parent
    return text
