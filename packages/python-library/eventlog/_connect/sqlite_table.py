"""The outbox table in SQLite. Row IDs are in commit order, and a position is the last relayed row: "ID TOKEN".

The relay never writes, because that makes the application's deferred transactions fail with SQLITE_BUSY. `insert`
deletes relayed rows instead.
"""

import os
import sys
from contextlib import closing
from typing import Any

from eventlog._base.errors import Error, logger
from eventlog._connect.commit_watch import CommitWatch
from eventlog._connect.database import Driver, execute
from eventlog._connect.dead_letters import Event, StoredHeaders
from eventlog._connect.table import (
    MAX_BATCH_BYTES,
    MAX_BATCH_ROWS,
    POLL_SECONDS,
    Batch,
    read_schema,
    stored_position,
    with_id,
)
from eventlog._topics.log_state import LogState

_INSERT = """INSERT INTO eventlog_outbox(topic, key, value, headers, timestamp)
    VALUES (:topic, :key, :value, :headers, :millis)"""

# Matching the row's random token ensures that nothing is deleted from a different database.
_DELETE = """DELETE FROM eventlog_outbox WHERE id IN (SELECT id FROM eventlog_outbox
    WHERE id < (SELECT id FROM eventlog_outbox WHERE id = :id AND token = :token) ORDER BY id LIMIT 1000)"""

# Tables of older releases accept timestamps as text.
_MILLIS = """CAST(CASE WHEN typeof(timestamp) IN ('integer', 'real') THEN timestamp
    ELSE round((julianday(timestamp) - 2440587.5) * 86400000) END AS INTEGER)"""

_READ = f"""SELECT id, topic,
    CASE typeof(key) WHEN 'blob' THEN key ELSE CAST(key AS TEXT) END,
    CASE typeof(value) WHEN 'blob' THEN value ELSE CAST(value AS TEXT) END,
    headers, typeof(headers) = 'blob', {_MILLIS}, token
    FROM eventlog_outbox WHERE id > ? ORDER BY id LIMIT {MAX_BATCH_ROWS}"""

_CHECK = """SELECT (SELECT token FROM eventlog_outbox WHERE id = :id),
    coalesce((SELECT seq FROM sqlite_sequence WHERE name = 'eventlog_outbox'), 0)"""


class SqliteTable:
    def __init__(self, log: LogState, name: str, driver: Driver) -> None:
        self._log = log
        self._name = name
        self._driver = driver

    def create(self, connection: Any) -> None:
        _check_wal(connection)
        if not execute(connection, "SELECT 1 FROM sqlite_master WHERE name = 'eventlog_outbox'"):
            execute(connection, read_schema("sqlite_outbox"))

    def open_reader(self, position: str) -> "_Reader":
        connection = self._driver.connect()
        try:
            return _Reader(connection, self._name, position)
        except BaseException:
            connection.close()
            raise

    def insert(self, transaction: Any, row: Event) -> None:
        id, token = self._position()
        if id > 0:
            execute(transaction, _DELETE, id=id, token=token)
        headers = _encode_headers(row.headers) or None
        execute(transaction, _INSERT, topic=row.topic, key=row.key, value=row.value, headers=headers, millis=row.millis)

    def last_id(self, connection: Any) -> int:
        return int(execute(connection, "SELECT coalesce(max(id), 0) FROM eventlog_outbox")[0][0])

    def backlog(self, connection: Any, last_id: int) -> tuple[int, int | None]:
        first = f"SELECT id, {_MILLIS} FROM eventlog_outbox WHERE id > :id AND id <= :last ORDER BY id LIMIT 1"
        rows = execute(connection, first, id=self._position()[0], last=last_id)
        return (last_id - rows[0][0] + 1, rows[0][1]) if rows else (0, None)

    def has_backlog(self, connection: Any, last_id: int) -> bool:
        return self.backlog(connection, last_id)[0] > 0

    def find(self, connection: Any, topic: str, key: str) -> Event | None:
        sql = (
            "SELECT id, value, headers, timestamp FROM eventlog_outbox WHERE id > :id AND topic = :topic AND key = :key"
        )
        for id, value, headers, millis in execute(
            connection, sql, id=self._position()[0], topic=topic, key=key.encode()
        ):
            return Event(topic, -1, id, key, value, _decode_headers(headers), millis)
        return None

    def _position(self) -> tuple[int, bytes]:
        return _parse(stored_position(self._log, self._name))


