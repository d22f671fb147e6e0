# SPDX-License-Identifier: Apache-2.0
"""Finds the random generators that imports leave unseeded, so that each trial can reseed them."""
from __future__ import annotations

import contextlib
import gc
import os
import random
import sys
from collections.abc import Iterator
from typing import Any

from . import state

TYPED_SEED_MAX = 2 ** 32  # PyTorch draws 64 bits by itself


def is_seeded(kind: state.Kind) -> bool:
    """For the global generator of NumPy or PyTorch."""
    with contextlib.suppress(AttributeError):
        if kind is state.NUMPY_RANDOM:
            return sys.modules["numpy.random"].mtrand._rand._bit_generator._seed_seq is None
        if kind is state.TORCH_RANDOM:
            return bool(sys.modules["torch"].default_generator.initial_seed() < TYPED_SEED_MAX)
    return False


class Generators:
    def __init__(self) -> None:
        self.of_python: dict[int, random.Random] = {}
        self.of_numpy: list[Any] = []
        self.is_global_seeded = False

    @contextlib.contextmanager
    def observing(self) -> Iterator[None]:
        method, function, restore = random.Random.seed, random.seed, random.Random.setstate
        entropy = set()

        def seed(generator: random.Random, a: Any = None, version: int = 2) -> None:
            method(generator, a, version)
            self.of_python[id(generator)] = generator
            if a is not None:
                del self.of_python[id(generator)]

        def setstate(generator: random.Random, state: Any) -> None:  # as for a copy
            restore(generator, state)
            self.of_python.pop(id(generator), None)

        def seed_global(a: Any = None, version: int = 2) -> None:
            function(a, version)
            self.is_global_seeded |= a is not None

        def draw(size: int) -> bytes:  # NumPy seeds through the module `secrets`
            entropy.add(int.from_bytes(data := os.urandom(size), "big"))
            return data

        setattr(random.Random, "seed", seed)
        setattr(random.Random, "setstate", setstate)
        vars(random).update(seed=seed_global, _urandom=draw)
        yield
        setattr(random.Random, "seed", method)
        setattr(random.Random, "setstate", restore)
        vars(random).update(seed=function, _urandom=os.urandom)
        base = getattr(sys.modules.get("numpy.random"), "BitGenerator", ())
        for item in gc.get_objects():
            if issubclass(type(item), base):
                source = getattr(item._seed_seq, "entropy", None)
                if isinstance(source, int) and source in entropy:
                    self.of_numpy.append(item)

    def reseed(self) -> None:
        """Python reseeds the global one of `random` itself after a fork."""
        for generator in self.of_python.values():
            generator.seed()
        for bits in self.of_numpy:
            bits.__init__()
        if "torch" in sys.modules and not is_seeded(state.TORCH_RANDOM):
            sys.modules["torch"].default_generator.seed()
