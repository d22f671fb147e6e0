# SPDX-License-Identifier: Apache-2.0
"""An escape analysis of the user's objects: which of their members can an objective reach?

Each variable has all the objects that it may hold, regardless of the order of statements. An
object escapes if it is used in any way that is not followed, such as a call of a library. All of it
then counts as read, so an unknown construct cannot hide a dependency.
"""
from __future__ import annotations

import dataclasses
import functools
import inspect
import types
from collections.abc import Callable, Hashable, Iterable
from typing import Any, NamedTuple

from winnow._dependencies import Dependencies, defaults_of, field_defaults
from winnow._digest import Digester, attributes
from winnow._inspection import instance_dict

# A value that has escaped, or that a library has made.
UNKNOWN = object()
# The variables for a function's result, and for the first of its `*args`.
RESULT = "return"
STARRED = tuple(f"*{index}" for index in range(8))

# Larger collections are data.
ITEMS_MAX = 100

_ANY_KEY = "*"
_HOOKS = "__new__", "__del__", "__getattr__", "__getattribute__"

Values = list[Any]


class Arguments(NamedTuple):
    positional: list[Values]
    keywords: dict[str, Values]
    has_others: bool = False

    def after(self, *values: Any) -> Arguments:
        return self._replace(positional=[*([one] for one in values), *self.positional])


ANY_ARGUMENTS = Arguments([], {}, has_others=True)


def _has_only_fields(kind: Any) -> bool:
    """A dataclass with a generated constructor, and without InitVar."""
    return (hasattr(kind, "__dataclass_fields__") and inspect.isfunction(kind.__init__)
            and kind.__init__.__code__.co_filename == "<string>"
            and len(dataclasses.fields(kind)) == len(kind.__dataclass_fields__))


class _Walker(Digester):
    """Adds the dicts and instances within a value to `inside`, by their ids."""

    def __init__(self, is_user_file: Callable[[Any], bool], inside: dict[int, Any]) -> None:
        super().__init__(is_user_file, read_data=False)
        self._inside = inside

    def _content(self, value: Any) -> str:
        if type(value) is dict or self.is_plain_class(type(value)):
            self._inside[id(value)] = value
        return super()._content(value)


