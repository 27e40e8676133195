"""Encodes the arguments and results of tasks as JSON.

A value that JSON lacks is stored as text, and a separate list names its path and type. No JSON value therefore needs
escaping, and a call with plain arguments is stored as `[args, kwargs]`. Any other call is `[args, kwargs, types]`.
"""

import json
from collections.abc import Mapping
from datetime import date, datetime, timedelta
from typing import Any, TypeAlias

_Types: TypeAlias = list[tuple[list[str | int], str]]

_MICROSECOND = timedelta(microseconds=1)
_DECODE_ERRORS = (ValueError, TypeError, LookupError, ArithmeticError, AttributeError, RecursionError)
_decode_prefix = json.JSONDecoder().raw_decode
_dump_plain = json.JSONEncoder().encode  # `json.dumps` without its checks of options


def encode_call(args: tuple[object, ...], kwargs: Mapping[str, object]) -> str:
    """Raises `TypeError` for an unsupported type."""
    try:
        return _dump_plain([args, kwargs])
    except TypeError:
        types: _Types = []
        return json.dumps([*_to_json([args, kwargs], [], types), types])


def decode_call(value: bytes) -> tuple[list[Any], dict[str, Any]]:
    """Raises `ValueError` for malformed data."""
    try:
        call = _load_call(value)
        if len(call) == 3:
            _restore(call, call.pop())
        args, kwargs = call
    except _DECODE_ERRORS as error:
        raise ValueError(f"cannot decode the task arguments: {error}") from None
    if not isinstance(args, list) or not isinstance(kwargs, dict):
        raise ValueError("cannot decode the task arguments: expected a list and an object")
    return args, kwargs


def _load_call(value: bytes) -> Any:
    """Like `json.loads`, but skips its encoding detection and whitespace search for what `encode_call` writes."""
    if value[:2] == b"[[":
        text = value.decode(errors="surrogatepass")
        call, end = _decode_prefix(text)
        if end == len(text):
            return call
    return json.loads(value)


def encode_value(value: object) -> tuple[str, str | None]:
    """Returns the value's JSON, and that of its types if it needs any. Raises `TypeError` for an unsupported type."""
    try:
        return json.dumps(value), None
    except TypeError:
        types: _Types = []
        return json.dumps(_to_json(value, [0], types)), json.dumps(types)


def decode_value(value: bytes, types: bytes | None) -> Any:
    """Raises `ValueError` for malformed data."""
    try:
        box = [json.loads(value)]
        _restore(box, json.loads(types or b"[]"))
    except _DECODE_ERRORS as error:
        raise ValueError(f"cannot decode the result: {error}") from None
    return box[0]


def _to_json(value: object, path: list[str | int], types: _Types) -> Any:
    if value is None or isinstance(value, str | int | float):
        return value
    if isinstance(value, list | tuple):
        return [_to_json(item, [*path, index], types) for index, item in enumerate(value)]
    if isinstance(value, dict):
        items = {_to_key(key): item for key, item in value.items()}
        return {key: _to_json(item, [*path, key], types) for key, item in items.items()}
    kind, text = _to_text(value)
    types.append((path, kind))
    return text


def _to_key(key: object) -> str:
    """Converts a key as `json.dumps` does."""
    if key is not None and not isinstance(key, str | int | float):
        raise TypeError(f"dict keys must be str, int, float, bool or None, not {type(key).__name__}")
    return key if isinstance(key, str) else json.dumps(key)


def _to_text(value: object) -> tuple[str, str]:
    from base64 import b64encode  # these are slow to import
    from decimal import Decimal
    from uuid import UUID

    if isinstance(value, datetime):
        zone = getattr(value.tzinfo, "key", None)  # of a ZoneInfo
        return "datetime", value.isoformat() + (f"[{zone}]" if zone else "")
    if isinstance(value, date):
        return "date", value.isoformat()
    if isinstance(value, timedelta):
        return "microseconds", str(value // _MICROSECOND)
    if isinstance(value, bytes):
        return "base64", b64encode(value).decode()
    if isinstance(value, Decimal):
        return "decimal", str(value)
    if isinstance(value, UUID):
        return "uuid", str(value)
    raise TypeError(
        f"{type(value).__name__} is not JSON serializable, and not a UUID, datetime, date, timedelta, Decimal or bytes"
    )


def _from_text(kind: str, text: str) -> object:
    from base64 import b64decode
    from decimal import Decimal
    from uuid import UUID

    match kind:
        case "datetime":
            return _to_datetime(*text.removesuffix("]").split("["))
        case "date":
            return date.fromisoformat(text)
        case "microseconds":
            return int(text) * _MICROSECOND
        case "base64":
            return b64decode(text, validate=True)
        case "decimal":
            return Decimal(text)
        case "uuid":
            return UUID(text)
    raise ValueError(f"unknown type {kind!r}")


def _to_datetime(text: str, zone: str | None = None) -> datetime:
    time = datetime.fromisoformat(text)
    if zone is None:
        return time
    from zoneinfo import ZoneInfo

    local = time.replace(tzinfo=ZoneInfo(zone))
    return local if local.utcoffset() == time.utcoffset() else time.astimezone(local.tzinfo)


def _restore(root: list[Any], types: _Types) -> None:
    for (*parents, last), kind in types:
        container: Any = root
        for step in parents:
            container = container[step]
        container[last] = _from_text(kind, container[last])
