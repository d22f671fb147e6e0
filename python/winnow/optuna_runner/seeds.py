# SPDX-License-Identifier: Apache-2.0
"""Gives the driver and its trials the same random numbers until the objective is called."""
from __future__ import annotations

import contextlib
import functools
import importlib
import os
import random
import sys
from collections.abc import Callable, Iterator
from typing import Any

from winnow._changes.inspection import is_installed
from winnow._preload.generators import GLOBAL_GENERATORS, NUMPY, TORCH, GlobalGenerator
from winnow.optuna_runner.script import after_import, cancel_after_import, is_user_file

# Replaces the system's entropy for NumPy generators that are created without a seed.
_entropy = random.Random()
_seed = 0  # For the libraries that are not imported yet.
_pending: list[Callable[[Any], None]] = []  # of a worker's previous trial


def _draw_entropy(bits: int) -> int:
    """SciPy draws while it is imported, which a preloaded trial does not repeat."""
    frame = sys._getframe()
    while frame.f_back and frame.f_code.co_name != "<module>":
        frame = frame.f_back
    path = frame.f_code.co_filename
    is_import = is_installed(path) and not is_user_file(path)
    return (random.SystemRandom() if is_import else _entropy).getrandbits(bits)


def _seed_numpy(module: Any) -> None:
    NUMPY.seed(module, _seed)
    if hasattr(module, "bit_generator"):
        module.bit_generator.randbits = _draw_entropy


def _seed_torch(module: Any) -> None:
    TORCH.seed(module, _seed)


def _reseed_child() -> None:
    """Under plain Python, each forked process gets its own entropy from the system."""
    global _seed
    _entropy.seed()
    _seed = _entropy.getrandbits(32)


def seed_libraries(seed: int) -> None:
    """Seeds that the script sets come later, and take precedence."""
    global _seed
    _seed = seed
    # Its import draws a number. After the seed, no library that uses it could be preloaded.
    with contextlib.suppress(ImportError):
        __import__("rich.style")
    random.seed(seed)
    _entropy.seed(f"entropy {seed}")
    after_import(NUMPY.module, _seed_numpy)
    after_import(TORCH.module, _seed_torch)
    os.register_at_fork(after_in_child=_reseed_child)


def get_state() -> tuple[Any, ...]:
    """Snapshots store it in this order."""
    importlib.import_module(NUMPY.module)
    python, *others = (one.get_state(module) if (module := sys.modules.get(one.module)) else None
                       for one in GLOBAL_GENERATORS)
    return python, _entropy.getstate(), *others


def set_state(state: tuple[Any, ...]) -> None:
    _entropy.setstate(state[1])
    for generator, own in zip(GLOBAL_GENERATORS, (state[0], *state[2:])):
        if own is not None:
            generator.set_state(importlib.import_module(generator.module), own)


def save_state() -> Callable[[], None]:
    """Returns the function that restores it, also in a forked process."""
    seed, state = _seed, get_state()

    def restore() -> None:
        global _seed
        _seed = seed
        set_state(state)

    return restore


@contextlib.contextmanager
def across_fork() -> Iterator[None]:
    """If only the objective imports PyTorch, seeding it would keep it from being preloaded."""
    is_seeded = TORCH.module in sys.modules
    cancel_after_import(_seed_torch)
    restore = save_state()
    yield
    restore()
    if not is_seeded:
        after_import(TORCH.module, _seed_torch)


def diverge(number: int, repeat: int) -> None:
    """Gives a run its own random numbers, as it would have in a single process. They derive
    from the current state, so a script that sets its seeds stays reproducible."""
    run = f"{number}" if repeat == 1 else f"{number} {repeat}"

    def derived(drawn: object) -> int:
        return random.Random(f"{drawn} {run}").getrandbits(32)

    def reseed(generator: GlobalGenerator, module: Any) -> None:
        generator.seed(module, derived(generator.draw(module)))

    _entropy.seed(derived(_entropy.random()))
    while _pending:
        cancel_after_import(_pending.pop())
    for generator in GLOBAL_GENERATORS:
        _pending.append(functools.partial(reseed, generator))
        after_import(generator.module, _pending[-1])
