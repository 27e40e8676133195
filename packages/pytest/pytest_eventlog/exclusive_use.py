"""Detects tests that use one broker concurrently, because the reset before one would erase the other's records."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from tempfile import gettempdir
from zlib import crc32

_tests: dict[str, tuple[str]] = {}  # the running test, by broker address
__tracebackhide__ = True  # pytest then points at the line of the test


@contextmanager
def use_exclusively(address: str, test: str) -> Iterator[None]:
    """Reserves the broker for a test. Raises RuntimeError if a test in any thread or process has reserved it."""
    claim = (test,)  # compared by identity, because one test may run in several threads
    if (running := _tests.setdefault(address, claim)) is not claim:
        raise _conflict(address, running[0])
    try:
        with _lock_across_processes(address):
            yield
    finally:
        del _tests[address]


def _conflict(address: str, other: str) -> RuntimeError:
    return RuntimeError(
        f"cannot reset the broker at {address}: {other} is using it concurrently, and would lose its records. "
        "Run the tests sequentially, or give each process its own broker (pytest-xdist does by default), "
        "or use the kafka_session fixture, which does not reset, with different topics in each test"
    )


if sys.platform == "win32":

    @contextmanager
    def _lock_across_processes(address: str) -> Iterator[None]:
        """Does nothing: `eventlog serve`, through which processes share a broker, does not run on Windows."""
        yield

else:
    import fcntl

    @cache
    def _lock_file() -> int:
        """Opens the file once, because closing any of its descriptors would release all locks of this process."""
        path = os.path.join(gettempdir(), f"pytest-eventlog-{os.getuid()}.lock")
        return os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)

    def _try_lock(address: str, operation: int) -> bool:
        """Returns False only if another process holds the lock. Tests also run without a temporary folder."""
        try:
            fcntl.lockf(_lock_file(), operation, 1, crc32(address.encode()) >> 1)
        except BlockingIOError:
            return False
        except OSError:
            pass
        return True

    @contextmanager
    def _lock_across_processes(address: str) -> Iterator[None]:
        """Locks one byte per address. Unlike flock, a record lock is not inherited by a forked application."""
        if not _try_lock(address, fcntl.LOCK_EX | fcntl.LOCK_NB):
            raise _conflict(address, "a test in another process")
        try:
            yield
        finally:
            _try_lock(address, fcntl.LOCK_UN)
