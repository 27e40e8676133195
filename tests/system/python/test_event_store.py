# mypy: allow-untyped-defs, allow-untyped-calls, allow-incomplete-defs
"""Tests of the event store. event_store_faults.py has those with several workers."""

import asyncio
import enum
import sqlite3
import sys
import threading
import time
from collections import defaultdict
from contextlib import closing
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from importlib.util import find_spec
from pathlib import Path
from uuid import UUID, uuid4
from zoneinfo import ZoneInfo

import pytest

import eventlog
from databases import Database
from eventlog import Erasure, Filter, RawEvent
from processes import LONG, Processes, eventually


@eventlog.event(tags=lambda e: [f"customer:{e.customer}"])
@dataclass(frozen=True)
class Deposited:
    customer: str
    cents: int


@eventlog.event(
    version=3,
    renamed_from=["Debited"],
    upcast={
        1: lambda old: {"euros": old["amount"]},
        2: lambda old: {"cents": old["euros"] * 100},
    },
)
@dataclass(frozen=True)
class Withdrawn:
    cents: int


def evolve(balance, e):
    return balance + (e.cents if isinstance(e, Deposited) else -e.cents)


def withdraw(balance, cents):
    if balance < cents:
        raise ValueError("insufficient funds")
    return Withdrawn(cents)


def cents(events):
    return [e.data.cents for e in events]


@pytest.fixture
def store(log: eventlog.Log) -> eventlog.EventStore:
    return log.event_store("bank")


def test_commands_are_decided_once_on_the_current_state(store: eventlog.EventStore) -> None:
    accounts = store.aggregates("account", int, evolve)
    first = accounts.append(7, Deposited("ann", 900), expected_version=eventlog.NEW, metadata={"correlation_id": "r"})
    [cause] = store.read(Deposited, tags=["customer:ann", "category:account"])
    done = accounts.execute(7, withdraw, 500, command_id="81", caused_by=cause)
    assert accounts.execute(7, withdraw, 500, command_id="81") == (done.position, True)
    with pytest.raises(ValueError, match="insufficient funds"):
        accounts.execute(7, withdraw, 500)
    with pytest.raises(eventlog.Conflict) as conflict:
        accounts.execute(7, withdraw, 1, expected_version=first.position)
    assert conflict.value.offset == done.position == store.version("account-7")
    assert accounts.load_with_version(7) == (400, done.position)
    assert (accounts.load(7, at=first.position), accounts.load(7, at=datetime(2000, 1, 1, tzinfo=UTC))) == (900, 0)
    [last] = store.read(backwards=True, limit=1)
    assert (last.raw, last.command_id) == (b'{"cents":500}', "81")
    assert last.metadata == {"correlation_id": "r", "causation_id": "0"}
    assert (store.streams(), store.types("W")) == ({"account-7": 2}, {"Withdrawn": 1})


