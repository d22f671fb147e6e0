# SPDX-License-Identifier: Apache-2.0
"""Puts a trial's values into a copy of its code (`winnow best --source`).

Standard input names the step. "plan" returns the `root` to copy, its new `path`, and the `files`
that must not be links. The caller copies a directory, and "write" then replaces those files.
"""

from __future__ import annotations

import ast
import functools
import importlib.util
import itertools
import json
import os
import re
import shlex
import site
import sys
import tokenize
from pathlib import Path
from typing import Any, Iterator

from . import constants, keywords, notebook
from .constants import Edit, Place, span


def plain_edits(imported: dict[str, list[str]], text: str, tree: ast.AST,
                literals: dict[Place, str]) -> Iterator[Edit]:
    """Edits as a person would. `imported` has the signatures in the program's modules."""
    imports, known = keywords.imported_names(tree), constants.callees(tree, imported)
    added: dict[ast.Call, list[str]] = {}
    for place, literal in literals.items():
        node: ast.expr | None = place.node
        if place.added and isinstance(call := place.owner, ast.Call):
            position, usual = keywords.usual(call, imports)
            names = known.get(keywords.full_name(call, imports),
                              [] if position is None else [""] * position + list(usual)[:1])
            node = dict(zip(names, call.args)).get(place.added)
            if node is None:
                added.setdefault(call, []).append(f"{place.added}={literal}")
        if node is not None:
            start, end = span(node)
            breaks = "\n" * (end[0] - start[0])
            yield start, end, f"({literal}{breaks})" if breaks else literal
    for call, words in added.items():
        yield from add_keywords(text, call, ", ".join(words))


def add_keywords(text: str, call: ast.Call, words: str) -> Iterator[Edit]:
    if spread := [word.value for word in call.keywords if word.arg is None]:
        start, end = span(spread[-1])  # it may have the keywords already
        yield from [(start, start, "dict("), (end, end, f", {words})")]
        return
    row, column = span(call)[1]
    if ends := [span(node)[1] for node in call.args + [word.value for word in call.keywords]]:
        lines = text.encode().split(b"\n")
        tail = b"\n".join([*lines[max(ends)[0]:row], lines[row][:column]])[max(ends)[1]:]
        words = (" " if b"," in re.sub(b"#.*", b"", tail) else ", ") + words
    yield (row, column - 1), (row, column - 1), words


def encode_like(original: Path, text: str) -> bytes:
    """The original file with `text` as its code, which has the same number of lines."""
    old, lines = original.read_bytes(), iter(text.split("\n"))
    if original.suffix == notebook.SUFFIX:
        document = json.loads(old)
        for cell in document["cells"]:
            if cell["cell_type"] == "code":
                code = "\n".join(next(lines) for _ in "".join(cell["source"]).split("\n"))
                cell["source"] = code.splitlines(keepends=True)
        return (json.dumps(document, indent=1, ensure_ascii=False) + "\n").encode()
    ends = [*re.findall(r"\r\n?|\n", old.decode("latin-1")), ""]
    with tokenize.open(original) as file:
        return "".join(map("".join, zip(lines, ends))).encode(file.encoding, "backslashreplace")


def modules_of(script: Path, values: dict[str, str]) -> dict[str, str]:
    tree = ast.parse(constants.read_code(str(script)))
    return constants.settable_modules(str(script), tree, list(values))


def changed_files(script: Path, values: dict[str, str]) -> dict[Path, bytes]:
    path = str(script)
    edit = functools.partial(plain_edits, {
        name: parameters for module, file in modules_of(script, values).items()
        for name, parameters
        in constants.signatures(ast.parse(constants.read_code(file)), module + ".").items()})
    text = constants.read_code(path)
    tree = ast.parse(text, path)
    if script.suffix == notebook.SUFFIX:
        text = "\n".join(notebook.read_cells(path))
    rest, texts = constants.split_values(path, tree, values, edit)
    texts[path] = constants.replace(text, tree, rest, edit)
    return {Path(file): encode_like(Path(file), new) for file, new in texts.items()}


def write_files(target: Path, files: dict[str, bytes]) -> None:
    for name, content in files.items():
        path = (target / name).resolve()
        if target not in (path, *path.parents):
            raise ValueError(f"'{name}' is a link that leaves the copy")
        path.unlink(missing_ok=True)  # it may be read-only
        path.write_bytes(content)


