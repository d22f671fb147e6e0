# SPDX-License-Identifier: Apache-2.0
"""Hashes any Python value at a bounded cost, with the same result in every process."""
from __future__ import annotations

import builtins
import contextlib
import copyreg
import datetime
import enum
import functools
import hashlib
import itertools
import marshal
import math
import os
import sys
import time
import types
import zlib
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

from winnow._changes.inspection import guarded, instance_dict
from winnow._changes.run_times import (GAP, LAUNCH_S, STARTED, TEXT_MAX, is_clock_reading,
                                       split_times)
from winnow._changes.wrapping import Wrapper

_T = TypeVar("_T")

# Larger values are sampled evenly.
ARRAY_BYTES_MAX = 32 << 20
SCALARS_MAX = 100_000
ITEMS_MAX = 2000
# The rest of a value is left out.
NODES_MAX = 20_000
DEPTH_MAX = 100
# Longer lists are data, in which times count.
SETTINGS_MAX = 200

_SCALARS = frozenset({type(None), bool, int, float, complex, str, bytes})
# The objects of these packages provide a service. Their state says nothing about results.
_SERVICES = frozenset("""
    _io _thread asyncio concurrent ctypes joblib logging loguru matplotlib mlflow multiprocessing
    optuna os queue rich socket subprocess tempfile threading tqdm typing wandb weakref winnow
    """.split())
# Library objects refer to these, and any code draws from them.
_GLOBAL_GENERATORS = (("random", "_inst"), ("numpy.random.mtrand", "_rand"),
                      ("torch", "default_generator"))
_DATASETS = {"lightgbm.basic": ("Dataset",), "xgboost.core": ("DMatrix", "QuantileDMatrix"),
             "catboost.core": ("Pool",)}
_WRAPPERS: dict[type, tuple[str, ...]] = {
    types.MethodType: ("__func__", "__self__"),
    functools.partial: ("func", "args", "keywords"),
    functools.partialmethod: ("func", "args", "keywords"),
    functools.cached_property: ("func",),
    property: ("fget", "fset"),
    staticmethod: ("__func__",),
    classmethod: ("__func__",),
}


def text_hash(text: str) -> str:
    return hashlib.sha256(text.encode("utf-8", "surrogatepass")).hexdigest()[:16]


def _cached(function: Callable[[type], _T]) -> Callable[[type], _T]:
    """Keeps the signature, since mypy does not know that classes are hashable."""
    return functools.lru_cache(maxsize=1000)(function)


@_cached
def _descriptors(kind: type) -> list[tuple[str, Any]]:
    return [(name, member) for base in kind.__mro__ for name, member in vars(base).items()
            if type(member) is functools.cached_property
            or (type(member) is types.MemberDescriptorType  # noqa: E721
                and "__slots__" in vars(base))]


def attributes(value: Any) -> dict[str, Any]:
    """Includes slots, and omits the results of cached properties."""
    found = instance_dict(value)
    for name, member in _descriptors(type(value)):
        if type(member) is functools.cached_property:
            found.pop(name, None)
        else:
            with contextlib.suppress(AttributeError):  # not assigned yet
                found[name] = member.__get__(value)
    return {name: one for name, one in found.items() if not str(name).startswith("__")}


@_cached
def _packages(kind: type) -> frozenset[str]:
    """Those of a class and its bases."""
    return frozenset(str(base.__module__).partition(".")[0] for base in kind.__mro__)


def _thinned(array: Any, item_size: int) -> Any:
    """A view of an array or a tensor that is within the size limit."""
    while math.prod(array.shape) * item_size > ARRAY_BYTES_MAX and max(array.shape, default=0) > 1:
        axis = list(array.shape).index(max(array.shape))
        array = array[(slice(None),) * axis + (slice(None, None, 2),)]
    return array


