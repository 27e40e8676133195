"""An address that programs can know before a broker listens there."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from socket import SO_REUSEADDR, SOL_SOCKET, socket
from threading import Lock

_HOST = "127.0.0.1"
_MOST_BROKERS = 8  # of one start, each with a port

_ports: list[socket] = []
_is_taken = Lock()


@cache
def reserved_address() -> str:
    """Where the next broker of this process will listen, and the one after it has ended."""
    while len(_ports) < _MOST_BROKERS:
        port = socket()
        try:
            port.bind((_HOST, _ports[-1].getsockname()[1] + 1 if _ports else 0))
        except (OSError, OverflowError):  # several brokers need ports in a row
            port.close()
            while _ports:
                _ports.pop().close()
            continue
        # From now on a broker can listen there, while the system gives the port to nobody else.
        port.setsockopt(SOL_SOCKET, SO_REUSEADDR, 1)
        _ports.append(port)
    return f"{_HOST}:{_ports[0].getsockname()[1]}"


@contextmanager
def take_address(brokers: int) -> Iterator[dict[str, str]]:
    """The environment in which `eventlog serve` listens at the reserved address, if that is free."""
    if brokers > len(_ports) or not _is_taken.acquire(blocking=False):
        yield {}
        return
    try:
        if sys.platform != "linux":  # only there can a broker listen at a port that is kept
            for port in _ports:
                port.close()
        yield {"EVENTLOG_LISTEN": reserved_address()}
    finally:
        _is_taken.release()
