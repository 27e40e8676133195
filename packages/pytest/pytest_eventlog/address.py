"""Reserves an address, so that applications can read it before a broker listens on it."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from socket import SO_REUSEADDR, SOL_SOCKET, socket
from threading import Lock

_HOST = "127.0.0.1"
_MAX_BROKERS = 8  # per start, each with its own port

_ports: list[socket] = []
_is_taken = Lock()


@cache
def reserved_address() -> str:
    """Returns the address of this process's next broker, which is reused after that broker exits."""
    while len(_ports) < _MAX_BROKERS:
        port = socket()
        try:
            port.bind((_HOST, _ports[-1].getsockname()[1] + 1 if _ports else 0))
        except (OSError, OverflowError):  # several brokers need consecutive ports
            port.close()
            while _ports:
                _ports.pop().close()
            continue
        # A broker can now listen on this port, but the system will not assign it to another socket.
        port.setsockopt(SOL_SOCKET, SO_REUSEADDR, 1)
        _ports.append(port)
    return f"{_HOST}:{_ports[0].getsockname()[1]}"


@contextmanager
def take_address(brokers: int) -> Iterator[dict[str, str]]:
    """Yields the environment that makes `eventlog serve` listen on the reserved address, if that is free."""
    if brokers > len(_ports) or not _is_taken.acquire(blocking=False):
        yield {}
        return
    try:
        if sys.platform != "linux":  # only Linux lets a broker listen on a port that is still bound
            for port in _ports:
                port.close()
        yield {"EVENTLOG_LISTEN": reserved_address()}
    finally:
        _is_taken.release()
