# SPDX-License-Identifier: Apache-2.0
"""The Python package's modules use its sub-packages only through their stated interfaces."""
import ast
import pathlib
import runpy
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3] / "python"


def dotted(path):
    return ".".join(path.relative_to(ROOT).with_suffix("").parts)


def imports():
    """Yields each module with the full name of everything that it imports."""
    for path in ROOT.rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_bytes())):
            if isinstance(node, (ast.Import, ast.ImportFrom)):
                prefix = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
                yield from ((dotted(path), prefix + one.name) for one in node.names)


class Layout(unittest.TestCase):
    def test_interfaces_are_what_others_import(self):
        every = list(imports())
        for package in ("_changes", "_resuming", "_running", "optuna_runner/resuming",
                        "optuna_runner/trials"):
            directory = ROOT / "winnow" / package
            prefix = dotted(directory) + "."
            used = {name[len(prefix):].split(".")[0] for module, name in every
                    if name.startswith(prefix) and not module.startswith(prefix)}
            stated = runpy.run_path(str(directory / "__init__.py"))["__all__"]
            self.assertEqual(used, set(stated), package)

    def test_one_package_reads_bytecode(self):
        readers = {module.rpartition(".")[0] for module, name in imports()
                   if name.split(".")[0] in ("dis", "opcode")}
        self.assertEqual(readers, {"winnow._changes"})


if __name__ == "__main__":
    unittest.main()
