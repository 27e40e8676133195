"""Converts dataclasses, pydantic models and msgspec structs to plain JSON, and back by their annotations."""

import json
import types
from collections import abc
from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from enum import Enum
from functools import cache
from typing import Annotated, Any, Literal, TypeAlias, Union, get_args, get_origin, get_type_hints

Converter: TypeAlias = Callable[[Any], Any]

_PLAIN = (Any, object, str, int, float, bool, type(None), list, dict)
_COLLECTIONS: dict[object, type] = {
    list: list, set: set, frozenset: frozenset, abc.Sequence: list, abc.Set: frozenset,
}  # fmt: skip


def _is_model(kind: object) -> bool:
    return hasattr(kind, "model_validate_json")


def _is_struct(kind: object) -> bool:
    return hasattr(kind, "__struct_fields__")


def is_supported(kind: type) -> bool:
    return hasattr(kind, "__dataclass_fields__") or _is_model(kind) or _is_struct(kind)


def encode(value: Any) -> str:
    """Raises `TypeError` for an unsupported type, and `ValueError` for NaN and infinity."""
    if _is_model(type(value)):
        return str(value.model_dump_json(by_alias=True, round_trip=True))
    return _encoder.encode(value)


@cache
def decoder(kind: Any) -> Callable[[bytes | str], Any]:
    """Raises `TypeError` if an annotation is unsupported."""
    if _is_model(kind):
        return kind.model_validate_json  # type: ignore[no-any-return]
    convert = _converter(kind, {})
    return lambda text: convert(_parse(text.decode() if isinstance(text, bytes) else text))


@cache
def _fields(kind: Any) -> dict[str, bool]:
    """Returns the stored fields, and whether each is an argument of the constructor."""
    import dataclasses  # slow to import

    return {field.name: field.init for field in dataclasses.fields(kind) if field.init or field.compare}


def _to_json(value: Any) -> object:
    kind: Any = type(value)
    if hasattr(kind, "__dataclass_fields__"):
        return {name: getattr(value, name) for name in _fields(kind)}
    if _is_model(kind):
        return value.model_dump(mode="json", by_alias=True, round_trip=True)
    if _is_struct(kind):
        return __import__("msgspec").to_builtins(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, datetime | date | time):
        return value.isoformat()
    if isinstance(value, timedelta):
        return value.total_seconds()
    if isinstance(value, set | frozenset):
        return list(value)
    from base64 import b64encode
    from decimal import Decimal
    from uuid import UUID

    if isinstance(value, Decimal | UUID):
        return str(value)
    if isinstance(value, bytes):
        return b64encode(value).decode()
    raise TypeError(f"{kind.__name__} cannot be stored as JSON")


_encoder = json.JSONEncoder(default=_to_json, separators=(",", ":"), allow_nan=False)
_parse = json.JSONDecoder().decode


def _same(value: Any) -> Any:
    return value


def _converter(hint: Any, known: dict[type, Converter]) -> Converter:
    """`known` has the dataclasses in progress, which may contain themselves."""
    origin, arguments = get_origin(hint), get_args(hint)
    if hint in _PLAIN or hint is None or origin is Literal:
        return _same
    if origin is Annotated:
        return _converter(arguments[0], known)
    if origin in (Union, types.UnionType):
        return _union_converter(hint, known)
    if hasattr(hint, "__supertype__"):  # a NewType
        return _converter(hint.__supertype__, known)
    if type(hint).__name__ == "TypeAliasType":
        return _converter(hint.__value__, known)
    if origin is not None or hint in (tuple, set, frozenset):
        return _container_converter(hint, known)
    if hasattr(hint, "__dataclass_fields__"):
        return known.get(hint) or _dataclass_converter(hint, known)
    return _scalar_converter(hint)


def _union_converter(hint: Any, known: dict[type, Converter]) -> Converter:
    members = [_converter(each, known) for each in get_args(hint) if each is not type(None)]
    if all(member is _same for member in members):
        return _same
    if len(members) > 1:
        raise TypeError(f"JSON cannot tell the members of {hint} apart; use a pydantic model, or several events")
    return lambda value: None if value is None else members[0](value)


def _container_converter(hint: Any, known: dict[type, Converter]) -> Converter:
    origin, arguments = get_origin(hint) or hint, get_args(hint)
    if origin is tuple and arguments and arguments[-1] is not ...:
        items = [_converter(each, known) for each in arguments]
        return lambda values: tuple(item(value) for item, value in zip(items, values, strict=True))
    if origin is tuple or origin in _COLLECTIONS:
        kind, item = _COLLECTIONS.get(origin, tuple), _converter(arguments[0] if arguments else Any, known)
        return lambda values: kind(map(item, values))
    if origin in (dict, abc.Mapping):
        key_hint, value_hint = arguments or (str, Any)
        if key_hint in (str, int, Any):
            key, item = int if key_hint is int else _same, _converter(value_hint, known)
            return lambda values: {key(name): item(value) for name, value in values.items()}
    raise TypeError(f"{hint} cannot be stored as JSON")


def _dataclass_converter(kind: Any, known: dict[type, Converter]) -> Converter:
    names = frozenset(_fields(kind))
    assigned = [name for name, is_argument in _fields(kind).items() if not is_argument]
    converted: dict[str, Converter] = {}

    def convert(fields: dict[str, Any]) -> Any:
        if not fields.keys() <= names:  # a newer version of the program has added fields
            fields = {name: value for name, value in fields.items() if name in names}
        for name, converter in converted.items():
            if name in fields:
                fields[name] = converter(fields[name])
        if not assigned:
            return kind(**fields)
        later = {name: fields.pop(name) for name in assigned if name in fields}
        instance = kind(**fields)
        for name, value in later.items():
            object.__setattr__(instance, name, value)
        return instance

    known[kind] = convert
    hints = get_type_hints(kind, localns={kind.__name__: kind})
    converted |= {name: each for name in names if (each := _converter(hints[name], known)) is not _same}
    return convert


def _scalar_converter(hint: Any) -> Converter:
    from base64 import b64decode
    from decimal import Decimal
    from uuid import UUID

    if _is_model(hint):
        return lambda value: hint.model_validate_json(json.dumps(value))
    if _is_struct(hint):
        return lambda value: __import__("msgspec").convert(value, hint)
    if hint in (datetime, date, time):
        return hint.fromisoformat  # type: ignore[no-any-return]
    if hint is timedelta:
        return lambda seconds: timedelta(seconds=seconds)
    if hint is bytes:
        return b64decode
    if hint is Decimal:
        return lambda value: Decimal(str(value))
    if hint is UUID or (isinstance(hint, type) and issubclass(hint, Enum)):
        return hint
    raise TypeError(f"{getattr(hint, '__name__', hint)} cannot be stored as JSON")
