"""Sends HTTP requests to a broker, unaffected by the mocks that tests install for their application.

Mock libraries replace socket.socket, socket.getaddrinfo or HTTPConnection, but not the _socket module beneath them.
"""

import _socket
import selectors
from contextlib import closing, suppress
from http.client import HTTPException, HTTPResponse
from io import BytesIO

from .process import explain_exit

_READ_BYTES = 1 << 18
__tracebackhide__ = True  # pytest then points at the line of the test


class _Received(BytesIO):
    """The bytes of a response, in the role of the socket that HTTPResponse reads."""

    def makefile(self, _mode: str) -> BytesIO:
        return self


def send_request(address: str, method: str, path: str, body: bytes, timeout_seconds: float) -> tuple[int, bytes]:
    """Returns the status and the body of the response. Raises ConnectionError with the reason if the broker is dead."""
    head = f"{method} {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n"
    try:
        with closing(_connect(address, timeout_seconds)) as connection:
            # The broker may reject a large request before it has read the body. Its response states why.
            with suppress(ConnectionError):
                connection.sendall(head.encode() + body)
            received = _receive_all(connection, timeout_seconds)
        response = HTTPResponse(received)  # type: ignore[arg-type]
        response.begin()
        return response.status, response.read()
    except TimeoutError:
        raise TimeoutError(
            f"{method} {path}: the broker at {address} did not respond within {timeout_seconds:g} s"
        ) from None
    except (OSError, HTTPException) as error:
        reason = explain_exit(address) or f"the broker at {address} is not running, or is unreachable: {error}"
        kind = type(error) if isinstance(error, ConnectionError) else ConnectionError
        raise kind(f"{method} {path}: {reason}") from None


def _connect(address: str, timeout_seconds: float) -> _socket.socket:
    host, _, port = address.rpartition(":")
    failure = OSError(f"{host} has no IP address")
    for family, kind, protocol, _, target in _socket.getaddrinfo(host.strip("[]"), port, 0, _socket.SOCK_STREAM):
        connection = _socket.socket(family, kind, protocol)
        connection.settimeout(timeout_seconds)
        try:
            connection.connect(target)
        except OSError as error:
            connection.close()
            failure = error
        else:
            return connection
    raise failure


def _receive_all(connection: _socket.socket, timeout_seconds: float) -> _Received:
    """Reads until the broker closes the connection. Waits in a selector, so that gevent can run the application."""
    received = _Received()
    with selectors.DefaultSelector() as selector:
        selector.register(connection.fileno(), selectors.EVENT_READ)
        while selector.select(timeout_seconds):
            if not received.write(connection.recv(_READ_BYTES)):
                received.seek(0)
                return received
    raise TimeoutError