def _table_content(table: Any) -> list[Any]:
    """Does not depend on how pandas has grouped the columns in memory."""
    rows = table.iloc[::table.size * 8 // ARRAY_BYTES_MAX + 1]
    if table.ndim == 1:
        return [table.shape, table.name, rows.index, rows.to_numpy()]
    kinds = [str(kind) for kind in table.dtypes]
    return [table.shape, table.columns, rows.index, kinds,
            [rows.iloc[:, [kind == one for one in kinds]].to_numpy()
             for kind in sorted(set(kinds))]]


def dataset_library(value: Any) -> str:
    """Empty unless it is a dataset in native memory."""
    module = str(type(value).__module__)
    return module.partition(".")[0] if type(value).__name__ in _DATASETS.get(module, ()) else ""


def is_built_lazily(value: Any) -> bool:
    """It is built, and frees its data, when it is first used."""
    return dataset_library(value) == "lightgbm"


def is_service(value: Any) -> bool:
    return (str(type(value).__module__).partition(".")[0] in _SERVICES or is_built_lazily(value)
            or any(getattr(sys.modules.get(module), name, None) is value
                   for module, name in _GLOBAL_GENERATORS))


def _pickled_content(value: Any) -> Any:
    """What pickle would store, without caches."""
    reducer = copyreg.dispatch_table.get(type(value))
    reduced = reducer(value) if reducer else value.__reduce_ex__(4)
    if isinstance(reduced, str):
        return reduced
    arguments, state, items, pairs = (*reduced[1:], None, None, None)[:4]
    if type(state) is dict:
        kept = attributes(value).keys() | (state.keys() - instance_dict(value).keys())
        # A DataLoader keeps its persistent workers in `_iterator`.
        state = {name: None if name == "_iterator" else one for name, one in state.items()
                 if name in kept and "cache" not in str(name)}
    return [arguments, state, *(list(itertools.islice(one or (), SCALARS_MAX))
                                for one in (items, pairs))]


class Digester:
    """The user's functions, classes and modules count by name, and are appended to `found`.
    Without `read_data`, it only looks for these, and for native `datasets`."""

    def __init__(self, is_user_file: Callable[[Any], bool], read_data: bool = True) -> None:
        self.is_user_file = functools.lru_cache(maxsize=None)(is_user_file)
        self.found: list[Any] = []
        self.datasets: list[Any] = []
        self._read_data = read_data
        self._nodes = 0
        self._path: set[int] = set()
        self._in_library = False

    def is_user_module(self, value: Any) -> bool:
        if not issubclass(type(value), types.ModuleType):
            return False
        names = instance_dict(value)
        path = names.get("__file__")
        if path is None and "__path__" in names:  # a package without __init__.py
            path = next((os.path.join(one, "__init__.py") for one in names["__path__"]), None)
        return names.get("__name__") == "__main__" or self.is_user_file(path)

    def is_user_class(self, kind: type) -> bool:
        name = vars(kind).get("__module__")
        if type(name) is not str:  # It is written in C.
            return False
        if name == "builtins":  # as for classes that exec() defines
            return kind.__dictoffset__ != 0 and kind.__name__ not in vars(builtins)
        return name not in sys.modules or self.is_user_module(sys.modules[name])

    def is_plain_class(self, kind: type) -> bool:
        """Whether its instances consist of nothing but their attributes."""
        return kind.__name__.endswith("Namespace") or (self.is_user_class(kind) and all(
            self.is_user_class(base) or base.__module__ in ("abc", "typing")
            for base in kind.__mro__[:-1]))

    def digest(self, value: Any) -> str:
        self._nodes = 0
        return text_hash(guarded(self._describe, value, default=""))

    def is_opaque(self, value: Any) -> bool:
        """Whether only its type counts."""
        self._nodes = 0
        content: str = guarded(self._content, value, default="")
        self._in_library = False
        return not content

    def _describe(self, value: Any) -> str:
        kind = type(value)
        if kind in _SCALARS:
            return hex(value) if kind is int else repr(value)
        if kind is Wrapper:  # Each kind of process wraps other functions.
            return self._describe(value.__wrapped__)
        self._nodes += 1
        if id(value) in self._path or len(self._path) > DEPTH_MAX or self._nodes > NODES_MAX:
            return kind.__name__
        in_library = self._in_library
        self._path.add(id(value))
        try:
            return f"{kind.__name__} {text_hash(self._content(value))}"
        except Exception:
            # An object that holds a lock, a file or a pointer has times and ids as well, so the
            # whole library object around it counts only by its type.
            if in_library:
                raise
            return kind.__name__
        finally:
            self._path.discard(id(value))
            self._in_library = in_library

    def _items(self, items: Any) -> str:
        sample = items[::len(items) // SCALARS_MAX + 1]
        if _SCALARS.issuperset(map(type, sample)):
            self._nodes += len(sample) // 32
            # Later versions of the format depend on reference counts.
            return f"{len(items)} {self._read_data and zlib.crc32(marshal.dumps(sample, 2))}"
        self._nodes += min(len(items), ITEMS_MAX) // 4
        return f"{len(items)} {list(map(self._describe, items[::len(items) // ITEMS_MAX + 1]))}"

    def _ordered(self, keys: Iterable[Any]) -> list[Any]:
        """The order of a set, and of a dict made from one, differs between processes."""
        keys = list(keys)
        if set(map(type, keys)) in ({str}, {int}, {bytes}):
            return sorted(keys)
        if len(keys) > ITEMS_MAX:
            return []
        found = len(self.found)
        keys.sort(key=self._describe)
        del self.found[found:]
        return keys

    def _content(self, value: Any) -> str:
        kind = type(value)
        if kind in (list, tuple):
            return self._items(value)
        if kind in (set, frozenset, dict):
            keys = self._ordered(value) if len(value) <= SCALARS_MAX else []
            values = [value[key] for key in keys] if kind is dict else []
            return f"{len(value)} {self._items(keys)} {self._items(values)}"
        code = self._code(value)
        if code is not None:
            return code
        is_users = self.is_user_class(kind)
        if is_users:
            self.found.append(kind)
        if issubclass(kind, enum.Enum):
            return self._items([value.name, value.value])
        if kind.__module__ == "itertools":  # pickling these is deprecated
            return repr(value) if kind is itertools.count else ""
        if dataset_library(value) and not self._read_data:
            self.datasets.append(value)
        if is_service(value) or (is_users and "logging" in _packages(kind)):
            return ""
        if issubclass(kind, os.PathLike):
            return self._describe(os.fspath(value))
        data = self._data(value)
        if data is not None:
            return data
        for base in (dict, list, tuple, set, frozenset):
            if issubclass(kind, base):
                return self._items([base(value), attributes(value) if is_users else None])
        if kind.__name__.endswith("Namespace") or (is_users and not issubclass(
                kind, tuple(_SCALARS)) and "collections" not in _packages(kind)):
            return self._describe(attributes(value))
        self._in_library = True
        return self._describe(_pickled_content(value))

    def _code(self, value: Any) -> str | None:
        """Describes functions, classes, modules, and what wraps a function."""
        kind = type(value)
        if kind is types.FunctionType:  # noqa: E721
            if self.is_user_file(value.__code__.co_filename):
                self.found.append(value)
            else:  # It may be a library's decorator.
                for cell in value.__closure__ or ():
                    with contextlib.suppress(ValueError):  # not assigned yet
                        if type(cell.cell_contents) is types.FunctionType:  # noqa: E721
                            self._describe(cell.cell_contents)
                self._describe(vars(value).get("__wrapped__"))
            return str(value.__qualname__)
        if issubclass(kind, type):
            if self.is_user_class(value):
                self.found.append(value)
            return str(value.__qualname__)
        if issubclass(kind, types.ModuleType):
            if self.is_user_module(value):
                self.found.append(value)
            return str(instance_dict(value).get("__name__"))
        if kind is types.BuiltinFunctionType:  # noqa: E721
            owner = value.__self__  # as in `record = results.append`
            return self._items([value.__name__, owner if type(owner) in (list, dict) else None])
        for base, names in _WRAPPERS.items():
            if issubclass(kind, base):
                return self._items([getattr(value, name) for name in names])
        wrapped = instance_dict(value).get("__wrapped__") if callable(value) else None
        return None if wrapped is None else self._describe(wrapped)

    def _data(self, value: Any) -> str | None:
        """Describes arrays, tables and estimators, whose pickles are large or hold caches."""
        kind = type(value)
        numpy = sys.modules.get("numpy")
        if numpy and issubclass(kind, (numpy.ndarray, numpy.generic)):
            mask = instance_dict(value).get("_mask")
            return self._array(numpy.asarray(value)) + self._describe(mask)
        if hasattr(kind, "get_params") and not self.is_user_class(kind):
            # Of the results of fit(), only arrays count. The others include times.
            fitted = {name: one if hasattr(type(one), "dtype") else None
                      for name, one in instance_dict(value).items() if name.endswith("_")}
            return self._items([value.get_params(deep=False), fitted])
        if "pandas" in _packages(kind) and hasattr(kind, "to_numpy"):
            if not self._read_data:
                return ""
            return self._items(_table_content(value) if hasattr(kind, "iloc") else
                               [value.to_numpy()])
        if "scipy" in _packages(kind) and hasattr(kind, "tocsr"):
            if not self._read_data:
                return ""
            rows = value.tocsr()
            rows = rows if rows.has_sorted_indices else rows.sorted_indices()
            return self._items([rows.shape, rows.data, rows.indices, rows.indptr])
        if "torch" in _packages(kind) and hasattr(kind, "data_ptr"):
            return "" if not self._read_data else self._items(
                [tuple(value.shape), _thinned(value.detach(), 8).cpu().double().numpy()])
        return None

    def _array(self, array: Any) -> str:
        if array.dtype.names:  # The padding between fields is not initialized.
            return self._items([array[name] for name in array.dtype.names])
        if array.dtype.hasobject:
            return f"{array.shape} {self._items(_thinned(array, 256).ravel().tolist())}"
        if not self._read_data:
            return ""
        self._nodes += min(array.nbytes, ARRAY_BYTES_MAX) * NODES_MAX // (8 * ARRAY_BYTES_MAX)
        data = _thinned(array, array.itemsize).ravel()
        return f"{array.shape} {array.dtype.str} {zlib.crc32(data.view('u1'))}"


class TimelessDigester(Digester):
    """Leaves out the time of this run. `times` has what the last value contained, with "" for a
    reading of a clock."""

    def digest(self, value: Any) -> str:
        self.times: list[str] = []
        return super().digest(value)

    def _without_times(self, value: Any) -> Any:
        if self._nodes > SETTINGS_MAX:
            return value
        kind = type(value)
        if kind is float and is_clock_reading(STARTED, value):
            self.times.append("")
            return GAP
        if (issubclass(kind, datetime.datetime)
                or (kind is int and STARTED - LAUNCH_S <= value < 1 << 64)
                or (kind is str and len(value) <= TEXT_MAX)):
            rest, times = split_times(str(value), STARTED - LAUNCH_S, int(time.time()))
            self.times += times
            return rest if times else value
        return value

    def _describe(self, value: Any) -> str:
        return super()._describe(self._without_times(value))

    def _items(self, items: Any) -> str:
        if len(items) <= SETTINGS_MAX and self._nodes <= SETTINGS_MAX:
            items = type(items)(map(self._without_times, items))
        return super()._items(items)
