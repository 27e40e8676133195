"""A connection on which eventlog runs its own transactions, whatever the driver."""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext, suppress
from functools import partial
from typing import Any, NamedTuple

from eventlog._base.errors import Error
from eventlog._base.waiting import wait
from eventlog._database.kinds import Dialect, is_instance, kind_of
from eventlog._database.own_loop import OwnLoop
from eventlog._database.statements import Rows, Statement, Steps, drive, execute, statement
from eventlog._database.watchdog import Watchdog

ENDS_TRANSACTION = "eventlog ends this transaction: do not commit it or roll it back"

_SQLITE_OK, _SQLITE_DENY, _SQLITE_TRANSACTION = 0, 1, 22
_POSTGRES_IDLE = 0
_NO_CONTEXT = nullcontext()

# A pooler may run each transaction in another session. If this machine dies, the keepalives release its locks.
_START = """SELECT pg_backend_pid(), CAST(extract(epoch FROM pg_postmaster_start_time()) AS text),
    CAST(extract(epoch FROM now()) AS text), current_setting('lock_timeout'),
    set_config('tcp_keepalives_idle', '10', true), set_config('tcp_keepalives_interval', '5', true),
    set_config('tcp_keepalives_count', '4', true)"""

# Our own statements report a lock that is not released. Those of handlers keep the connection's setting.
_LOCK_TIMEOUT = "10s"
_SET_LOCK_TIMEOUT = "SELECT set_config('lock_timeout', CAST(:timeout AS text), true)"

# Behind a proxy, the server may never learn that a connection is broken, and would keep its locks.
_END_TRANSACTION = """SELECT pg_terminate_backend(pid) FROM pg_stat_get_activity(CAST(:pid AS int))
    WHERE CAST(extract(epoch FROM xact_start) AS text) = :began"""

# A session that is idle although this side waits for it has lost a request or a response.
_HAS_SESSION = """SELECT 1 FROM pg_stat_get_activity(CAST(:pid AS int))
    WHERE CAST(extract(epoch FROM pg_postmaster_start_time()) AS text) = :started
      AND (CAST(:may_idle AS bool) OR (state LIKE 'idle%' AND state_change < now() - interval '15 s') IS NOT TRUE)"""

# PostgreSQL evaluates a cursor WITH HOLD at the commit, so no commit succeeds until this one is closed.
_GUARD = f"DECLARE eventlog_guard CURSOR WITH HOLD FOR SELECT CAST(concat('{ENDS_TRANSACTION}') AS int)"


class FatalError(Error):
    """A retry could repeat effects."""


class HandlerError(Exception):
    """A handler has failed, or the database has rejected its changes. The connection is still usable."""

    def __init__(self, error: Exception) -> None:
        self.error = error
        self.index: int | None = None  # of the item, if the caller knows it


class _BlamingHandlers:
    """Converts exceptions to `HandlerError`. Not a generator, which would cost more per record than an INSERT."""

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if error is None or isinstance(error, FatalError | KeyboardInterrupt | GeneratorExit):
            return
        if isinstance(error, Exception):
            if "not authorized" in str(error):
                error.add_note(ENDS_TRANSACTION)
            raise HandlerError(error) from None
        # For example CancelledError, which would end the thread.
        failure = RuntimeError(f"the handler has raised {error!r}")
        failure.__cause__ = error
        raise HandlerError(failure) from None


blaming_handlers = _BlamingHandlers()


class Session(NamedTuple):
    """Identifies an open transaction in PostgreSQL."""

    pid: int
    server_started: str
    began: str
    lock_timeout: str  # the connection's own


