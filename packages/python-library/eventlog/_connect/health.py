"""The health that relays, inboxes and views store in the log."""

from datetime import UTC, datetime
from typing import Literal, NamedTuple, cast, get_args

from eventlog import _core
from eventlog._base.errors import Error, Reason, in_python
from eventlog._base.public import public
from eventlog._topics.log_state import LogState

type _State = Literal["running", "retrying", "stopped", "closed", "lost"]


@public
class FailingRecord(NamedTuple):
    """A record that is being retried. An event has the name of its store as `topic`, and its position as `offset`."""

    topic: str
    partition: int
    offset: int
    tries: int


@public
class Health(NamedTuple):
    """The state of a relay, an inbox, a view or a connector, in whichever process it runs. See `Log.health`."""

    name: str
    kind: str
    """"outbox", "inbox", "view", "source", "sink" or "streams"."""
    state: _State
    """"lost": its process has exited without closing it."""
    is_stuck: bool
    """It is retrying or has stopped, or records are waiting while no process runs it."""
    since: datetime
    error: Error | None
    """Has the first line of the last exception."""
    records: list[FailingRecord]
    lag: int | None
    """None for an outbox, whose backlog is in the database."""


def read_health(log: LogState) -> dict[str, Health]:
    return {
        name: Health(
            name,
            kind,
            cast(_State, state),
            is_stuck,
            datetime.fromtimestamp(millis / 1000, UTC),
            _to_error(error, reason) if error else None,
            [FailingRecord(*record) for record in records],
            lag,
        )
        for name, kind, state, is_stuck, millis, error, reason, records, lag in _core.health(log.native)
    }


def _to_error(message: str, reason: str) -> Error:
    return Error(in_python(message), cast(Reason, reason) if reason in get_args(Reason) else "UNKNOWN")
