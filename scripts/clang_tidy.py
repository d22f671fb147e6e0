#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy on the given files, except those that passed before with the same inputs.

The inputs are the version and configuration of clang-tidy, the compile command, the file and
every header that it included. Results are cached outside the checkout, so fresh clones share
them. Only files without findings are cached."""
import argparse
import functools
import hashlib
import json
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Dict, List, Optional

CLANG_TIDY = "clang-tidy-22"  # its analyzer takes half the time of Debian's default, 14
# The analyzer's budget for one function. This takes a fifth of the time of its default, 225000,
# and finds nearly as much.
MAX_NODES = os.environ.get("WINNOW_LINT_MAX_NODES", "15000")
# -H lists the included headers on stderr, each behind dots for its depth.
COMPILER_ARGS = ["-H", "-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={MAX_NODES}"]
# The analyzer does not know C23's va_start, and would call every va_list uninitialized.
COMPILER_ARGS.append("-D__builtin_c23_va_start(list,...)=__builtin_va_start(list,0)")
ROOT = str(Path(__file__).resolve().parent.parent)
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "winnow-lint"


@functools.lru_cache(maxsize=None)
def file_hash(path: str) -> Optional[str]:
    try:
        return hashlib.sha256(Path(ROOT, path).read_bytes()).hexdigest()
    except OSError:
        return None


class Linter:
    def __init__(self, build: str) -> None:
        self.build = os.path.abspath(build)
        self.version = subprocess.check_output([CLANG_TIDY, "--version"], text=True)
        self.commands: Dict[str, List[str]] = {}
        for entry in json.loads(Path(build, "compile_commands.json").read_text()):
            self.commands.setdefault(entry["file"], []).append(entry["command"].replace(ROOT, ""))

    def cache_entry(self, path: str) -> Path:
        configs = [file_hash(str(parent / ".clang-tidy")) for parent in Path(path).parents]
        commands = self.commands.get(f"{ROOT}/{path}")
        key = [self.version, COMPILER_ARGS, configs, commands, path, file_hash(path)]
        return CACHE / hashlib.sha256(json.dumps(key).encode()).hexdigest()

    def passed_before(self, path: str) -> bool:
        try:
            headers = json.loads(self.cache_entry(path).read_text())
        except (OSError, ValueError):
            return False
        return all(file_hash(header) == digest for header, digest in headers.items())

    def passes(self, path: str) -> bool:
        extra = [f"--extra-arg={arg}" for arg in COMPILER_ARGS]
        done = subprocess.run([CLANG_TIDY, "-p", self.build, "--quiet", *extra, path],
                              capture_output=True, text=True, cwd=ROOT)
        if done.returncode != 0:
            print(done.stdout or f"{path}: {done.stderr[-2000:]}", flush=True)
            return False
        headers = [os.path.join(self.build, header).replace(ROOT + "/", "")
                   for header in re.findall(r"^\.+ (.+)$", done.stderr, re.M)]
        self.cache_entry(path).write_text(json.dumps({h: file_hash(h) for h in headers}))
        return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="a directory with compile_commands.json")
    parser.add_argument("files", nargs="+", help="relative to the root of the checkout")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    args = parser.parse_args()
    # Huge pages make the analyzer about a fifth faster.
    os.environ.setdefault("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1")
    linter = Linter(args.build)
    CACHE.mkdir(parents=True, exist_ok=True)
    changed = [path for path in args.files if not linter.passed_before(path)]
    print(f"clang-tidy: {len(args.files)} files, {len(args.files) - len(changed)} of them cached",
          flush=True)
    with ThreadPoolExecutor(args.jobs) as pool:
        return 0 if all(list(pool.map(linter.passes, changed))) else 1


if __name__ == "__main__":
    sys.exit(main())