class ObjectFlow:
    """`read` has the ids of objects, each with an attribute or a key. A function holds its local
    variables. The code of `functions` must be evaluated until `growth` stays the same."""

    def __init__(self, every: Dependencies, is_user_file: Callable[[Any], bool]) -> None:
        self._words = every.words
        self._stored: dict[tuple[int, str], dict[int, Any]] = {}
        self._made: dict[Hashable, Any] = {}
        self.read: set[tuple[int, str]] = set()
        self.growing: set[int] = set()  # The ids of dicts that get computed keys, as caches do.
        self.escaped: dict[int, Any] = {id(UNKNOWN): UNKNOWN}
        self.functions: dict[types.FunctionType, bool] = {}  # Whether their results escape.
        self._walker = _Walker(is_user_file, self.escaped)
        self._is_followed: Callable[[Any], bool] = functools.cache(self._has_plain_attributes)

    def growth(self) -> int:
        return (len(self.escaped) + len(self.functions) + sum(self.functions.values())
                + sum(map(len, self._stored.values())))

    def _is_user_function(self, value: Any) -> bool:
        return type(value) is types.FunctionType and self._walker.is_user_file(  # noqa: E721
            value.__code__.co_filename)

    def _has_plain_attributes(self, kind: type) -> bool:
        return self._walker.is_plain_class(kind) and type(kind).__module__ in (
            "builtins", "abc", "typing") and not any(
                inspect.isfunction(getattr(kind, name, None)) for name in _HOOKS)

    # ---- variables and attributes ----

    def store(self, holder: Any, key: str, values: Values) -> None:
        self._stored.setdefault((id(holder), key), {}).update((id(one), one) for one in values)

    def stored(self, holder: Any, key: str) -> Values:
        return list(self._stored.get((id(holder), key), {}).values())

    def load(self, holder: Any, key: str, members: Any) -> Values:
        """`members` are those that the holder has before the search."""
        self.read.add((id(holder), key))
        return self.stored(holder, key) + ([members[key]] if key in members else [])

    def attribute(self, owner: Any, name: str, after: type | None = None) -> Values:
        """`after` is the class whose method has called `super`."""
        if id(owner) in self.escaped:
            return [UNKNOWN]
        if self._walker.is_user_module(owner) and name in vars(owner):
            return self.load(vars(owner), name, vars(owner))
        kind = owner if issubclass(type(owner), type) else type(owner)
        if not self._is_followed(kind):
            return self.escape([owner])
        found = [] if owner is kind else self.load(owner, name, attributes(owner))
        for base in kind.__mro__[kind.__mro__.index(after) + 1 if after else 0:]:
            found += [one for member in self.load(base, name, vars(base))
                      for one in self._bind(member, owner, kind)]
            if name in vars(base):
                return found
        return self.escape([owner]) if name.startswith("__") else found

    def _bind(self, member: Any, owner: Any, kind: type) -> Values:
        """Python's descriptor protocol."""
        descriptor = type(member)
        if descriptor is staticmethod:
            return [member.__func__]
        if descriptor is classmethod and callable(member.__func__):
            return [self._method(member.__func__, kind)]
        if descriptor in (property, functools.cached_property) and owner is not kind:
            getter = member.fget if descriptor is property else member.func
            return self.call(getter, Arguments([[owner]], {}))
        if issubclass(descriptor, types.MemberDescriptorType) or member is object.__init__:
            return []
        if not hasattr(descriptor, "__get__"):
            return [member]
        if issubclass(descriptor, types.FunctionType) or hasattr(descriptor, "cache_info"):
            return [member if owner is kind else self._method(member, owner)]
        return self.escape([owner])

    def _method(self, function: Any, owner: Any) -> Any:
        return self._made.setdefault((id(function), id(owner)), types.MethodType(function, owner))

    def set_attribute(self, owner: Any, name: str, values: Values) -> None:
        kind = owner if issubclass(type(owner), type) else type(owner)
        if (id(owner) in self.escaped or not self._is_followed(kind) or name.startswith("__")
                or inspect.isfunction(kind.__setattr__)
                or inspect.isdatadescriptor(inspect.getattr_static(kind, name, None))):
            self.escape([owner, *values])
        else:
            self.store(owner, name, values)

    # ---- collections ----

    def entries(self, value: Any, key: str | None) -> Values:
        """Without a key, any entry may be meant."""
        if type(value) is not dict or id(value) in self.escaped or (
                key is None and len(value) > ITEMS_MAX):
            return self.escape([value])
        return [one for name in [_ANY_KEY, *(value if key is None else [key])]
                for one in self.load(value, name, value)]

    def set_entry(self, value: Any, is_computed: bool) -> None:
        """The new entry escapes."""
        self.growing |= {id(value)} if is_computed else set()
        self.store(value, _ANY_KEY, [UNKNOWN])

    def items(self, value: Any) -> Values:
        if type(value) in (list, tuple) and len(value) <= ITEMS_MAX and (
                id(value) not in self.escaped):
            return list(value)
        return self.escape([value])

    # ---- calls ----

    def call(self, callee: Any, arguments: Arguments) -> Values:
        kind = type(callee)
        if self._is_user_function(callee):
            return self._enter(callee, arguments)
        if kind is types.MethodType:  # noqa: E721
            return self.call(callee.__func__, arguments.after(callee.__self__))
        if kind is functools.partial:
            bound = {key: self.load(callee.keywords, key, callee.keywords)
                     for key in callee.keywords}
            return self.call(callee.func, arguments.after(*callee.args)._replace(
                keywords={**bound, **arguments.keywords}))
        if issubclass(kind, type) and self._walker.is_user_class(callee):
            return self._construct(callee, arguments)
        if self._is_followed(kind):
            return self.call_any(self.attribute(callee, "__call__"), arguments)
        wrapper = instance_dict(callee)  # Of a library's decorator.
        if self._is_user_function(wrapper.get("__wrapped__")) and "dispatch" not in wrapper:
            return self.escape([callee, *self._enter(wrapper["__wrapped__"], arguments)])
        given = *arguments.positional, *arguments.keywords.values()
        return self.escape([callee, *(one for values in given for one in values)])

    def call_any(self, callees: Values, arguments: Arguments) -> Values:
        return [one for callee in callees for one in self.call(callee, arguments)]

    def _construct(self, kind: Any, arguments: Arguments) -> Values:
        """One empty instance stands for all that trials make."""
        if not self._is_followed(kind) or inspect.isabstract(kind):
            is_own = kind.__new__ is object.__new__ and not inspect.isfunction(type(kind).__call__)
            self.call(kind.__init__ if is_own else UNKNOWN, arguments.after(UNKNOWN))
            return self.escape([kind])
        instance = self._made.setdefault(id(kind), object.__new__(kind))
        if _has_only_fields(kind) and id(instance) not in self.escaped:
            self._set_fields(instance, arguments)
        else:
            self.call_any(self.attribute(instance, "__init__"), arguments)
        return [instance]

    def _set_fields(self, instance: Any, arguments: Arguments) -> None:
        """As the constructor of a dataclass does."""
        kind = type(instance)
        if arguments.positional:  # The order of the fields matters.
            self.read.add((id(kind.__init__), "__code__"))
        names = kind.__init__.__code__.co_varnames[1:]
        for name, values in *zip(names, arguments.positional), *arguments.keywords.items():
            self.store(instance, name, values)
        for name in kind.__dataclass_fields__:
            self.store(instance, name, [UNKNOWN])
        self.escape(one for base in kind.__mro__ for pair in field_defaults(base).values()
                    for one in pair)
        if hasattr(kind, "__post_init__"):
            self.call_any(self.attribute(instance, "__post_init__"), ANY_ARGUMENTS)

    def _enter(self, function: types.FunctionType, arguments: Arguments) -> Values:
        code = function.__code__
        self.functions.setdefault(function, False)
        named = code.co_varnames[:code.co_argcount + code.co_kwonlyargcount]
        ordered = named[:code.co_argcount] + STARRED
        unbound = {*named, *STARRED}
        for name, values in (*zip(ordered, arguments.positional), *arguments.keywords.items()):
            if name in named or name in STARRED:
                self.store(function, name, values)
                unbound -= {name} if values else set()
            else:
                self.escape(values)
        for values in arguments.positional[len(ordered):]:
            self.escape(values)
        for name, value in defaults_of(function).items():
            self.store(function, name, [value])
        for name in unbound if arguments.has_others else ():
            self.store(function, name, [UNKNOWN])
        return self.stored(function, RESULT)

    # ---- escapes ----

    def escape(self, values: Iterable[Any]) -> Values:
        """Returns the result of an operation that is not followed."""
        pending = list(values)
        for value in pending:
            if id(value) not in self.escaped:
                self.escaped[id(value)] = value
                pending += self._expose(value)
        return [UNKNOWN]

    def _expose(self, value: Any) -> Values:
        """Returns what escapes with it. A library may call a function, but does not look at its
        globals or at the object of a method."""
        is_method = type(value) is types.MethodType  # noqa: E721
        if self._is_user_function(function := value.__func__ if is_method else value):
            self.call(value, ANY_ARGUMENTS)
            self.functions[function] = True
            return list(attributes(function).values())
        if self._walker.is_user_module(value):
            return [one for word in self._words.intersection(vars(value))
                    for one in self.load(vars(value), word, vars(value))]
        if issubclass(type(value), type) and self._walker.is_user_class(value):
            return [*value.__bases__, *vars(value).values(), field_defaults(value)]
        self._walker.found.clear()
        self._walker.digest(value)
        return self._walker.found
