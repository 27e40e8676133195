"""A log in your own process: topics, records, groups and job queues, without a server.

    with eventlog.open("shop") as log:
        orders = log.topic("orders")
        orders.append("placed", key="order-1")  # on disk when this returns

        for record in log.consumer("billing", "orders"):
            print(record.key, record.text)

Rules for the whole package:

- Where bytes are wanted, `str` is taken as UTF-8. Durations are `timedelta` or seconds. Times are `datetime` with a
  time zone; one without is a `ValueError`.
- Every object can be used by several threads at once, except a `Write` and a `Consumer`.
- Calls that wait let other threads run. Ctrl-C ends a wait for records or for another process.
- In asyncio use `async for`, `async with` and `send`, which never block the event loop, and `asyncio.to_thread` for
  the rest.
- Several processes may have a log open. In a forked child the calls on its parent's objects raise `Error` ("FORKED"),
  and `close` does nothing: open the log there, after the fork. Nothing here can be pickled; send `record.value`.
- What a log has to say by itself, such as a disk that fails, goes to `logging.getLogger("eventlog")`.
"""

from typing import Final

from eventlog import _core
from eventlog._arguments import Bytes, Durability, Headers, Place, Value
from eventlog._consumer import Consumer
from eventlog._core import DELETE, Record
from eventlog._errors import Closed, Conflict, Error, Reason, Reject
from eventlog._job import Job
from eventlog._log import Log, memory, open, restore
from eventlog._queue import Queue
from eventlog._task import Task
from eventlog._time import Duration
from eventlog._topic import NEW, NO_RECORD, Topic
from eventlog._write import Write

__version__: Final[str] = _core.VERSION

__all__ = [
    "DELETE",
    "NEW",
    "NO_RECORD",
    "Bytes",
    "Closed",
    "Conflict",
    "Consumer",
    "Durability",
    "Duration",
    "Error",
    "Headers",
    "Job",
    "Log",
    "Place",
    "Queue",
    "Reason",
    "Record",
    "Reject",
    "Task",
    "Topic",
    "Value",
    "Write",
    "memory",
    "open",
    "restore",
]

# Tracebacks and `help` show the names that users import.
for _kind in (Closed, Conflict, Consumer, Error, Job, Log, Queue, Record, Reject, Task, Topic, Write):
    _kind.__module__ = __name__