class Link(ABC):
    """Used by one thread at a time. It keeps no state in a PostgreSQL session, which a pooler may share."""

    _runs_commit_hooks = False  # of handlers, during which the session is idle

    def __init__(self, raw: Any, loop: OwnLoop) -> None:
        self.dialect: Dialect = "sqlite" if hasattr(raw, "in_transaction") else "postgres"
        self._raw = raw  # the driver's connection
        self._loop = loop
        self._watchdog: Watchdog | None = None
        self._session: Session | None = None
        self._limits_lock_waits = False  # in the open transaction
        self._is_active = False  # inside `transaction` or `begin`
        self._has_called = False  # a handler has run in the open transaction
        self._is_borrowed = False
        self._is_synchronous = False  # a call has shown that handlers receive a synchronous object
        self._was_notified = False  # during a statement, perhaps of a commit that it did not see

    def watch(self, connect: Callable[[], Link], abandoned: list[Session]) -> None:
        """Makes calls fail if the server vanishes. Only for a connection of PostgreSQL that is not borrowed.

        abandoned: the transactions of the database's links that have failed in this way, which this one ends.
        """
        self._connect, self._abandoned = connect, abandoned
        self._watchdog = Watchdog(self._fileno())
        for session in abandoned.copy():
            self.execute(_END_TRANSACTION, pid=session.pid, began=session.began)
            with suppress(ValueError):  # another thread has ended it too
                abandoned.remove(session)

    def borrow(self) -> None:
        """Declares that the connection is the application's, so `close` leaves it open."""
        self._is_borrowed = True

    def execute(self, sql: str, **parameters: object) -> Rows:
        """Runs a statement (see statements.py) in the open transaction, or in one of its own."""
        return self._run(Statement(sql, parameters))

    def change(self, sql: str, **parameters: object) -> int:
        """Runs an INSERT, UPDATE or DELETE in the open transaction, and returns the number of changed rows."""
        if self.dialect == "postgres":
            return len(self.execute(f"{sql} RETURNING 1", **parameters))
        self.execute(sql, **parameters)  # SQLite has RETURNING only since 3.35
        return int(self.execute("SELECT changes()")[0][0])

    def pragma(self, text: str) -> Any:
        """Runs a PRAGMA of SQLite without beginning a transaction, and returns its first value."""
        if hasattr(self._raw, "execute_fetchall"):  # aiosqlite
            return self._loop.run(self._raw.execute_fetchall(f"PRAGMA {text}"))[0][0]
        return execute(self._raw, statement(f"PRAGMA {text}"))[0][0]

    def run[T](self, steps: Steps[T]) -> T:
        """Runs statements as `execute` does."""
        return drive(steps, self._run)

    @contextmanager
    def transaction(self, *, writes: bool = False) -> Iterator[None]:
        """A transaction for eventlog's statements: READ COMMITTED in PostgreSQL. `writes` takes SQLite's write lock."""
        with self._opened(writes, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED"):
            yield

    @contextmanager
    def begin(self) -> Iterator[None]:
        """A transaction for `call`, which only the end of this block can commit.

        Raises `HandlerError` for every error of the database that follows a call, also at the commit.
        """
        try:
            with self._opened(True, _GUARD), self._guarded(), self._handing_over() as self._handle:
                yield
        except HandlerError:
            self.execute("SELECT 1")  # raises if the cause was a broken connection
            raise

    @contextmanager
    def savepoint(self) -> Iterator[None]:
        """Inside `begin`: undoes the block's calls if it raises `HandlerError`. Later calls need a savepoint too."""
        self._restore_lock_timeout()
        self.execute("SAVEPOINT eventlog_call")
        try:
            with self._handing_over() as self._handle:  # a new session, which keeps no undone objects
                yield
        except HandlerError:
            with suppress(HandlerError):  # see `is_usable`
                self.execute("ROLLBACK TO eventlog_call")
                self.execute("RELEASE eventlog_call")
            raise
        self.execute("RELEASE eventlog_call")

    def is_usable(self) -> bool:
        """Returns whether the transaction can continue after a savepoint's error. An ORM may have abandoned it."""
        try:
            self._flush()
            self.execute("SELECT 1")
        except Exception:
            return False
        return self.is_open()

    def call(
        self, handler: Callable[..., object], *arguments: object, span: AbstractContextManager[object] | None = None
    ) -> None:
        """Calls a handler, which may be `async def`, with the transaction of `begin` and the arguments."""
        self._restore_lock_timeout()
        self._has_called = True
        with self._watching(may_idle=True), blaming_handlers, span or _NO_CONTEXT:
            self._call(handler, arguments)
            self._flush()
            if not self.is_open():
                raise FatalError(f"a handler has ended its transaction, but {ENDS_TRANSACTION}")

    def is_open(self) -> bool:
        """Returns whether the connection is in a transaction."""
        if self.dialect == "sqlite":
            return bool(self._raw.in_transaction)
        if hasattr(self._raw, "is_in_transaction"):
            return bool(self._raw.is_in_transaction())
        return bool(self._raw.info.transaction_status != _POSTGRES_IDLE)

    def listen(self, channel: str) -> bool:
        """Makes PostgreSQL's notifications end `wait`. Returns False, and does nothing, behind a pooler."""
        kind = kind_of(self._raw)
        with self.transaction():
            own = self._raw.get_server_pid() if kind == "asyncpg" else self._raw.info.backend_pid
            if self._session is None or self._session.pid != own:
                return False
            if kind == "asyncpg":
                with self._watching():
                    self._loop.run(self._raw.add_listener(channel, self._note_notification))
                return True
            if kind != "psycopg2":
                self._raw.add_notify_handler(self._note_notification)
            self.execute(f"LISTEN {channel}")
            return True

    def wait(self, wake: int, deadline: float) -> bool:
        """Returns whether PostgreSQL has sent something, or `wake` is readable, by the `monotonic` deadline."""
        if kind_of(self._raw) == "psycopg2" and self._raw.notifies:
            self._raw.notifies.clear()
            return True
        was_notified, self._was_notified = self._was_notified, False
        return was_notified or wait([wake, self._fileno()], deadline)

    def close(self) -> None:
        try:
            with self._watching():
                self._close()
        finally:
            if self._watchdog is not None:
                self._watchdog.close()
            self._loop.close()

    @abstractmethod
    def _execute(self, step: Statement) -> Rows: ...

    @abstractmethod
    def _transaction(self, writes: bool) -> AbstractContextManager[object]:
        """Commits, or rolls back after an exception."""

    @abstractmethod
    def _close(self) -> None: ...

    def _handing_over(self) -> AbstractContextManager[Any]:
        """Returns the object that handlers receive."""
        return nullcontext(self._raw)

    def _call(self, handler: Callable[..., object], arguments: tuple[object, ...]) -> None:
        result = handler(self._handle, *arguments)
        if result is not None and isinstance(result, Awaitable):
            self._loop.run(result)
        elif not self._is_synchronous:
            if hasattr(self._handle, "__aenter__") or is_instance(self._handle, "asyncpg", "Connection"):
                raise TypeError(f"with an asynchronous database, the handler must be `async def`, not {handler!r}")
            self._is_synchronous = True

    def _flush(self) -> None:  # noqa: B027
        """Sends the changes that an ORM has buffered, and raises if it has abandoned the transaction."""

    def _denies(self, operation: str | None) -> bool:
        """Returns whether SQLite rejects a handler's BEGIN, COMMIT or ROLLBACK."""
        return True

    def _note_notification(self, *_: object) -> None:
        self._was_notified = True

    def _run(self, step: Statement) -> Rows:
        if self._is_active:
            with self._watching(), blaming_handlers if self._has_called else nullcontext():
                return self._execute(step)
        with self.transaction():
            return self._run(step)

    @contextmanager
    def _opened(self, writes: bool, first_in_postgres: str) -> Iterator[None]:
        if self._is_borrowed and self.is_open():
            raise RuntimeError("the connection has an open transaction: commit it or roll it back first")
        transaction = self._transaction(writes)
        try:
            with self._watching():
                transaction.__enter__()
            self._is_active = True
            try:
                if self.dialect == "postgres":
                    self.execute(first_in_postgres)
                    self._limits_lock_waits = self._watchdog is not None
                    limit = f", set_config('lock_timeout', '{_LOCK_TIMEOUT}', true)" if self._limits_lock_waits else ""
                    self._session = Session(*self.execute(_START + limit)[0][:4])
                yield
            except BaseException as error:
                with self._watching():
                    transaction.__exit__(type(error), error, error.__traceback__)
                raise
            may_idle = self._has_called and self._runs_commit_hooks
            with self._watching(may_idle=may_idle), blaming_handlers if self._has_called else nullcontext():
                transaction.__exit__(None, None, None)
        finally:
            if self._session is not None and self._watchdog is not None and self._watchdog.has_fired:
                self._abandoned.append(self._session)
            self._session, self._is_active, self._has_called = None, False, False

    def _restore_lock_timeout(self) -> None:
        if self._limits_lock_waits and self._session is not None:
            self._limits_lock_waits = False
            self.execute(_SET_LOCK_TIMEOUT, timeout=self._session.lock_timeout)

    @contextmanager
    def _guarded(self) -> Iterator[None]:
        if self.dialect == "postgres":
            yield
            self.execute("CLOSE eventlog_guard")
            return
        self._authorize(
            lambda kind, name, *_: _SQLITE_DENY if kind == _SQLITE_TRANSACTION and self._denies(name) else _SQLITE_OK
        )
        try:
            yield
        finally:
            self._authorize(None)

    def _authorize(self, authorizer: Callable[..., int] | None) -> None:
        if isinstance(result := self._raw.set_authorizer(authorizer), Awaitable):  # of aiosqlite
            self._loop.run(result)

    def _watching(self, *, may_idle: bool = False) -> AbstractContextManager[None]:
        if self._watchdog is None:
            return _NO_CONTEXT
        session = self._session
        return self._watchdog.watching(None if session is None else partial(self._has_session, session, may_idle))

    def _has_session(self, session: Session, may_idle: bool) -> bool:
        with closing(self._connect()) as other:
            return bool(other.execute(_HAS_SESSION, may_idle=may_idle, pid=session.pid, started=session.server_started))

    def _fileno(self) -> int:
        if kind_of(self._raw) == "asyncpg":  # it has no public way
            return int(self._raw._transport.get_extra_info("socket").fileno())  # noqa: SLF001
        return int(self._raw.fileno())
