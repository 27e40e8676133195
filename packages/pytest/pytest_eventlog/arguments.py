"""Converts the arguments of Broker's methods to JSON, and rejects those that have no unambiguous meaning."""

import json
import operator
from base64 import b64encode
from collections.abc import Iterable, Mapping, Sequence
from datetime import timedelta
from typing import Any

Data = str | bytes | bytearray | memoryview | None
Value = Data | dict[Any, Any] | list[Any] | tuple[Any, ...] | int | float
Headers = Mapping[str, Data] | Mapping[bytes, Data] | Iterable[tuple[str | bytes, Data]]
_JsonData = str | dict[str, str] | None

_BYTES = (bytes, bytearray, memoryview)
__tracebackhide__ = True  # pytest then points at the line of the test


class ArgumentTypeError(TypeError, ValueError):
    """An argument has the wrong type. It is also a ValueError, like every rejection by the broker."""


def encode_data(what: str, data: object) -> _JsonData:
    """Encodes a key or a part of a header."""
    if data is None:
        return None
    if isinstance(data, str):
        data = _to_utf8(what, data)
    if not isinstance(data, _BYTES):
        raise ArgumentTypeError(
            f"{what} must be str, bytes or None, not {type(data).__name__}: serialize it as the application does"
        )
    raw = bytes(data)
    # Base64 is a third longer, which matters for the size limit of a request.
    if raw.isascii() and len(json.dumps(text := raw.decode())) <= len(raw) * 4 / 3:
        return text
    return {"base64": b64encode(raw).decode()}


def encode_value(value: object) -> _JsonData:
    """Encodes a record's value. Anything other than text, bytes and None is stored as compact JSON."""
    if value is None or isinstance(value, (str, *_BYTES)):
        return encode_data("the value", value)
    try:
        unescaped = json.dumps(value, ensure_ascii=False, allow_nan=False)
    except (TypeError, ValueError) as error:
        raise ArgumentTypeError(f"cannot store the value as JSON: {error}. Serialize it to str or bytes") from None
    _to_utf8("the value", unescaped)
    return encode_data("the value", json.dumps(value, separators=(",", ":")))


def encode_headers(headers: Any) -> list[tuple[_JsonData, _JsonData]]:
    """Encodes a mapping or a sequence of pairs, and preserves order and duplicates."""
    if headers is None:
        return []
    pairs = headers.items() if hasattr(headers, "items") else headers
    if not isinstance(pairs, Iterable):
        raise ArgumentTypeError(f"headers must be a dict or a list of (name, value), not {type(headers).__name__}")
    return [_encode_header(pair) for pair in pairs]


def to_integer(what: str, number: Any) -> int:
    if isinstance(number, bool) or not hasattr(number, "__index__"):
        raise ArgumentTypeError(f"{what} must be an int, not {number!r}")
    return operator.index(number)


def to_ms(what: str, time: timedelta | float) -> int:
    try:
        return (time if isinstance(time, timedelta) else timedelta(seconds=time)) // timedelta(milliseconds=1)
    except (TypeError, ValueError, OverflowError):
        raise ArgumentTypeError(
            f"{what} must be a timedelta, or a finite number of seconds that fits in one, not {time!r}"
        ) from None


def _encode_header(pair: object) -> tuple[_JsonData, _JsonData]:
    if not isinstance(pair, Sequence) or isinstance(pair, (str, *_BYTES)) or len(pair) != 2:
        raise ArgumentTypeError(f"headers must be a dict or a list of (name, value), but one header is {pair!r}")
    name, value = pair
    if isinstance(name, int) and not isinstance(name, bool):
        name = f"{name:d}"
    if isinstance(name, str):
        name = _to_utf8("a header name", name, "surrogateescape")  # as Record represents invalid UTF-8
    if not isinstance(name, _BYTES):
        raise ArgumentTypeError(f"a header name must be str or bytes, not {name!r}")
    return encode_data("a header name", name), encode_data(f"the value of the header {pair[0]!r}", value)


def _to_utf8(what: str, text: str, errors: str = "strict") -> bytes:
    try:
        return text.encode(errors=errors)
    except UnicodeEncodeError as error:
        raise ValueError(
            f"{what} contains the lone surrogate {text[error.start]!a}, which UTF-8 cannot encode: pass bytes instead"
        ) from None
