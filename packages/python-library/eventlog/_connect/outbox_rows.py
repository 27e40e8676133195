"""Validates records for an outbox, so that an error leaves the application's transaction usable."""

import re
from collections.abc import Iterable, Mapping

from eventlog import _core
from eventlog._base.arguments import Bytes, check_name
from eventlog._base.errors import Error
from eventlog._connect.dead_letters import Event
from eventlog._topics.items import Item, split

_MAX_RECORD_BYTES = 1 << 20
_RECORD_OVERHEAD_BYTES = 100  # includes the header `id`
_HEADER_OVERHEAD_BYTES = 6
_TOPIC = re.compile(r"(?!__|\.\.?$)[a-zA-Z0-9._-]{1,249}")


def to_rows(topic: str, items: Iterable[Item], millis: int) -> list[Event]:
    if not _TOPIC.fullmatch(check_name(topic, "topic")):
        raise ValueError(f"{topic!r} is not a valid topic name")
    rows = []
    for key, value, headers in map(split, items):
        pairs = () if headers is None else list(headers.items() if isinstance(headers, Mapping) else headers)
        _core.Draft(value, key, pairs or None, None, None, None)  # validates the types
        stored_key = None if key is None else _to_bytes(key)
        stored_value = None if isinstance(value, _core.Delete) else _to_bytes(value)
        size = len(stored_key or b"") + len(stored_value or b"") + _RECORD_OVERHEAD_BYTES
        encoded = []
        for name, text in pairs:
            encoded.append(pair := (_to_bytes(name), _to_bytes(text)))
            size += len(pair[0]) + len(pair[1]) + _HEADER_OVERHEAD_BYTES
        if size > _MAX_RECORD_BYTES:
            raise Error(f"the record has about {size} bytes, but the limit is {_MAX_RECORD_BYTES}", "RECORD_TOO_LARGE")
        rows.append(Event(topic, -1, 0, stored_key, stored_value, encoded, millis))
    return rows


def _to_bytes(text: Bytes) -> bytes:
    return text.encode("utf-8", "surrogateescape") if isinstance(text, str) else bytes(text)
