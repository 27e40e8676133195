"""The interface of an outbox table. The C++ library uses the same tables and positions."""

from collections.abc import Callable, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple, Protocol

from eventlog import _core
from eventlog._connect.dead_letters import Event
from eventlog._database.link import Link
from eventlog._database.statements import Steps
from eventlog._topics.log_state import LogState

DEFAULT_TABLE = "eventlog_outbox"
MAX_BATCH_ROWS = 1000
MAX_BATCH_BYTES = 4 << 20
IDLE_SECONDS = 1.0  # between the polls of a relay that commits wake
POSITION_TOPIC = "eventlog.source"  # its committed offset has the position as metadata


class Batch(NamedTuple):
    rows: Sequence[Event]
    position: str  # after these rows
    errors: dict[int, str]  # why rows are malformed, by their index


class TableReader(Protocol):
    """The relay's side of a table that it has claimed."""

    @property
    def is_at_start(self) -> bool:
        """Whether it ignores the log's position, and reads all rows that are in the table."""

    def move(self, store: Callable[[Batch], None]) -> bool:
        """Passes the next rows to `store`, once they are durable in the database. Returns False if there are none."""

    def wait(self, wake: int) -> None: ...

    def close(self) -> None:
        """For a log in memory, notes the last row in the claim. The next log discards the rows up to that one."""


class Table(Protocol):
    def prepare(self, *, relays: bool) -> None:
        """Does what should precede the first `insert`, such as creating the table."""

    @property
    def must_prepare(self) -> bool:
        """Whether to call `prepare` again before an `insert`."""

    @property
    def id(self) -> str:
        """The random ID in the claim that `prepare` or `open_reader` has last found or taken, if any."""

    def stored_id(self, link: Link) -> str | None:
        """Reads the ID from the claim, whichever log it names."""

    def open_reader(self, link: Link, position: str, *, adopts: bool) -> TableReader: ...

    def insert(self, rows: Sequence[Event]) -> Steps[None]:
        """The rows have one topic and one timestamp."""

    def uncommitted(self, committed_id: int) -> Steps[list[Event]]:
        """Returns the rows of the open transaction."""

    def committed_id(self) -> int:
        """Returns the argument for `uncommitted`. It may connect to the database."""

    def find(self, topic: str, key: str) -> Steps[Event | None]:
        """Returns a row that `insert` has added, unless it has been relayed."""

    def last_id(self, link: Link, *, relays: bool) -> int | None:
        """Returns the highest ID of a committed row, or 0. None: the table is not ready for this log's relay."""

    def has_backlog(self, link: Link, last_id: int) -> bool: ...

    def backlog(self, link: Link) -> tuple[int, int | None]:
        """Returns the number of unrelayed rows, and the timestamp of the first, in milliseconds."""


def stored_position(log: LogState, name: str) -> str:
    return next((position.metadata for position in log.native.positions(name) if position.topic == POSITION_TOPIC), "")


def to_position(text: str) -> _core.Position:
    return _core.Position(POSITION_TOPIC, 0, 0, -1, text)


def with_id(headers: list[tuple[bytes, bytes | None]], id: str) -> list[tuple[bytes, bytes | None]]:
    for name, _ in headers:
        if name == b"id":
            return headers
    return [*headers, (b"id", id.encode())]


@cache
def read_schema(name: str) -> str:
    return (Path(__file__).parents[1] / "sql" / f"{name}.sql").read_text(encoding="utf-8")
