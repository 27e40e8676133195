"""The interface of an outbox table. The C++ library uses the same tables and positions."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple, Protocol

from eventlog import _core
from eventlog._connect.dead_letters import Event
from eventlog._topics.log_state import LogState

MAX_BATCH_ROWS = 1000
MAX_BATCH_BYTES = 4 << 20
POLL_SECONDS = 0.1
POSITION_TOPIC = "eventlog.source"  # its committed offset has the position as metadata


class Batch(NamedTuple):
    rows: Sequence[Event]
    position: str  # after these rows
    errors: dict[int, str]  # why rows are malformed, by their index


class TableReader(Protocol):
    """The relay's connection."""

    def read(self) -> Batch | None:
        """Returns the next rows, once they are durable in the database."""

    def note_stored(self, position: str) -> None: ...
    def wait(self, wake: int) -> None: ...
    def close(self) -> None: ...


class Table(Protocol):
    def create(self, connection: Any) -> None: ...
    def open_reader(self, position: str) -> TableReader: ...
    def insert(self, transaction: Any, row: Event) -> None: ...

    def last_id(self, connection: Any) -> int:
        """Returns the highest ID of a committed row, or 0."""

    def backlog(self, connection: Any, last_id: int) -> tuple[int, int | None]:
        """Returns the number of unrelayed rows up to this ID, and the timestamp of the first, in milliseconds."""

    def has_backlog(self, connection: Any, last_id: int) -> bool: ...

    def find(self, connection: Any, topic: str, key: str) -> Event | None:
        """Returns a row that `insert` has added, unless it has been relayed."""


def stored_position(log: LogState, name: str) -> str:
    return next((position.metadata for position in log.native.positions(name) if position.topic == POSITION_TOPIC), "")


def to_position(text: str) -> _core.Position:
    return _core.Position(POSITION_TOPIC, 0, 0, -1, text)


def with_id(headers: list[tuple[bytes, bytes | None]], id: str) -> list[tuple[bytes, bytes | None]]:
    return headers if any(name == b"id" for name, _ in headers) else [*headers, (b"id", id.encode())]


def read_schema(name: str) -> str:
    return (Path(__file__).parents[1] / "sql" / f"{name}.sql").read_text(encoding="utf-8")
