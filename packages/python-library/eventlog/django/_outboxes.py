"""The outboxes through which jobs join the transactions of a project's databases.

Without the option 'database', an outbox is opened only when a job needs it, because other databases may be replicas or
belong to other applications. A topic lists those that are in use, so that workers relay the jobs of exited processes.
"""

import os
import sys
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress

from django.core.exceptions import ImproperlyConfigured
from django.db import DEFAULT_DB_ALIAS, OperationalError, connections, transaction

import eventlog
from eventlog._base.per_process import PerProcess
from eventlog._connect.claims import ClaimRow, is_in_memory
from eventlog._connect.outbox import Outbox
from eventlog._connect.table import DEFAULT_TABLE
from eventlog._database.django_driver import DjangoDriver
from eventlog._database.tables import locate
from eventlog._topics.topic import log_of
from eventlog.django._options import Options, check_supports_outbox, is_under_test

_IN_USE = "django-outboxes"  # the keys are aliases

# A fork pauses only the relays that exist, so it first waits for one that is being opened.
_opening = PerProcess(threading.RLock).get
if sys.platform != "win32":
    os.register_at_fork(before=lambda: _opening().acquire(), after_in_parent=lambda: _opening().release())


class Outboxes:
    def __init__(self, log: eventlog.Log, options: Options) -> None:
        self._log = log
        self._options = options
        # A test's changes are never committed, and its database is replaced in each run.
        is_off = options.uses_memory() or (options.database is None and is_under_test())
        self.aliases = () if is_off else options.outbox_aliases()
        self.named = None if is_off else options.database
        """The database through which all jobs go, also those outside its transactions."""
        self._in_use = log.topic(_IN_USE, key_index=True) if self.aliases and self.named is None else None
        self._opened: dict[str, Outbox] = {}  # by the first alias of the table
        self._for_jobs: dict[str, Outbox] = {}  # by any alias
        self._writable: set[str] = set()

    def main(self) -> Outbox | None:
        """Returns the outbox of the option 'database' or else of the default database, even if another log owns it."""
        if (alias := self.named or DEFAULT_DB_ALIAS) not in self.aliases:
            return None
        self._note_use(alias := self._first_alias(alias))
        return self._open(alias)

    def for_jobs(self, alias: str) -> Outbox:
        """Raises `ImproperlyConfigured` if the jobs would not reach this log."""
        if (outbox := self._for_jobs.get(alias)) is None:
            check_supports_outbox(alias)
            _lock_sqlite(alias)
            outbox = self._open(first := self._first_alias(alias))
            self._note_use(first)  # before the check, so that a worker can carry out an adoption
            self._check_owner(first, outbox)
            self._for_jobs[alias] = outbox
        return outbox

    def check_writable(self, alias: str) -> None:
        """A job joins the last of several transactions when the others have committed, too late for an error."""
        if alias not in self._writable:
            outbox = self.for_jobs(alias)
            with transaction.atomic(alias):
                try:
                    outbox.append(connections[alias], _IN_USE, "")
                except Exception as error:
                    error.add_note(f"If {alias!r} is read-only, omit it from the backend's option 'outboxes'.")
                    raise
                transaction.set_rollback(True, alias)
            self._writable.add(alias)

    def open_used(self) -> list[Outbox]:
        """Starts the relays of the outboxes that any process has used."""
        return [self._open(alias) for alias in self.aliases if alias in self._opened or self._is_used(alias)]

    @contextmanager
    def relaying(self) -> Iterator[None]:
        """Like `open_used`, and also starts the relays of the outboxes that are first used during the block."""
        self.open_used()
        if self._in_use is None:
            yield
            return

        def follow() -> None:
            for _ in uses:
                self.open_used()

        with self._log.read(_IN_USE, until=None) as uses:
            threading.Thread(target=follow, name="eventlog-outboxes", daemon=True).start()
            yield

    def _open(self, alias: str) -> Outbox:
        if alias not in self._opened:
            with _opening():
                if alias not in self._opened:
                    name = None if alias == (self.named or DEFAULT_DB_ALIAS) else _relay_name(alias)
                    self._opened[alias] = self._log.outbox(connections[alias], name=name, relay=self._options.relay)
        return self._opened[alias]

    def _is_used(self, alias: str) -> bool:
        return self._in_use is None or self._in_use.latest(alias) is not None

    def _note_use(self, alias: str) -> None:
        if self._in_use is not None and not self._is_used(alias):
            self._in_use.append("", key=alias)

    def _first_alias(self, alias: str) -> str:
        """Several aliases may reach one table, which must have only one relay."""
        earlier = self.aliases[: self.aliases.index(alias)]
        return next((other for other in earlier if _have_same_table(other, alias)), alias)

    def _check_owner(self, alias: str, outbox: Outbox) -> None:
        """With the option 'database', the jobs may be meant for the log of another host."""
        if self._in_use is None:
            return
        driver = DjangoDriver(connections[alias])
        with closing(driver.join() or driver.connect()) as link, link.transaction():
            claim = ClaimRow(link, locate(link, DEFAULT_TABLE, lambda _: False), "outbox", DEFAULT_TABLE).read()
        if claim is not None and not is_in_memory(claim.owner) and claim.owner != log_of(self._in_use).native.lineage():
            directory = self._options.directory
            raise ImproperlyConfigured(
                f"a job cannot join the transaction of {alias!r}, whose outbox belongs to the log {claim.owner}, not "
                f"to {directory}. If that log is gone, run `eventlog connector adopt {directory} {outbox.name}`. "
                "Otherwise omit the database from the backend's option 'outboxes'"
            )


def _lock_sqlite(alias: str) -> None:
    """Opening an outbox reads in the caller's transaction. After a read, SQLite does not wait for the write lock."""
    if connections[alias].vendor == "sqlite":
        with suppress(OperationalError), connections[alias].cursor() as cursor:  # the table may be missing
            cursor.execute(f"DELETE FROM {DEFAULT_TABLE} WHERE 0")


def _relay_name(alias: str) -> str:
    """Escapes the characters that a name must not contain."""
    letters = (each if each.isascii() and (each.isalnum() or each in "_-") else f".{ord(each):x}." for each in alias)
    return f"django-{''.join(letters)}-outbox"


def _have_same_table(first: str, second: str) -> bool:
    vendor = connections[first].vendor
    names: list[str] = [connections[alias].settings_dict["NAME"] for alias in (first, second)]
    if vendor != connections[second].vendor:
        return False
    if vendor == "sqlite":
        return os.path.realpath(names[0]) == os.path.realpath(names[1])
    return names[0] == names[1] and _postgres_table(first) == _postgres_table(second)


def _postgres_table(alias: str) -> object:
    """The start time identifies the server, whichever host name or pooler leads to it."""
    with closing(DjangoDriver(connections[alias]).connect()) as link, link.transaction():
        [(started,)] = link.execute("SELECT extract(epoch FROM pg_postmaster_start_time())")
        return started, locate(link, DEFAULT_TABLE, lambda _: False)
