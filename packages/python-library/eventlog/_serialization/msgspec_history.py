"""Reads stored msgspec structs whose constraints or `__post_init__` now reject or change them."""

from collections.abc import Iterator
from contextlib import suppress
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from functools import cache
from typing import Any, Literal
from uuid import UUID

import msgspec
from msgspec import inspect

from eventlog._serialization.defaults import UnstableDefault, may_be_unstable, stable_default

_SCALARS: dict[type, Any] = {
    inspect.AnyType: Any, inspect.NoneType: None, inspect.BoolType: bool, inspect.IntType: int,
    inspect.FloatType: float, inspect.StrType: str, inspect.BytesType: bytes, inspect.ByteArrayType: bytearray,
    inspect.DateTimeType: datetime, inspect.TimeType: time, inspect.DateType: date, inspect.TimeDeltaType: timedelta,
    inspect.UUIDType: UUID, inspect.DecimalType: Decimal,
}  # fmt: skip
_COLLECTIONS: dict[type, type] = {
    inspect.ListType: list, inspect.VarTupleType: tuple, inspect.SetType: set, inspect.FrozenSetType: frozenset,
}  # fmt: skip


def may_change_input(kind: Any) -> bool:
    """Whether a conversion that succeeds may return something else than was stored."""
    return any(
        hasattr(getattr(each, "cls", None), "__post_init__") or may_be_unstable(getattr(each, "default_factory", None))
        for each in _parts(inspect.type_info(kind), set())
    )


def lenient_decoders(kind: Any) -> list[Any]:
    info = inspect.type_info(kind)
    return [lambda text: _restore(info, msgspec.json.decode(text))]


def _parts(part: Any, seen: set[int]) -> Iterator[Any]:
    if isinstance(part, tuple):
        for each in part:
            yield from _parts(each, seen)
    elif isinstance(part, inspect.Type | inspect.Field) and id(part) not in seen:
        seen.add(id(part))
        yield part
        for name in part.__struct_fields__:
            yield from _parts(getattr(part, name), seen)


def _restore(info: Any, value: Any, *, is_key: bool = False) -> Any:
    """Converts by type alone."""
    if isinstance(info, inspect.Metadata):
        return _restore(info.type, value, is_key=is_key)
    if isinstance(info, inspect.UnionType):
        return _restore_union(info, value)
    if type(info) in _COLLECTIONS:
        return _COLLECTIONS[type(info)](_restore(info.item_type, each) for each in msgspec.convert(value, list))
    if isinstance(info, inspect.TupleType):
        return tuple(_restore(*pair) for pair in zip(info.item_types, msgspec.convert(value, list), strict=True))
    if isinstance(info, inspect.DictType):
        items = value.items()
        return {_restore(info.key_type, key, is_key=True): _restore(info.value_type, each) for key, each in items}
    if hasattr(info, "fields"):
        return _restore_object(info, value)
    hint = Literal[info.values] if isinstance(info, inspect.LiteralType) else _SCALARS.get(type(info))
    return msgspec.convert(value, getattr(info, "cls", hint), strict=not is_key)


def _restore_union(info: Any, value: Any) -> Any:
    for member in info.types:
        try:
            return _restore(member, value)
        except UnstableDefault:
            raise
        except Exception:
            continue
    raise TypeError("the value fits no member of its union")


def _restore_fields(info: Any, value: Any) -> dict[str, Any]:
    tag_field = getattr(info, "tag_field", None)
    if isinstance(info, inspect.NamedTupleType) or getattr(info, "array_like", False):
        keys = [*([tag_field] if tag_field else []), *(each.encode_name for each in info.fields)]
        value = dict(zip(keys, msgspec.convert(value, list), strict=False))
    if tag_field and value.get(tag_field, info.tag) != info.tag:
        raise TypeError("the value has the tag of another struct")
    fields = {}
    for field in info.fields:
        if field.encode_name in value.keys():  # noqa: SIM118 - it must be a dict
            fields[field.name] = _restore(field.type, value[field.encode_name])
        elif field.required:
            raise TypeError(f"the field {field.name} is missing")
        elif field.default_factory is not msgspec.NODEFAULT:
            fields[field.name] = stable_default(field.default_factory, field.name)
        elif field.default is not msgspec.NODEFAULT:
            fields[field.name] = field.default
        elif isinstance(info, inspect.StructType):
            fields[field.name] = msgspec.UNSET
    return fields


def _restore_object(info: Any, value: Any) -> Any:
    kind, fields = getattr(info.cls, "__origin__", info.cls), _restore_fields(info, value)
    if isinstance(info, inspect.TypedDictType) or not hasattr(kind, "__post_init__"):
        return kind(**fields)
    assign: Any = msgspec.structs.force_setattr if isinstance(info, inspect.StructType) else object.__setattr__
    if isinstance(info, inspect.StructType):
        assign(instance := _without_post_init(kind)(**fields), "__class__", kind)
    else:
        instance = object.__new__(kind)
        for name, each in fields.items():
            assign(instance, name, each)
    with suppress(Exception):  # it may derive other attributes
        instance.__post_init__()
    for name, each in _restore_fields(info, value).items():  # it may have changed the first ones in place
        assign(instance, name, each)
    return instance


@cache
def _without_post_init(kind: Any) -> Any:
    """Only a constructor can create a struct."""
    return type(kind)(kind.__name__, (kind,), {"__post_init__": lambda self: None})
