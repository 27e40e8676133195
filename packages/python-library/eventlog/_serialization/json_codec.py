"""Converts dataclasses, pydantic models and msgspec structs to plain JSON, and back by their annotations.

Stored JSON is history. It is read as it was written, even if the class now rejects or changes such input.
"""

import json
import marshal
import types
from collections import abc
from collections.abc import Callable
from contextlib import suppress
from datetime import date, datetime, time, timedelta
from enum import Enum
from functools import cache
from importlib import import_module
from typing import Annotated, Any, Literal, Union, get_args, get_origin, get_type_hints

from eventlog._serialization.defaults import UnstableDefault, may_be_unstable, stable_default

type Converter = Callable[[Any], Any]

_PLAIN = (Any, object, str, int, float, bool, type(None), list, dict)
_COLLECTIONS: dict[object, type] = {
    list: list, set: set, frozenset: frozenset, abc.Sequence: list, abc.Set: frozenset,
}  # fmt: skip
_left_to_pydantic: set[type] = set()  # its dataclasses with annotations that only pydantic supports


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
        library = import_module("eventlog._serialization.pydantic_history")
        return _history_decoder(kind, kind.model_validate_json, library)
    if _is_struct(kind):
        decode = import_module("msgspec").json.Decoder(kind).decode
        return _history_decoder(kind, decode, import_module("eventlog._serialization.msgspec_history"))
    convert = _converter(kind, {})
    return lambda text: convert(_parse(text.decode() if isinstance(text, bytes) else text))


def _history_decoder(kind: Any, validate: Converter, library: Any) -> Converter:
    """Uses the library's own decoder, unless that rejects or changes the stored values."""
    may_change = cache(lambda: library.may_change_input(kind))  # later, when forward references are resolved
    lenient = cache(lambda: library.lenient_decoders(kind))

    def decode(text: bytes | str) -> Any:
        failure = None
        try:
            validated = validate(text)
            if not may_change() or encode(validated) == (text.decode() if isinstance(text, bytes) else text):
                return validated
        except Exception as error:
            failure = error
        for each in lenient():
            try:
                if _has_values(value := each(text), json.loads(text)):
                    return value
            except UnstableDefault:
                raise
            except Exception:
                continue
        if failure is not None:
            raise failure
        return validated  # a validator has converted it from another format

    return decode


def _has_values(value: Any, stored: Any) -> bool:
    """Whether the value would be stored like this, except for added and removed fields."""
    try:
        return _agree(value, _parse(encode(value)), stored)
    except (TypeError, ValueError):
        return False


def _agree(value: Any, written: Any, stored: Any) -> bool:
    """`written` is the JSON of `value`, which tells sets from lists and objects from dicts as far as it is known."""
    if written == stored:
        return True
    if isinstance(written, list) and isinstance(stored, list) and len(written) == len(stored):
        if isinstance(value, list | tuple) and len(value) == len(written):
            return all(map(_agree, value, written, stored, strict=False))
        in_order = all(_agree(None, *pair) for pair in zip(written, stored, strict=True))
        return in_order or sorted(map(repr, written)) == sorted(map(repr, stored))
    if not isinstance(written, dict) or not isinstance(stored, dict):
        return False
    if isinstance(value, abc.Mapping) and len(value) == len(written):
        parts = value.values(), written.values(), map(stored.get, written)
        return written.keys() == stored.keys() and all(map(_agree, *parts, strict=False))
    names = written.keys() & stored.keys()
    return all(_agree(getattr(value, name, None), written[name], stored[name]) for name in names)


@cache
def _fields(kind: Any) -> dict[str, bool]:
    """Returns the stored fields, and whether each is an argument of the constructor."""
    import dataclasses  # slow to import

    return {field.name: field.init for field in dataclasses.fields(kind) if field.init or field.compare}


