# SPDX-License-Identifier: Apache-2.0
"""Lets an agent's trials share what JAX compiles. The agent removes it when it stops or starts."""
import os
import sys

NAME = "jax-cache"  # beside WINNOW_TMP; agent/process/scratch.c
FILES_MAX = 4000
BYTES_MAX = 2 ** 30


def empty_if_full(directory: str) -> None:
    """JAX's own limit needs a package that it does not depend on."""
    files = [entry for entry in os.scandir(directory) if entry.is_file()]
    if len(files) > FILES_MAX or sum(file.stat().st_size for file in files) > BYTES_MAX:
        for file in files:
            os.unlink(file)


def configure() -> None:
    is_installed = any(os.path.isdir(f"{path}/jax") for path in sys.path)
    if not is_installed or "JAX_COMPILATION_CACHE_DIR" in os.environ:
        return
    directory = os.path.join(os.path.dirname(os.environ["WINNOW_TMP"]), NAME)
    os.environ["JAX_COMPILATION_CACHE_DIR"] = directory
    os.environ.setdefault("JAX_PERSISTENT_CACHE_MIN_COMPILE_TIME_SECS", "0")
    try:
        os.makedirs(directory, 0o700, exist_ok=True)
        empty_if_full(directory)
    except OSError:
        pass  # another trial is emptying it