def import_roots(root: Path, command: str) -> list[Path]:
    """The project's directories that PYTHONPATH or an editable installation makes importable."""
    named = [word.replace("$PWD", ".").partition("/bin/")[0]
             for word in shlex.split(command) if "/bin/" in word]
    for prefix in *named, ".venv":  # environments that need no activation
        for packages in (root / prefix).glob("lib/python3*/site-packages"):
            site.addsitedir(str(packages))
    places = list(map(Path, sys.path))
    for file in [*root.glob("*/__init__.py"), *root.glob("*/*/__init__.py")]:
        if file.parent.name.isidentifier() and (spec := importlib.util.find_spec(file.parent.name)):
            places += [Path(path).parent for path in spec.submodule_search_locations or ()]
    return [place.relative_to(root) for place in dict.fromkeys(one.resolve() for one in places)
            if root in (place, *place.parents) and not re.search(r"/lib(64)?/python3", str(place))]


def python_path(directories: list[Path]) -> str:
    paths = shlex.quote(":".join(map(str, directories)))
    return f'PYTHONPATH={paths}"${{PYTHONPATH:+:$PYTHONPATH}}"'


def copy_project(command: str, target: Path, root: Path, config: str) -> dict[str, Any]:
    """Leaves `config` empty, for the caller to fill."""
    if config.startswith(("/", "../")) or not (root / config).is_file():
        raise ValueError(f"'{config}' is not a file in the project")
    if roots := import_roots(root, command):  # the original's modules would read its config
        command = f"export {python_path([target / place for place in roots])} && {command}"
    return {"path": str(target), "command": f"(cd {shlex.quote(str(target))} && {command})",
            "config": str(target / config), "root": str(root), "files": {config: b""}}


def find_script(words: list[str]) -> tuple[int, Path]:
    """The position of FILE or `-m MODULE`, and the file."""
    for i, word in enumerate(words):
        if word.endswith((".py", notebook.SUFFIX)):
            return i, Path(word).resolve()
        for end in (".py", "/__main__.py") if word == "-m" else ():
            if (path := Path(words[i + 1].replace(".", "/") + end)).is_file():
                return i, path.resolve()
    raise ValueError("the trial's script is not in the project")


def copy(command: str, target: Path, start: float) -> dict[str, Any]:
    head, *tail = re.split(r"(?<!\S)[\w./-]*winnow script ", command, maxsplit=1)
    if not tail:
        raise ValueError("this sweep sets no constants with `winnow script`; use --command")
    words = shlex.split(tail[0].replace('"$PWD"/', shlex.quote(os.getcwd()) + "/"))
    assignments = list(itertools.takewhile(lambda word: "=" in word, words))
    del words[:len(assignments)]
    at, script = find_script(words)
    values = dict(word.split("=", 1) for word in assignments)
    changed = changed_files(script, values)
    files = {path: path.read_bytes() for path in map(Path, modules_of(script, values).values())}
    files.update(changed)
    root = Path.cwd() if words[at] == "-m" else script.parent if len(changed) > 1 else script
    if root == script and target.suffix != script.suffix:
        target = target.with_name(target.name + script.suffix)
    inside = {str(path.relative_to(root)): content for path, content in files.items()
              if path in changed or root in path.parents}
    new, where = target / script.relative_to(root), Path.cwd()
    if words[at] == "-m":
        where = target
    elif script.suffix == notebook.SUFFIX:
        where = script.parent if root == script else target
        words[at:] = ["-m", "IPython", os.path.relpath(new, where)]
    else:
        words[at] = os.path.relpath(new)
    if root == script and len(files) > 1 and target.parent != script.parent:
        head += python_path([script.parent]) + " "
    words = words if at else ["python3", *words]
    if where != Path.cwd():
        program = os.path.abspath(words[0]) if "/" in words[0] else words[0]
        words[:1] = ["env", "-C", os.path.relpath(where), program]
    return {"path": str(target), "command": head + shlex.join(words),
            "root": str(root), "files": inside, "changed":
            next((os.path.relpath(path) for path in files if path.stat().st_mtime > start), None)}


def main(arguments: list[str]) -> dict[str, Any]:
    command, config, path, start_ms, directory, project, workdir = arguments
    target = Path(path).parent.resolve() / Path(path).name
    top = Path(directory, project)
    try:
        os.chdir(top if top.is_dir() else ".")  # it may be on another machine
        if config:
            plan = copy_project(command, target, Path.cwd(),
                                os.path.normpath(Path(workdir, config)))
        else:
            os.chdir(workdir)
            plan = copy(command, target, int(start_ms) / 1000)
        if sys.stdin.read() == "write":
            write_files(Path(plan["path"]), plan["files"])
        elif os.path.lexists(plan["path"]):
            return {"error": f"'{plan['path']}' already exists; choose another path"}
        else:
            target.parent.mkdir(parents=True, exist_ok=True)
        return {**plan, "files": list(plan["files"])}
    except (OSError, SyntaxError, ValueError, constants.BadName) as error:
        return {"error": f"cannot copy the source: {error}"}
