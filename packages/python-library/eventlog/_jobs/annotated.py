"""Stores a value as the JSON of an event, and restores it from the task's annotation."""

import json
from typing import Any

from eventlog._jobs.signature import Place, Signature
from eventlog._serialization import json_codec
from eventlog._serialization.comparison import argument_difference
from eventlog._serialization.unset_fields import find_unset, restore_unset


def to_json(value: object, name: str, hint: Any) -> tuple[Any, dict[str, list[str]]]:
    """Also returns the unset fields of its models. Raises `TypeError` unless the annotation restores it exactly."""
    try:
        decode, text = json_codec.decoder(hint), json_codec.encode(value)
    except TypeError as error:
        raise TypeError(f"{error}; convert {name} to a dataclass, a plain dict or a tuple") from error
    try:
        difference = argument_difference(value, decode(text), name)
    except Exception as error:
        raise TypeError(f"{name} is a {type(value).__name__}, and cannot be read by its annotation") from error
    if difference is not None:
        raise TypeError(difference)
    return json.loads(text), find_unset(value)


def from_json(stored: object, unset: dict[str, list[str]], signature: Signature | None, place: Place) -> object:
    """Raises `ValueError` or `TypeError`."""
    if signature is None:
        raise ValueError("it needs the annotations of its task; import the module that declares the task")
    name, hint = signature.hint(place)
    if hint in (Any, object):
        raise ValueError(f"{name} no longer has the annotation from which it is restored")
    try:
        value = json_codec.decoder(hint)(json.dumps(stored, separators=(",", ":"), ensure_ascii=False))
    except Exception as error:
        raise ValueError(f"{name} does not fit its annotation: {error}") from error
    if unset:
        restore_unset(value, unset)
    return value
