"""Makes a worker name the job that ends it with `os._exit`, which runs no exit handler and raises no signal."""

import os
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NoReturn

from eventlog._base.per_process import PerProcess
from eventlog._jobs.job import name_of, running_job, task_of

_exit = os._exit


class _Runs:
    def __init__(self) -> None:
        self.count = 0
        self.lock = threading.Lock()


_runs = PerProcess(_Runs).get  # a forked child starts with none, so it exits normally


def _reporting_exit(status: int) -> NoReturn:
    if (job := running_job.get(None)) is None or _runs().count == 0:
        _exit(status)
    try:  # not through `logging`, whose handlers may buffer or block
        os.write(2, f"eventlog: {name_of(job, task_of(job))} has ended the process with os._exit({status})\n".encode())
    finally:
        _exit(status & 0xFF or 1)


@contextmanager
def reporting_exits() -> Iterator[None]:
    """Replaces `os._exit` while any run is active, unless another library has replaced it since the import."""
    runs = _runs()
    with runs.lock:
        runs.count += 1
        if os._exit is _exit:
            os._exit = _reporting_exit
    try:
        yield
    finally:
        with runs.lock:
            runs.count -= 1
            if runs.count == 0 and os._exit is _reporting_exit:
                os._exit = _exit
