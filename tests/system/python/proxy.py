"""A proxy for PostgreSQL that can fail without telling its clients."""

import socket
import tempfile
import threading
from contextlib import suppress
from urllib.parse import parse_qsl, urlsplit

from databases import Database


class Proxy:
    def __init__(self, server: str) -> None:
        """`server` is the query of a URL."""
        self._folder = tempfile.TemporaryDirectory()
        self._server = f"{dict(parse_qsl(server))['host']}/.s.PGSQL.5432"
        self._listener = socket.create_server(f"{self._folder.name}/.s.PGSQL.5432", family=socket.AF_UNIX)
        self._pairs: list[tuple[socket.socket, socket.socket]] = []
        self._frozen: set[socket.socket] = set()
        self._freezes_at_commit = False
        self._acceptor = threading.Thread(target=self._accept, daemon=True)
        self._acceptor.start()

    def to(self, database: Database) -> Database:
        return Database(f"postgresql://{urlsplit(database.url).path}?host={self._folder.name}&user=shop")

    def freeze(self) -> None:
        """Drops the data of the current connections, whose sessions continue."""
        self._frozen = {end for pair in self._pairs for end in pair}

    def freeze_at_commit(self) -> None:
        self._freezes_at_commit = True

    def fail_over(self) -> None:
        """Like `freeze`, but ends the sessions."""
        self.freeze()
        for _, server in self._pairs:
            with suppress(OSError):
                server.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)  # a late connection would never be closed
        self._acceptor.join()
        self.fail_over()  # or the sessions would keep their locks while a thread waits in `recv`
        for each in [self._listener, *(end for pair in self._pairs for end in pair)]:
            each.close()
        self._folder.cleanup()

    def _accept(self) -> None:
        with suppress(OSError):
            while client := self._listener.accept()[0]:
                (server := socket.socket(socket.AF_UNIX)).connect(self._server)
                self._pairs.append((client, server))
                for pair in (client, server), (server, client):
                    threading.Thread(target=self._copy, args=pair, daemon=True).start()

    def _copy(self, source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while data := source.recv(65536):
                if self._freezes_at_commit and b"COMMIT" in data and b"COMMITTED" not in data:
                    self._freezes_at_commit = False
                    self.freeze()
                if source not in self._frozen:
                    target.sendall(data)
            if source not in self._frozen:
                target.shutdown(socket.SHUT_WR)
