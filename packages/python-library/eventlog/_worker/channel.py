"""Messages between a worker and one of its child processes."""

import errno
import pickle
import socket
from collections.abc import Callable
from typing import Any

_LENGTH_BYTES = 8


class Channel:
    """One end of a socket pair. Its methods raise `EOFError` if the other end is closed."""

    def __init__(self, end: socket.socket) -> None:
        end.setblocking(True)  # regardless of socket.setdefaulttimeout
        self._socket = end
        self._received = bytearray()  # a peer sends its next message only after the answer to the previous one

    def fileno(self) -> int:
        return self._socket.fileno()

    def send(self, message: object) -> None:
        data = pickle.dumps(message)
        try:
            self._socket.sendall(len(data).to_bytes(_LENGTH_BYTES) + data, getattr(socket, "MSG_NOSIGNAL", 0))
        except OSError as error:
            if not isinstance(error, ConnectionError) and error.errno != errno.ENOTCONN:  # the latter on macOS
                raise
            raise EOFError from None

    def receive(self, await_data: Callable[[], None] = lambda: None) -> Any:
        """Calls `await_data` before each read, which would otherwise block."""
        data = self._received
        while len(data) < (end := _LENGTH_BYTES + int.from_bytes(data[:_LENGTH_BYTES])):
            await_data()
            try:
                part = self._socket.recv(1 << 16)
            except ConnectionError:
                part = b""
            if not part:
                raise EOFError
            data += part
        message = pickle.loads(data[_LENGTH_BYTES:end])
        del data[:end]
        return message

    def close(self) -> None:
        self._socket.close()
