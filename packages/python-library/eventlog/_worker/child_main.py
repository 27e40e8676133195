"""The program of a worker's child process: it runs the jobs that its parent holds.

The child first sends None, or the `RemoteFailure` of its hook. The parent sends a `Delivery`, or None to end the child.
The child sends any number of `Acknowledgement`s, each answered by an exception or None, and then a result, None or a
`RemoteFailure`.
"""

import os
import signal
import threading
import traceback
from collections.abc import Iterable, Sequence
from contextlib import ExitStack, suppress
from typing import NamedTuple, NoReturn

from eventlog import _core
from eventlog._base.errors import Error, forked
from eventlog._base.time import Duration, from_millis, to_millis, to_seconds
from eventlog._jobs.job import Job
from eventlog._jobs.queue_state import QueueState
from eventlog._worker.attempt import Attempt, Handling, flush_streams
from eventlog._worker.channel import Channel
from eventlog._worker.child_cleanup import own_resources
from eventlog._worker.failure import Failure
from eventlog._worker.remote_error import RemoteError
from eventlog._worker.shutdown import Handler
from eventlog._worker.time_limit import SignalTimeLimit

STOP_SIGNALS = frozenset({signal.SIGINT, signal.SIGTERM})


class Delivery(NamedTuple):
    queue: int  # an index into the queues of the run
    id: str
    tries: int
    partition: int
    offset: int
    millis: int
    key: str | None
    value: bytes | None
    headers: dict[str, bytes]

    @staticmethod
    def of(queue: int, job: Job) -> Delivery:
        key, value = job.key if job.has_key else None, None if job.is_delete else job.value
        millis = to_millis(job.timestamp)
        return Delivery(queue, job.id, job.tries, job.partition, job.offset, millis, key, value, job.headers)


class Acknowledgement(NamedTuple):
    """A call of a method of `Job`."""

    method: str
    args: tuple[object, ...]


class RemoteFailure(NamedTuple):
    reason: str
    error: RemoteError | None
    is_final: bool

    @staticmethod
    def of(failure: Failure) -> RemoteFailure:
        error = None if failure.error is None else RemoteError.of(failure.error)
        failure.release()
        return RemoteFailure(failure.reason, error, failure.is_final)

    def rebuild(self) -> Failure:
        return Failure(self.reason, None if self.error is None else self.error.rebuild(), is_final=self.is_final)


class _RemoteJob(Job):
    def __init__(self, topic: str, delivery: Delivery, channel: Channel) -> None:
        value = _core.DELETE if delivery.value is None and delivery.key is not None else delivery.value or b""
        draft = _core.Draft(value, delivery.key, delivery.headers, from_millis(delivery.millis), None, None)
        _core.Record.__init__(self, _core.make_record(topic, delivery.partition, delivery.offset, draft))
        self._id = delivery.id
        self._tries = delivery.tries
        self._pid = os.getpid()
        self._channel: Channel | None = channel  # None after the try
        self._lock = threading.Lock()

    @property
    def id(self) -> str:
        return self._id

    def done(self) -> None:
        self._ask("done")

    def retry(self, after: Duration = 0) -> None:
        self._ask("retry", to_seconds(after, "after"))

    def reject(self, reason: str) -> None:
        self._ask("reject", str(reason))

    @property
    def _claim(self) -> NoReturn:  # type: ignore[override]
        raise Error("with processes=, the parent holds the job, so a write in the child cannot finish it", "NOT_HELD")

    def _ask(self, method: str, *args: object) -> None:
        if os.getpid() != self._pid:
            raise forked()
        with self._lock:
            if self._channel is None:
                raise Error("the job has already been acknowledged", "NOT_HELD")
            self._channel.send(Acknowledgement(method, args))
            if (error := self._channel.receive()) is not None:
                raise error

    def end(self) -> None:
        with self._lock:
            self._channel = None


def serve(
    channel: Channel, parent: int, mask: Iterable[int], queues: Sequence[QueueState], handling: Handling
) -> NoReturn:
    """`STOP_SIGNALS` are blocked on entry. `mask` is the signal mask for the jobs."""
    status = 1
    try:
        # Ctrl-C then reaches only the parent, which can kill this process with its descendants. In a mere process
        # group, the terminal would stop every program that reads or configures it.
        os.setsid()
        _core.die_with_parent()  # otherwise the job would continue here while another worker retries it
        # A supervisor may send SIGTERM to all processes of the service, and the job must still finish.
        signal.signal(signal.SIGTERM, Handler(None, signal.getsignal(signal.SIGTERM) or signal.SIG_DFL))
        signal.set_wakeup_fd(-1)
        for number in STOP_SIGNALS & signal.sigpending():  # these were meant for the parent
            signal.sigwait([number])
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        with own_resources(), ExitStack() as hook, suppress(EOFError):
            channel.send(_enter_hook(hook, handling))
            while os.getppid() == parent and (delivery := channel.receive()) is not None:
                _run(channel, queues[delivery.queue], delivery, handling)
        status = 0
    except BaseException:
        traceback.print_exc()
    finally:
        flush_streams()
        os._exit(status)


def _enter_hook(stack: ExitStack, handling: Handling) -> RemoteFailure | None:
    try:
        if handling.around_child is not None:
            stack.enter_context(handling.around_child())
    except Exception as error:
        return RemoteFailure.of(Failure.of(error))
    return None


def _run(channel: Channel, queue: QueueState, delivery: Delivery, handling: Handling) -> None:
    job = _RemoteJob(queue.name, delivery, channel)
    attempt = Attempt(queue, job, handling)
    if attempt.time_limit is not None:
        attempt.limit = SignalTimeLimit(attempt.time_limit)
    ending = attempt.run()
    job.end()
    flush_streams()
    channel.send(RemoteFailure.of(ending) if isinstance(ending, Failure) else ending)
