"""A child process that runs jobs for one thread of a worker, which holds them."""

import logging
import math
import os
import signal
import socket
import threading
import time
import warnings
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from functools import partial

from eventlog._base.errors import Error, TimeLimitExceeded, logger
from eventlog._base.per_process import PerProcess
from eventlog._base.waiting import monotonic, wait
from eventlog._jobs.queue_state import QueueState
from eventlog._worker.attempt import Attempt, Handling, flush_streams
from eventlog._worker.channel import Channel
from eventlog._worker.child_main import STOP_SIGNALS, Acknowledgement, Delivery, RemoteFailure, serve
from eventlog._worker.failure import Ending, Failure
from eventlog._worker.time_limit import GRACE_SECONDS

_EXIT_SECONDS = 10.0  # how long a child may take to exit
_fork_lock = PerProcess(threading.Lock)  # keeps the child's end of a channel out of its siblings


class ChildError(Exception):
    """A child process has ended during a job, or has failed to start."""


class Child:
    """The process kills its group when the thread that started it ends, so use it on one thread, except for `kill`."""

    def __init__(self, queues: Sequence[QueueState], handling: Handling, max_jobs: int | None) -> None:
        self._queues = queues
        self._handling = handling
        self._max_jobs = max_jobs
        self._jobs = 0
        self._pid: int | None = None  # None unless it is running
        self._channel: Channel | None = None
        self._exit = ""  # how the last process has ended

    def prepare(self) -> Channel:
        """Starts a process unless one is running that may run another job."""
        if self._channel is not None and self._jobs != self._max_jobs and not self._has_exited():
            return self._channel
        self.close()
        with _fork_lock.get():
            ours, theirs = map(Channel, socket.socketpair())
            self._channel, self._jobs, parent = ours, 0, os.getpid()
            # A signal to the worker's process group would end a child that has not left the group yet.
            mask = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
            try:
                if (pid := _fork()) == 0:
                    ours.close()
                    serve(theirs, parent, mask, self._queues, self._handling)
            finally:
                signal.pthread_sigmask(signal.SIG_SETMASK, mask)
                theirs.close()
        self._pid = pid
        self._await_start(ours)
        return ours

    def run(self, attempt: Attempt) -> Ending:
        channel = self.prepare()  # a process that has died while it was idle costs no try
        self._jobs += 1
        deadline = monotonic() + (attempt.time_limit or math.inf) + GRACE_SECONDS
        await_data = partial(self._await_data, channel, deadline)
        try:
            channel.send(Delivery.of(self._queues.index(attempt.queue), attempt.job))
            while isinstance(message := channel.receive(await_data), Acknowledgement):
                channel.send(_acknowledge(attempt, message))
        except TimeLimitExceeded:
            self._end()
            return Failure.of(TimeLimitExceeded(f"the process was killed {GRACE_SECONDS:g} s after the time limit"))
        except EOFError:
            self._end()
            return Failure.of(ChildError(f"the process that ran the job {self._exit}"))
        ending: Ending = message.rebuild() if isinstance(message, RemoteFailure) else message
        if isinstance(ending, Failure) and ending.is_time_limit and (group := self._pid) is not None:
            self.close()  # the interruption may have left any state behind
            _kill_group(group)
        return ending

    def kill(self) -> None:
        """Kills the process and the processes that its job has started."""
        if (pid := self._pid) is not None:
            _kill_group(pid)
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)  # it may not have created its group yet

    def close(self) -> None:
        """Lets an idle process exit."""
        if self._channel is None:
            return
        with suppress(EOFError):
            self._channel.send(None)
        deadline = monotonic() + _EXIT_SECONDS
        while not self._has_exited() and monotonic() < deadline:
            time.sleep(0.001)
        if self._pid is not None:
            logger.warning("a child process is killed, because it has not exited within %g s", _EXIT_SECONDS)
        self._end()

    def _await_start(self, channel: Channel) -> None:
        """A hook that fails would fail every job, so it ends the run instead."""
        try:
            failure: RemoteFailure | None = channel.receive(partial(self._await_data, channel, math.inf))
        except EOFError:
            self._end()
            raise ChildError(f"a child process {self._exit} before its first job") from None
        if failure is not None:
            self.close()
            raise ChildError(f"around_child has failed: {failure.reason}") from failure.rebuild().error

    def _await_data(self, channel: Channel, deadline: float) -> None:
        while not wait([channel.fileno()], deadline):
            pid = self._pid
            if pid is None or self._has_exited():  # a process that it has forked may keep the channel open
                if pid is not None:
                    _kill_group(pid)
                raise EOFError
            if monotonic() >= deadline:
                raise TimeLimitExceeded

    def _end(self) -> None:
        self.kill()
        self._has_exited(options=0)
        channel, self._channel = self._channel, None
        if channel is not None:
            channel.close()

    def _has_exited(self, options: int = os.WNOHANG) -> bool:
        if self._pid is None:
            return True
        try:
            pid, status = os.waitpid(self._pid, options)
        except ChildProcessError:  # the application has reaped it, or ignores SIGCHLD
            self._exit = "has exited"
        else:
            if pid == 0:
                return False
            code = os.waitstatus_to_exitcode(status)
            self._exit = f"has exited with status {code}"
            if code < 0:
                self._exit = f"was ended by signal {-code} ({signal.strsignal(-code)})"
        self._pid = None
        return True


def _acknowledge(attempt: Attempt, call: Acknowledgement) -> Exception | None:
    try:
        getattr(attempt.job, call.method)(*call.args)
    except (Error, ValueError) as error:
        return error
    return None


def _kill_group(leader: int) -> None:
    with suppress(ProcessLookupError, PermissionError):
        os.killpg(leader, signal.SIGKILL)


def _fork() -> int:
    """Forks while no other thread of the worker is logging, which would leave a stream locked in the child."""
    handlers = {*logger.handlers, *logging.root.handlers, logging.lastResort}
    with ExitStack() as locks, warnings.catch_warnings():
        # The worker's other threads run no task code, and the library's threads are prepared for a fork.
        warnings.filterwarnings("ignore", ".*multi-threaded.*fork", DeprecationWarning)
        for handler in handlers:
            if handler is not None:
                handler.acquire()
                locks.callback(handler.release)
        flush_streams()  # the child would write buffered output again
        if (pid := os.fork()) == 0:
            locks.pop_all()  # `logging` has reset these locks
    return pid