def _to_json(value: Any) -> object:
    kind: Any = type(value)
    if kind in _left_to_pydantic:
        return kind.__pydantic_serializer__.to_python(value, mode="json", by_alias=True, round_trip=True)
    if hasattr(kind, "__dataclass_fields__"):
        return {name: getattr(value, name) for name in _fields(kind)}
    if _is_model(kind):
        return value.model_dump(mode="json", by_alias=True, round_trip=True)
    if _is_struct(kind):
        return __import__("msgspec").to_builtins(value, str_keys=True)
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
        try:
            return known.get(hint) or _dataclass_converter(hint, known)
        except TypeError:
            if not hasattr(hint, "__pydantic_validator__"):
                raise
        known[hint] = _pydantic_dataclass_converter(hint)
        return known[hint]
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
    factories = {name: each for name in names if may_be_unstable(each := _default_factory(kind, name))}
    may_change = hasattr(kind, "__post_init__") or hasattr(kind, "__pydantic_validator__")
    converted: dict[str, Converter] = {}

    def convert(fields: dict[str, Any]) -> Any:
        if fields.keys() != names:  # another version of the program has added fields
            fields = {name: value for name, value in fields.items() if name in names}
            for name in factories.keys() - fields.keys():
                stable_default(factories[name], name)
        stored = marshal.loads(marshal.dumps(fields)) if may_change else None  # a deep copy
        for name, converter in converted.items():
            if name in fields:
                fields[name] = converter(fields[name])
        later = {name: fields.pop(name) for name in assigned if name in fields} if assigned else {}
        try:
            instance = kind(**fields)
        except Exception:
            instance = _construct_rejected(kind, fields)
        for name, value in later.items():
            object.__setattr__(instance, name, value)
        if stored is not None:
            _undo_changes(instance, stored, converted)
        return instance

    known[kind] = convert
    hints = get_type_hints(kind, localns={kind.__name__: kind})
    converted |= {name: each for name in names if (each := _converter(hints[name], known)) is not _same}
    return convert


def _pydantic_dataclass_converter(kind: Any) -> Converter:
    _left_to_pydantic.add(kind)
    library = import_module("eventlog._serialization.pydantic_history")
    decode = _history_decoder(kind, kind.__pydantic_validator__.validate_json, library)
    return lambda value: decode(_encoder.encode(value))


def _default_factory(kind: Any, name: str) -> Any:
    field = kind.__dataclass_fields__[name]
    return getattr(field.default, "default_factory", None) or field.default_factory  # the first is pydantic's


def _construct_rejected(kind: Any, arguments: dict[str, Any]) -> Any:
    """Returns an instance whose constructor raises. Raises `TypeError` if an argument is missing."""
    import dataclasses
    import inspect
    from annotationlib import Format

    pydantic_fields = getattr(kind, "__pydantic_fields__", {})  # whose constructor has aliases
    if not pydantic_fields:
        inspect.signature(kind, annotation_format=Format.FORWARDREF).bind(**arguments)
    instance = object.__new__(kind)
    with suppress(Exception):  # it may set other attributes first
        instance.__init__(**arguments)
    for field in dataclasses.fields(kind):
        if field.name in arguments:
            object.__setattr__(instance, field.name, arguments[field.name])
        elif callable(factory := _default_factory(kind, field.name)):
            object.__setattr__(instance, field.name, factory())
        elif field.init and (info := pydantic_fields.get(field.name)) is not None:
            if info.is_required():
                raise TypeError(f"the field {field.name} is missing")
            object.__setattr__(instance, field.name, info.default)
    return instance


def _undo_changes(instance: object, stored: dict[str, Any], converted: dict[str, Converter]) -> None:
    for name, value in stored.items():
        if (current := getattr(instance, name)) != value and not _has_values(current, value):
            object.__setattr__(instance, name, converted.get(name, _same)(value))


def _scalar_converter(hint: Any) -> Converter:
    from base64 import b64decode
    from decimal import Decimal
    from uuid import UUID

    if _is_model(hint) or _is_struct(hint):
        return lambda value: decoder(hint)(_encoder.encode(value))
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
