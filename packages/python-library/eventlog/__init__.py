"""An embedded, durable event log: topics, records, groups, job queues and event stores, without a server.

    with eventlog.open("shop") as log:
        orders = log.topic("orders")
        orders.append("placed", key="order-1")  # on disk when this returns

        for record in log.consumer("billing", "orders"):
            print(record.key, record.text)

Rules for the whole package:

- Where bytes are expected, `str` is encoded as UTF-8. Durations are `timedelta` or seconds. Times are `datetime` with a
  time zone; a naive one raises `ValueError`.
- All objects are thread-safe, except `Write`, `Consumer`, `Subscription` and `Transaction`.
- Blocking calls release the GIL. Ctrl-C interrupts a wait for records or for another process.
- In asyncio use `async for`, `async with` and `send`, which never block the event loop, and `asyncio.to_thread` for
  other calls.
- Several processes may have a log open. In a forked child, a log reopens itself, so its topics, queues and tasks keep
  working. The parent's consumers and jobs raise `Error` ("FORKED"), as do logs in memory or with exclusive access.
  None of these objects can be pickled; send `record.value` instead.
- Log events, such as disk failures, are reported to `logging.getLogger("eventlog")`.
"""

from importlib import import_module
from typing import TYPE_CHECKING, Final

from eventlog import _core
from eventlog._api.log import Log, memory, open, restore
from eventlog._base.arguments import Bytes, Durability, Headers, Place, Value
from eventlog._base.errors import Closed, Conflict, Error, NoResult, Reason, Reject, TimeLimitExceeded
from eventlog._base.imports import import_lock
from eventlog._base.public import public
from eventlog._base.time import Duration
from eventlog._core import DELETE, Record
from eventlog._topics.consumer import Consumer
from eventlog._topics.topic import NEW, NO_RECORD, Topic

if TYPE_CHECKING:
    from eventlog._api.queue import Queue
    from eventlog._connect.health import FailingRecord, Health
    from eventlog._connect.inbox import Inbox
    from eventlog._connect.outbox import Backlog, Outbox
    from eventlog._database.opening import Database
    from eventlog._events.aggregates import Aggregates
    from eventlog._events.event import CommandResult, Commit, Erasure, Filter, RawEvent, Recorded, event
    from eventlog._events.projection import Projection
    from eventlog._events.store import EventStore
    from eventlog._events.subscription import Subscription
    from eventlog._events.transaction import Transaction
    from eventlog._jobs.job import Job, current_job
    from eventlog._jobs.job_ref import JobCounts, JobRef, JobState
    from eventlog._jobs.task import Task, TrackedTask
    from eventlog._jobs.write import Write
    from eventlog._worker.attempt import ChildHook, Hook

__version__: Final[str] = _core.VERSION

__all__ = [
    "DELETE",
    "NEW",
    "NO_RECORD",
    "Aggregates",
    "Backlog",
    "Bytes",
    "ChildHook",
    "Closed",
    "CommandResult",
    "Commit",
    "Conflict",
    "Consumer",
    "Database",
    "Durability",
    "Duration",
    "Erasure",
    "Error",
    "EventStore",
    "FailingRecord",
    "Filter",
    "Headers",
    "Health",
    "Hook",
    "Inbox",
    "Job",
    "JobCounts",
    "JobRef",
    "JobState",
    "Log",
    "NoResult",
    "Outbox",
    "Place",
    "Projection",
    "Queue",
    "RawEvent",
    "Reason",
    "Record",
    "Recorded",
    "Reject",
    "Subscription",
    "Task",
    "TimeLimitExceeded",
    "Topic",
    "TrackedTask",
    "Transaction",
    "Value",
    "Write",
    "current_job",
    "event",
    "memory",
    "open",
    "restore",
]

# Loaded on first use; `lazy import` would need Python 3.15. Topics are not, because the log's exit handler must be
# registered before the application's.
_LAZY_NAMES = {
    "eventlog._api.queue": ("Queue",),
    "eventlog._connect.health": ("FailingRecord", "Health"),
    "eventlog._connect.inbox": ("Inbox",),
    "eventlog._connect.outbox": ("Backlog", "Outbox"),
    "eventlog._database.opening": ("Database",),
    "eventlog._events.aggregates": ("Aggregates",),
    "eventlog._events.event": ("CommandResult", "Commit", "Erasure", "Filter", "RawEvent", "Recorded", "event"),
    "eventlog._events.projection": ("Projection",),
    "eventlog._events.store": ("EventStore",),
    "eventlog._events.subscription": ("Subscription",),
    "eventlog._events.transaction": ("Transaction",),
    "eventlog._jobs.job": ("Job", "current_job"),
    "eventlog._jobs.job_ref": ("JobCounts", "JobRef", "JobState"),
    "eventlog._jobs.task": ("Task", "TrackedTask"),
    "eventlog._jobs.write": ("Write",),
    "eventlog._worker.attempt": ("ChildHook", "Hook"),
}

public(Record)

if not TYPE_CHECKING:  # or type checkers would accept any name

    def __getattr__(name: str) -> object:
        for module, names in _LAZY_NAMES.items():
            if name in names:
                with import_lock():
                    value = globals()[name] = getattr(import_module(module), name)
                return value
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
