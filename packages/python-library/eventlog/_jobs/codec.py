"""Encodes the arguments and results of tasks as JSON, so that each arrives equal and with the same types.

A call with plain JSON arguments is stored as `[args, kwargs]`, and any other as `[args, kwargs, kinds]`. Only a value
of the kind "annotated" depends on the task's annotation.
"""

import json
from collections.abc import Mapping
from typing import Any, cast

from eventlog._core import is_plain_json
from eventlog._jobs import annotated, builtin_values
from eventlog._jobs.builtin_values import Encoder, Kinds, Path
from eventlog._jobs.signature import RESULT, Place, Signature

NO_ARGUMENTS = "[[], {}]"

_DECODE_ERRORS = (ValueError, TypeError, LookupError, ArithmeticError, AttributeError, RecursionError)
_decode_prefix = json.JSONDecoder().raw_decode
_dump_plain = json.JSONEncoder(check_circular=False).encode


def encode_call(args: tuple[object, ...], kwargs: Mapping[str, object], signature: Signature) -> str:
    """Raises `TypeError` or `ValueError` for a value that would not be restored exactly."""
    if is_plain_json(call := [[*args], kwargs]):
        return _dump_plain(call)
    kinds: Kinds = []
    try:
        positional = [_to_json(value, [0, index], kinds, signature, index) for index, value in enumerate(args)]
        named = {name: _to_json(value, [1, name], kinds, signature, name) for name, value in kwargs.items()}
        return json.dumps([positional, named, kinds])
    except RecursionError:
        raise ValueError("an argument contains itself, or is nested too deeply") from None


def decode_call(value: bytes, signature: Signature | None) -> tuple[list[Any], dict[str, Any]]:
    """Raises `ValueError` for malformed data."""
    try:
        call = _load_call(value)
        if len(call) == 3:
            _restore(call, call.pop(), signature)
        args, kwargs = call
    except _DECODE_ERRORS as error:
        raise ValueError(f"cannot decode the task arguments: {error}") from None
    if not isinstance(args, list) or not isinstance(kwargs, dict):
        raise ValueError("cannot decode the task arguments: expected a list and an object")
    return args, kwargs


def encode_result(value: object, signature: Signature | None) -> tuple[str, str | None]:
    """Returns the value's JSON, and that of its kinds if it needs any. Raises `TypeError` for an unsupported type.

    Nobody could correct a result that is refused, so an equal value of a base class may stand in.
    """
    if is_plain_json(value):
        return _dump_plain(value), None
    kinds: Kinds = []
    try:
        stored = _to_json(value, [0], kinds, signature, RESULT)
    except TypeError as error:
        encoder = Encoder(accepts_subclasses=True)
        try:
            stored, kinds = encoder.to_json(value, [0]), encoder.kinds
        except TypeError:
            raise error from None
    return json.dumps(stored), json.dumps(kinds) if kinds else None


def decode_result(value: bytes | str, kinds: bytes | str | None, signature: Signature | None) -> Any:
    """Raises `ValueError` for malformed data."""
    try:
        box = [json.loads(value)]
        _restore(box, json.loads(kinds or "[]"), signature)
    except _DECODE_ERRORS as error:
        raise ValueError(f"cannot decode the result: {error}") from None
    return box[0]


def without_subclasses[T](value: T) -> T:
    """Returns an equal value in which, for example, a `StrEnum` is a `str`."""
    return value if is_plain_json(value) else cast(T, decode_result(*encode_result(value, None), None))


def _load_call(value: bytes) -> Any:
    """Like `json.loads`, but skips its encoding detection and whitespace search for what `encode_call` writes."""
    if value[:2] == b"[[":
        text = value.decode(errors="surrogatepass")
        call, end = _decode_prefix(text)
        if end == len(text):
            return call
    return json.loads(value)


def _to_json(value: object, path: Path, kinds: Kinds, signature: Signature | None, place: Place) -> Any:
    if is_plain_json(value):
        return value
    encoder = Encoder()
    try:
        stored = encoder.to_json(value, path)
    except TypeError as error:
        if signature is None:
            raise
        name, hint = signature.hint(place)
        if hint in (Any, object):
            raise TypeError(f"{error}; convert it, or annotate {name} with its type") from None
    else:
        kinds += encoder.kinds
        return stored
    stored, unset = annotated.to_json(value, name, hint)
    kinds.append((path, "annotated", unset))
    return stored


def _restore(root: list[Any], kinds: Kinds, signature: Signature | None) -> None:
    for (*parents, last), kind, *details in kinds:
        container: Any = root
        for step in parents:
            container = container[step]
        if kind == "annotated":
            container[last] = annotated.from_json(container[last], details[0], signature, last if parents else RESULT)
        else:
            container[last] = builtin_values.from_json(kind, container[last])