class _Reader:
    def __init__(self, connection: Any, name: str, position: str) -> None:
        self._path = _check_wal(connection)
        connection.text_factory, connection.row_factory = bytes, None
        self._connection = connection
        self._name = name
        self._id, self._token = _parse(position)
        self._check_position(may_be_deleted=False)
        self._files = self._identify_files()
        if self._id == 0:
            self._warn_of_deleted_rows()
        if sys.platform != "win32":  # the application may have just created the -wal file
            _sync(os.path.dirname(self._path), os.O_RDONLY)
        self._watch = CommitWatch(self._path + "-wal")

    def read(self) -> Batch | None:
        if self._identify_files() != self._files:
            raise Error(f"{self._path} was replaced")
        # Read and sync within one transaction, so that a checkpoint cannot overwrite the rows before they are durable.
        self._connection.execute("BEGIN")
        try:
            self._check_position(may_be_deleted=True)
            if (batch := self._read_rows()) is not None:
                # Closing a descriptor of the database or its -shm file would release SQLite's locks. This has none.
                _sync(self._path + "-wal", os.O_RDWR if sys.platform == "win32" else os.O_RDONLY)
            return batch
        finally:
            self._connection.execute("COMMIT")

    def note_stored(self, position: str) -> None:
        self._id, self._token = _parse(position)

    def wait(self, wake: int) -> None:
        self._watch.wait(wake, POLL_SECONDS)

    def close(self) -> None:
        self._watch.close()
        self._connection.close()

    def _read_rows(self) -> Batch | None:
        rows: list[Event] = []
        errors, size, position = {}, 0, ""
        with closing(self._connection.execute(_READ, [self._id])) as cursor:
            for id, topic, key, value, stored, is_binary, time, token in cursor:
                try:
                    headers = (
                        [] if stored is None else _decode_headers(stored) if is_binary else self._from_json(stored)
                    )
                except ValueError as error:
                    headers, errors[len(rows)] = [(b"headers", stored)], str(error)
                headers, position = with_id(headers, f"{id}-{token.hex()}"), f"{id} {token.hex()}"
                millis = None if time is None or time < 0 else time
                rows.append(Event(topic.decode(errors="replace"), -1, id, key, value, headers, millis))
                if (size := size + len(key or b"") + len(value or b"") + len(stored or b"")) >= MAX_BATCH_BYTES:
                    break
        return Batch(rows, position, errors) if rows else None

    def _from_json(self, text: bytes) -> list[tuple[bytes, bytes | None]]:
        members = "SELECT CAST(key AS TEXT), CAST(value AS TEXT) FROM json_each(?)"
        return list(self._connection.execute(members, [text.decode()]))

    def _check_position(self, *, may_be_deleted: bool) -> None:
        [(token, last_id)] = self._connection.execute(_CHECK, {"id": self._id})
        was_deleted = token is None and last_id >= self._id
        if self._id == 0 or token == self._token or (was_deleted and may_be_deleted):
            return
        why = "the database is older: it was restored from a backup, or lost its last transactions"
        if was_deleted:
            why = "that row was deleted: the log was restored from a backup, or the table was emptied"
        raise Error(
            f"{self._path}: the log contains the events up to id {self._id}, but {why}. To send all events now in the "
            f"outbox, including any that the log already contains, close the outbox and delete the group {self._name}",
            "DURABLE_DATA_MISSING",
        )

    def _warn_of_deleted_rows(self) -> None:
        [(first,)] = self._connection.execute("SELECT min(id) FROM eventlog_outbox")
        [(_, last_id)] = self._connection.execute(_CHECK, {"id": 0})
        if (deleted := last_id if first is None else first - 1) > 0:
            logger.warning(
                "this log has no position for %s, but its first %d rows are deleted; their events are missing here if "
                "the log is new or was restored from a backup",
                self._name,
                deleted,
            )

    def _identify_files(self) -> list[tuple[int, int]]:
        return [(file.st_dev, file.st_ino) for file in map(os.stat, [self._path, self._path + "-wal"])]


def _check_wal(connection: Any) -> str:
    """Returns the database's path."""
    path = os.fsdecode(execute(connection, "PRAGMA database_list")[0][2])
    if os.fsdecode(execute(connection, "PRAGMA journal_mode")[0][0]) != "wal":
        raise ValueError(f"{path or 'the database'} must be a file in WAL mode: execute PRAGMA journal_mode=WAL")
    return path


def _parse(position: str) -> tuple[int, bytes]:
    id, _, token = position.partition(" ")
    try:
        return int(id or 0), bytes.fromhex(token)
    except ValueError:
        raise Error("the stored position belongs to another kind of source: choose a new name") from None


def _sync(path: str, flags: int) -> None:
    fd = os.open(path, flags)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


def _encode_headers(headers: StoredHeaders) -> bytes:
    """Each header is its name, a byte that is 0 if its value is null, and its value. A text follows its length."""

    def with_length(text: bytes | str | None) -> bytes:
        data = text.encode() if isinstance(text, str) else text or b""
        return len(data).to_bytes(4, "little") + data

    return b"".join(with_length(name) + bytes([value is not None]) + with_length(value) for name, value in headers)


def _decode_headers(data: bytes) -> list[tuple[bytes, bytes | None]]:
    headers: list[tuple[bytes, bytes | None]] = []
    at = 0
    while at < len(data):
        flag = at + 4 + int.from_bytes(data[at : at + 4], "little")
        end = flag + 5 + int.from_bytes(data[flag + 1 : flag + 5], "little")
        if end > len(data):
            raise ValueError("cannot decode the headers of an outbox row: data is truncated")
        headers.append((data[at + 4 : flag], data[flag + 5 : end] if data[flag] else None))
        at = end
    return headers
