"""eventlog and its alternatives in Python, each configured as its documentation recommends.

`durable` means an fsync for each call. Without it a store survives a kill, but not power loss.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path

KEY = "customer"
VALUE = b"x" * 100


class Store(ABC):
    """Each store imports its package lazily, so that a process's memory reflects only one store."""

    name: str

    @abstractmethod
    def __init__(self, directory: Path, durable: bool) -> None: ...

    @abstractmethod
    def append(self) -> object: ...

    def append_many(self, count: int) -> None:
        """Appends `count` records in one transaction."""
        raise NotImplementedError

    def read(self) -> int:
        """Touches all records, and returns how many there are."""
        raise NotImplementedError

    def prepare_lookup(self) -> Callable[[], object]:
        """Stores a record, and returns a function that looks up the newest record of its key."""
        raise NotImplementedError

    @abstractmethod
    def put_job(self) -> object: ...

    @abstractmethod
    def work(self) -> int:
        """Processes and acknowledges all jobs on this thread, and returns their number."""


class Eventlog(Store):
    name = "eventlog"

    def __init__(self, directory: Path, durable: bool) -> None:
        import eventlog

        self.log = eventlog.open(directory)
        self.topic = self.log.topic("t", durability="disk" if durable else "process")
        self.jobs = self.log.queue("t", timeout=0)
        self.done = 0
        self.task = self.jobs.task(self.count)

    def count(self, text: str) -> None:
        self.done += 1

    def append(self) -> object:
        return self.topic.append(VALUE, key=KEY)

    def append_many(self, count: int) -> None:
        self.topic.extend([(KEY, VALUE)] * count)

    def read(self) -> int:
        return sum(1 for record in self.log.read("t") if record.key and record.value and record.offset >= 0)

    def prepare_lookup(self) -> Callable[[], object]:
        indexed = self.log.topic("indexed", key_index=True)
        indexed.append(VALUE, key=KEY)
        return lambda: indexed.latest(KEY)

    def put_job(self) -> object:
        return self.task.put(VALUE.decode())

    def work(self) -> int:
        self.jobs.run()
        return self.done


class Sqlite(Store):
    name = "sqlite3"

    def __init__(self, directory: Path, durable: bool) -> None:
        import sqlite3

        self.db = sqlite3.connect(directory / "db", isolation_level=None)
        assert self.db.execute("PRAGMA journal_mode = WAL").fetchone() == ("wal",)
        self.db.execute(f"PRAGMA synchronous = {'FULL' if durable else 'OFF'}")
        assert self.db.execute("PRAGMA synchronous").fetchone() == (2 if durable else 0,)
        self.db.execute(
            "CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY, key TEXT, value BLOB, taken INTEGER DEFAULT 0)"
        )

    def append(self) -> object:
        return self.db.execute("INSERT INTO t (key, value) VALUES (?, ?)", (KEY, VALUE))

    def append_many(self, count: int) -> None:
        self.db.execute("BEGIN")
        self.db.executemany("INSERT INTO t (key, value) VALUES (?, ?)", [(KEY, VALUE)] * count)
        self.db.execute("COMMIT")

    def read(self) -> int:
        rows = self.db.execute("SELECT id, key, value FROM t ORDER BY id")
        return sum(1 for number, key, value in rows if key and value and number >= 0)

    def prepare_lookup(self) -> Callable[[], object]:
        self.db.execute("CREATE INDEX by_key ON t (key)")
        self.append()
        newest = "SELECT id, value FROM t WHERE key = ? ORDER BY id DESC LIMIT 1"
        return lambda: self.db.execute(newest, (KEY,)).fetchall()

    def put_job(self) -> object:
        return self.append()

    def work(self) -> int:
        take = "UPDATE t SET taken = 1 WHERE id = (SELECT id FROM t WHERE NOT taken ORDER BY id LIMIT 1) RETURNING *"
        done = 0
        while jobs := self.db.execute(take).fetchall():
            self.db.execute("DELETE FROM t WHERE id = ?", (jobs[0][0],))
            done += 1
        return done


class PersistQueue(Store):
    """persist-queue has no sync setting, so this sets SQLite's on its connections."""

    name = "persist-queue"

    def __init__(self, directory: Path, durable: bool) -> None:
        import persistqueue

        self.queue = persistqueue.SQLiteAckQueue(str(directory))
        for connection in (self.queue._putter, self.queue._getter):
            connection.execute(f"PRAGMA synchronous = {'FULL' if durable else 'OFF'}")

    def append(self) -> object:
        return self.queue.put(VALUE)

    def read(self) -> int:
        return sum(1 for row in self.queue.queue() if row["data"])

    def put_job(self) -> object:
        return self.append()

    def work(self) -> int:
        done = 0
        while self.queue.size:
            self.queue.ack(self.queue.get(block=False))
            done += 1
        return done


class DiskCache(Store):
    """Taking a job removes it, so a killed worker loses it."""

    name = "diskcache"

    def __init__(self, directory: Path, durable: bool) -> None:
        import diskcache

        cache = diskcache.Cache(directory, eviction_policy="none", sqlite_synchronous=2 if durable else 0)
        self.deque = diskcache.Deque.fromcache(cache)

    def append(self) -> object:
        return self.deque.append(VALUE)

    def append_many(self, count: int) -> None:
        with self.deque.transact():
            self.deque.extend([VALUE] * count)

    def read(self) -> int:
        return sum(1 for value in self.deque if value)

    def put_job(self) -> object:
        return self.append()

    def work(self) -> int:
        done = 0
        while self.deque.cache.pull()[1]:
            done += 1
        return done


class Huey(Store):
    """Taking a job removes it, so a killed worker loses it."""

    name = "huey"

    def __init__(self, directory: Path, durable: bool) -> None:
        import huey

        self.huey = huey.SqliteHuey(filename=str(directory / "db"), fsync=durable, results=False)
        self.task = self.huey.task(name="job")(lambda text: None)

    def append(self) -> object:
        return self.huey.storage.enqueue(VALUE)

    def read(self) -> int:
        return sum(1 for value in self.huey.storage.enqueued_items() if value)

    def put_job(self) -> object:
        return self.task(VALUE.decode())

    def work(self) -> int:
        done = 0
        while job := self.huey.dequeue():
            self.huey.execute(job)
            done += 1
        return done


STORES: list[type[Store]] = [Eventlog, Sqlite, PersistQueue, DiskCache, Huey]
