# SPDX-License-Identifier: Apache-2.0
"""The global random generators, and those that imports leave unseeded, which each trial reseeds.

The rest of the package uses them too. They are here because the launcher can import nothing else.
"""
from __future__ import annotations

import contextlib
import gc
import os
import random
import sys
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

TYPED_SEED_MAX = 2 ** 32  # PyTorch draws 64 bits by itself


class GlobalGenerator(NamedTuple):
    """The functions get the imported module. A state can be compared and pickled."""
    module: str
    get_state: Callable[[Any], Any]
    set_state: Callable[[Any, Any], object]
    seed: Callable[[Any, int], object] = lambda module, seed: module.seed(seed)
    draw: Callable[[Any], object] = lambda module: module.random()


def _numpy_state(numpy: Any) -> Any:
    state = numpy.get_state()  # It is a dict if the script has replaced the bit generator.
    return (state[0], state[1].tolist(), *state[2:]) if isinstance(state, tuple) else state


PYTHON = GlobalGenerator("random", lambda module: module.getstate(),
                         lambda module, state: module.setstate(state))
NUMPY = GlobalGenerator("numpy.random", _numpy_state, lambda numpy, state: numpy.set_state(state))
TORCH = GlobalGenerator(
    "torch", lambda torch: bytes(torch.default_generator.get_state().tolist()),
    lambda torch, state: torch.set_rng_state(torch.ByteTensor(list(bytes(state)))),
    lambda torch, seed: torch.manual_seed(seed), lambda torch: torch.rand(1, device="cpu").item())
GLOBAL_GENERATORS = PYTHON, NUMPY, TORCH


def is_seeded(generator: GlobalGenerator | None) -> bool:
    """For NumPy and PyTorch."""
    with contextlib.suppress(AttributeError):
        if generator is NUMPY:
            return sys.modules[NUMPY.module].mtrand._rand._bit_generator._seed_seq is None
        if generator is TORCH:
            return bool(sys.modules[TORCH.module].default_generator.initial_seed() < TYPED_SEED_MAX)
    return False


def reseed_worker(number: int) -> None:
    """Derives the global generators from the inherited ones and a trial's number, so that a seed
    in the parent still has an effect. Python reseeds `random` itself."""
    if (numpy := sys.modules.get(NUMPY.module)) is not None:
        numpy.seed([numpy.randint(2 ** 31), number])
    if (torch := sys.modules.get(TORCH.module)) is not None:
        torch.default_generator.manual_seed(hash((torch.initial_seed(), number)) % 2 ** 63)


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
        if TORCH.module in sys.modules and not is_seeded(TORCH):
            sys.modules[TORCH.module].default_generator.seed()
