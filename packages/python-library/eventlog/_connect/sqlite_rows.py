"""Reads the rows of the outbox table in SQLite, and encodes their headers."""

from collections.abc import Sequence
from typing import Any

from eventlog._connect.dead_letters import Event, StoredHeaders
from eventlog._connect.table import Batch, with_id
from eventlog._database.statements import Steps, statement

# Tables of older releases accept timestamps as text.
MILLIS = """CAST(CASE WHEN typeof(timestamp) IN ('integer', 'real') THEN timestamp
    ELSE round((julianday(timestamp) - 2440587.5) * 86400000) END AS INTEGER)"""

# Text is read as a blob, because it may be invalid. It then has the database's encoding.
_SELECT = f"""SELECT id, CAST(topic AS BLOB), CAST(key AS BLOB), typeof(key) = 'blob', CAST(value AS BLOB),
    typeof(value) = 'blob', CAST(headers AS BLOB), typeof(headers) = 'blob', {MILLIS}, token, CAST('a' AS BLOB)
    FROM eventlog_outbox WHERE {{condition}} ORDER BY id"""
_ENCODINGS = {b"a": None, b"a\0": "utf-16-le", b"\0a": "utf-16-be"}

_MEMBERS = """SELECT eventlog_outbox.id, CAST(member.key AS BLOB), CAST(member.value AS BLOB)
    FROM eventlog_outbox, json_each(CASE typeof(headers) WHEN 'text' THEN headers END) AS member
    WHERE eventlog_outbox.id BETWEEN :first AND :last"""


def read_rows(condition: str, **parameters: object) -> Steps[Batch]:
    rows = yield statement(_SELECT.format(condition=condition), **parameters)
    if not rows:
        return Batch([], "", {})
    encoding = _ENCODINGS[rows[0][-1]]
    objects = yield from _read_json_headers(rows, encoding)
    events: list[Event] = []
    errors = {}
    for id, topic, key, is_binary_key, value, is_binary_value, stored, is_binary, time, token, _ in rows:
        try:
            headers = decode_headers(stored) if is_binary else objects.get(id, [])
        except ValueError as error:
            headers, errors[len(events)] = [(b"headers", stored)], str(error)
        events.append(
            Event(
                topic.decode(encoding or "utf-8", errors="replace"),
                -1,
                id,
                key if is_binary_key else _to_utf8(key, encoding),
                value if is_binary_value else _to_utf8(value, encoding),
                with_id(headers, f"{id}-{token.hex()}"),
                None if time is None or time < 0 else time,
            )
        )
    return Batch(events, f"{rows[-1][0]} {rows[-1][-2].hex()}", errors)


def encode_headers(headers: StoredHeaders) -> bytes:
    """Each header is its name, a byte that is 0 if its value is null, and its value. A text follows its length."""
    data = b""
    for name, value in headers:
        data += _with_length(name) + (b"\0" if value is None else b"\1") + _with_length(value or b"")
    return data


def decode_headers(data: bytes) -> list[tuple[bytes, bytes | None]]:
    headers: list[tuple[bytes, bytes | None]] = []
    at = 0
    while at < len(data):
        flag = at + 4 + int.from_bytes(data[at : at + 4], "little")
        end = flag + 5 + int.from_bytes(data[flag + 1 : flag + 5], "little")
        if end > len(data):
            raise ValueError("cannot decode the headers of an outbox row: data is truncated")
        headers.append((data[at + 4 : flag], data[flag + 5 : end] if data[flag] else None))
        at = end
    return headers


def _read_json_headers(
    rows: Sequence[tuple[Any, ...]], encoding: str | None
) -> Steps[dict[int, list[tuple[bytes, bytes | None]]]]:
    """Rows that an application inserts with SQL have their headers as a JSON object. Returns them by row ID."""
    headers: dict[int, list[tuple[bytes, bytes | None]]] = {}
    if ids := [row[0] for row in rows if row[6] is not None and not row[7]]:
        for id, name, value in (yield statement(_MEMBERS, first=ids[0], last=ids[-1])):
            headers.setdefault(id, []).append((_to_utf8(name, encoding) or b"", _to_utf8(value, encoding)))
    return headers


def _to_utf8(text: bytes | None, encoding: str | None) -> bytes | None:
    return text if text is None or encoding is None else text.decode(encoding, errors="replace").encode()


def _with_length(text: bytes | str) -> bytes:
    data = text.encode() if isinstance(text, str) else text
    return len(data).to_bytes(4, "little") + data