def test_threads_never_exceed_a_limit_across_streams(log: eventlog.Log, store: eventlog.EventStore) -> None:
    queue = log.queue("mails")
    welcome = queue.task(name="welcome")(lambda student: None)

    def enroll(tx: eventlog.Transaction) -> None:
        last = tx.last("Enrolled", tags=["course:1"])
        if len(tx.read("Enrolled", tags=["course:1"])) < 20:
            tx.append(RawEvent("Enrolled", str(int(last.raw) + 1 if last else 1)), tags=["course:1"])
            tx.put(welcome, "ann")

    threads = [threading.Thread(target=lambda: [store.execute(enroll) for _ in range(8)]) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert [int(e.raw) for e in store.read()] == list(range(1, 21))
    assert len(list(log.read("mails"))) == 20
    with pytest.raises(eventlog.Conflict):
        store.append(RawEvent("Closed"), fail_if=Filter("Enrolled"), after=18)


def test_a_handler_that_is_misused_stores_nothing(store: eventlog.EventStore) -> None:
    async def coroutine(tx):
        pass

    def interrupted(tx):
        tx.append(Withdrawn(1))
        raise KeyboardInterrupt

    escaped: list[eventlog.Transaction] = []
    store.execute(escaped.append)
    for call, error, message in [
        (lambda: escaped[0].append(Withdrawn(1)), RuntimeError, "until that returns"),
        (lambda: store.execute(coroutine), TypeError, "async def"),
        (lambda: store.execute(lambda tx: coroutine(None)), TypeError, "coroutine"),
        (lambda: store.execute(interrupted), KeyboardInterrupt, None),
        (lambda: store.execute(lambda tx: store.version("a")), eventlog.Error, "tx.read"),
        (lambda: store.append({"cents": 1}), TypeError, "@eventlog.event"),
        (lambda: store.append(Withdrawn(1), tags="ann"), TypeError, "list of str"),  # type: ignore[arg-type]
        (lambda: store.append(Withdrawn(1), metadata={"n": 1}), TypeError, "a str"),  # type: ignore[dict-item]
        (lambda: list(store.read(stream="")), ValueError, "empty"),
        (lambda: store.read(Withdrawn, stream=None), TypeError, "omit it"),  # type: ignore[call-overload]
        (lambda: eventlog.event(version=3, upcast={2: dict}), ValueError, "version 1 could not be read"),
        (lambda: eventlog.event(name="Withdrawn")(Line), ValueError, "same type name"),
    ]:
        with pytest.raises(error, match=message):
            call()
    assert store.head == -1


@dataclass
class Basket:
    items: list[int] = field(default_factory=list)
    applied = 0

    def apply(self, e) -> None:
        self.items.append(e.cents)
        Basket.applied += 1


def test_states_are_cached_and_saved_but_never_shared(store: eventlog.EventStore) -> None:
    def baskets():
        return store.aggregates("basket", Basket, snapshot_every=1500, snapshot_format="Basket/1")

    def load(aggregates):
        Basket.applied = 0
        state = aggregates.load(1)
        size = len(state.items)
        state.items.clear()
        return size, Basket.applied

    cached = baskets()
    store.append(*[Withdrawn(1)] * 2500, Deposited("ann", 2), stream="basket-1")
    assert (load(cached), load(cached), load(baskets())) == ((2501, 2501), (2501, 0), (2501, 0))
    assert store.erase(tag="customer:ann", within=timedelta(days=1)) == 1
    assert load(cached) == (2500, 2500)
    assert (store.erase(tag="typo"), store.overdue_erasures()) == (0, [])


class Color(enum.Enum):
    RED = "red"


@dataclass(frozen=True)
class Line:
    price: Decimal
    parts: tuple[Line, ...] = ()


@eventlog.event
@dataclass
class Everything:
    id: UUID
    at: datetime | None
    lines: dict[int, list[Line]]
    color: Color
    raw: bytes
    labels: frozenset[str]
    wait: timedelta


def test_annotations_restore_the_types_that_json_lacks(store: eventlog.EventStore) -> None:
    lines = {1: [Line(Decimal("1.10"), (Line(Decimal(2)),))]}
    event = Everything(uuid4(), datetime.now(UTC), lines, Color.RED, b"\xff", frozenset("ab"), timedelta(seconds=1.5))
    store.append(event)
    assert [e.data for e in store.read()] == [event]


def test_a_pydantic_model_is_read_as_it_was_written_or_is_not_stored(store: eventlog.EventStore) -> None:
    pytest.importorskip("pydantic")
    import pydantic

    @eventlog.event
    class Priced(pydantic.BaseModel):
        price: Decimal = pydantic.Field(alias="Price")

    @eventlog.event
    class Secret(pydantic.BaseModel):
        token: pydantic.SecretStr

    store.append(priced := Priced(Price=Decimal("0.1")))
    with pytest.raises(ValueError, match=r"Secret\.token would be read with another value"):
        store.append(priced, Secret(token=pydantic.SecretStr("x")))
    assert [e.data for e in store.read()] == [priced]


@eventlog.event
@dataclass
class Generated:
    sizes: list[int]
    at: datetime
    id: UUID = field(default_factory=uuid4, init=False)


@dataclass(frozen=True)
class GiftLine(Line):
    note: str = ""


def test_an_event_is_read_as_it_was_written_or_is_not_stored(store: eventlog.EventStore) -> None:
    repeated_hour = datetime(2026, 10, 25, 2, 30, fold=1, tzinfo=ZoneInfo("Europe/Berlin"))
    store.append(written := Generated((1, 2), repeated_hour))  # type: ignore[arg-type]
    (read,) = store.read(Generated)
    assert (read.data.sizes, read.data.id, read.data.at.timestamp()) == ([1, 2], written.id, repeated_hour.timestamp())
    valid = Everything(uuid4(), None, {}, Color.RED, b"", frozenset(), timedelta())
    for event, says in [
        (replace(valid, lines={1: [GiftLine(Decimal(1))]}), r"lines\[1\]\[0\] is a GiftLine"),
        (replace(valid, wait=None), "it cannot be read"),  # type: ignore[arg-type]
    ]:
        with pytest.raises(ValueError, match=says):
            store.append(valid, event)
    assert store.head == 0


@dataclass
class HiddenAttribute:
    total: int = 0

    def __post_init__(self):
        self.seen = []

    def apply(self, e):
        self.seen.append(e.cents)
        self.total = sum(self.seen)


@dataclass
class OtherContainer:
    counts: dict[int, int] = field(default_factory=lambda: defaultdict(int))

    def apply(self, e):
        self.counts[e.cents] += 1


@dataclass
class SharedPart:
    all: list[list[int]] = field(default_factory=list)
    last: list[int] = field(default_factory=list)

    def apply(self, e):
        self.all = self.all or [self.last]
        self.last.append(e.cents)


@dataclass(frozen=True)
class Immutable:
    total: int = 0

    def apply(self, e):
        return Immutable(self.total + e.cents)


@pytest.mark.parametrize("kind", [HiddenAttribute, OtherContainer, SharedPart, Immutable])
def test_a_snapshot_never_changes_a_state(store: eventlog.EventStore, caplog: pytest.LogCaptureFixture, kind) -> None:
    saving = store.aggregates("a", kind, snapshot_every=2, snapshot_format="1", cached_states=0)
    saving.append(1, Withdrawn(1), Withdrawn(5))
    saving.load(1)
    assert ("cannot save a snapshot of a-1: state." in caplog.text) == (kind is not Immutable)
    saving.append(1, Withdrawn(9))
    assert saving.load(1) == store.aggregates("a", kind).load(1) != kind()


def test_a_command_id_is_not_used_up_by_a_handler_that_returns_its_events(store: eventlog.EventStore) -> None:
    with pytest.raises(TypeError, match="call tx.append"):
        store.execute(lambda tx: [Withdrawn(1)], command_id="c")
    store.append(Withdrawn(1))
    assert store.append(Withdrawn(2), command_id="c", fail_if=[]) == (1, False)


def test_old_versions_are_upcast_and_unknown_ones_name_their_position(store: eventlog.EventStore) -> None:
    old = [RawEvent("Debited", f'{{"amount": {n}}}') for n in (0, 2, 5)]
    store.append(*old, RawEvent("Frozen"), RawEvent("Withdrawn", "{}", schema_version=4), stream="account-1")
    *known, newer = store.read(Withdrawn)
    assert cents(known) == [0, 200, 500]
    with pytest.raises(ValueError, match="position 4 .* up to 3"):
        _ = newer.data
    assert store.aggregates("account", int, evolve, skip_unknown_types=True).load(1, at=3) == -700
    with pytest.raises(ValueError, match="position 3"):
        store.aggregates("account", int, evolve).load(1)


def test_a_subscription_continues_at_the_first_commit_that_is_not_done(store: eventlog.EventStore) -> None:
    store.append(Withdrawn(1))
    store.append(Withdrawn(2), Withdrawn(3))
    store.append(Deposited("ann", 9))
    with store.subscribe("view", Withdrawn, timeout=0) as subscription:
        assert [e.position for e, _ in zip(subscription, range(2), strict=False)] == [0, 1]
        with pytest.raises(eventlog.Error, match="already open"):
            store.subscribe("view")
        standby = store.subscribe("view", Withdrawn, standby=True, timeout=0)
        assert list(standby) == []
    with standby:
        assert cents(standby) == [2, 3]
        assert store.lags() == {"view": 0}
        store.erase(tag="customer:ann")
        with pytest.raises(eventlog.Error, match="on_erase"):
            list(standby)
    with pytest.raises(TimeoutError):
        store.wait_for("view", store.head, 0)
    erased: list[Erasure] = []
    with store.subscribe("view", on_erase=erased.append, timeout=0) as subscription:
        assert (list(subscription), erased) == ([], [Erasure(None, "customer:ann")])


def test_async_loops_wait_for_async_commands_and_end_at_close(store: eventlog.EventStore) -> None:
    accounts = store.aggregates("account", int, evolve)

    async def main() -> list[int]:
        async def follow() -> list[int]:
            return [e.data.cents async for e in subscription]

        async with store.subscribe("view", Withdrawn) as subscription:
            follower = asyncio.create_task(follow())
            await store.aexecute(lambda tx: tx.append_to(accounts, 1, Deposited("ann", 9)))
            for amount in (1, 2):
                position = (await accounts.aexecute(1, withdraw, amount)).position
                await asyncio.to_thread(store.wait_for, "view", position, LONG)
            await asyncio.to_thread(subscription.close)
            return [*await follower, await accounts.aload(1)]

    assert asyncio.run(main()) == [1, 2, 6]


def test_a_view_is_rolled_back_with_its_checkpoint_and_detects_a_restore(directory: Path, tmp_path: Path) -> None:
    def follow(log, act=lambda e: None):
        with log.event_store("bank").subscribe("view", checkpoint=db, timeout=0, page_size=2) as subscription:
            for e in subscription:
                db.execute("INSERT INTO moves VALUES (?)", [e.data.cents])
                act(e)
        return [row[0] for row in db.execute("SELECT * FROM moves")]

    with closing(sqlite3.connect(tmp_path / "view.db")) as db, eventlog.open(directory) as log:
        db.execute("CREATE TABLE moves(cents)")
        for amount in range(4):
            log.event_store("bank").append(Withdrawn(amount))
            if amount == 1:
                log.backup(tmp_path / "backup")
        with pytest.raises(ZeroDivisionError):
            follow(log, lambda e: 1 / (e.position - 3))
        with pytest.raises(sqlite3.DatabaseError, match="not authorized"):
            follow(log, lambda e: db.commit())
        assert follow(log) == follow(log) == [0, 1, 2, 3]
        eventlog.restore(tmp_path / "backup", tmp_path / "restored")
        with eventlog.open(tmp_path / "restored") as restored, pytest.raises(eventlog.Error) as error:
            restored.event_store("bank").append(*[Withdrawn(9)] * 5)
            follow(restored)
        assert (error.value.reason, error.value.offset) == ("LOG_TRUNCATED", 1)


def insert(connection, e):
    connection.execute(f"INSERT INTO moves VALUES ({e.data.cents})")


def test_an_emptied_view_is_rebuilt_before_catch_up_returns(store: eventlog.EventStore, database: Database) -> None:
    def empty():
        with database.transaction() as connection:
            connection.execute("DELETE FROM eventlog_checkpoints WHERE name = 'bank/moves'")
            connection.execute("DELETE FROM moves")

    database.sql("CREATE TABLE moves(cents int)")
    store.append(*[Withdrawn(1)] * 50)
    for _ in range(2):
        with store.projection("moves", database=database, apply=insert) as projection:
            for _ in range(2):
                projection.catch_up(LONG)
                assert len(database.sql("SELECT * FROM moves")) == 50
                empty()
            eventually(lambda: database.sql("SELECT * FROM moves"))
        empty()


def test_stores_do_not_share_a_checkpoint(log: eventlog.Log, store: eventlog.EventStore, database: Database) -> None:
    database.sql("CREATE TABLE moves(cents int)")
    with eventlog.memory() as second_log:
        for each in (store, second_log.event_store("shop")):
            each.append(Withdrawn(1))
            with each.projection("moves", database=database, apply=insert) as projection:
                projection.catch_up(LONG)
    assert len(database.sql("SELECT * FROM moves")) == 2
    with pytest.raises(ValueError, match="in use for bank"):
        log.event_store("shop").projection("moves", database=database, apply=insert)


def test_a_slow_page_is_split_between_commits(store: eventlog.EventStore, database: Database) -> None:
    def apply(connection, e):
        if e.data.cents == 0:
            time.sleep(0.6)
        elif e.data.cents == 2:
            committed.append(store.lags()["moves"])
            if len(committed) == 1:
                sys.exit()
        insert(connection, e)

    committed: list[int] = []
    database.sql("CREATE TABLE moves(cents int)")
    store.append(Withdrawn(0), Withdrawn(1))
    store.append(Withdrawn(2))
    with store.projection("moves", database=database, apply=apply) as projection:
        projection.catch_up(LONG)
    assert (committed, database.sql("SELECT * FROM moves")) == ([1, 1], [(0,), (1,), (2,)])


COUNTERS = """
        import dataclasses, warnings
        @eventlog.event
        @dataclasses.dataclass
        class Counted:
            number: int
        log = eventlog.open(sys.argv[1])
        store = log.event_store('s')
        counters = store.aggregates('counter', int, lambda count, e: count + 1)
"""


@pytest.mark.skipif(sys.platform == "win32", reason="needs fork")
def test_the_open_log_finishes_the_erasure_of_a_forked_child(processes: Processes) -> None:
    parent = processes.start(f"""{COUNTERS}
        import time
        warnings.simplefilter('ignore', DeprecationWarning)  # about forking with threads
        counters.execute(1, Counted)
        store.erase(stream='other', within=3600)
        if os.fork() == 0:
            store.erase(stream='counter-1', within=0)
            sys.exit()
        os.wait()
        while store.overdue_erasures():
            time.sleep(0.01)
        print(store.erasure_error)
        """)
    assert parent.finish() == (0, "None\n")


@pytest.mark.skipif(sys.platform == "win32", reason="needs fork")
def test_a_forked_child_uses_the_store_but_not_its_subscriptions(processes: Processes) -> None:
    parent = processes.start(f"""{COUNTERS}
        warnings.simplefilter('ignore', DeprecationWarning)  # about forking with threads
        counters.execute(1, Counted)
        events = store.subscribe('g', timeout=0)
        if os.fork() == 0:
            try:
                list(events)
            except eventlog.Error as error:
                print(error.reason)
            counters.execute(1, Counted)
            sys.exit()
        os.wait()
        counters.execute(1, Counted)
        print(*(e.data.number for e in events))
        """)
    assert parent.finish() == (0, "FORKED\n0 1 2\n")


@pytest.mark.skipif(not find_spec("gevent"), reason="gevent is not installed")
def test_greenlets_run_commands_that_yield_beside_a_subscription(directory: Path, processes: Processes) -> None:
    code = f"""if True:
        from gevent import joinall, monkey, spawn; monkey.patch_all()
        import itertools, sys, time, eventlog
        {COUNTERS}
        def count(current):
            time.sleep(0.001)
            return Counted(current)
        reader = spawn(lambda: [e.data.number for e in itertools.islice(store.subscribe('g'), 20)])
        joinall([spawn(counters.execute, 1, count) for _ in range(20)], raise_error=True)
        print(reader.get() == list(range(20)), counters.load(1))
        """
    assert processes.run(sys.executable, "-c", code, directory).finish() == (0, "True 20\n")
