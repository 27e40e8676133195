"""A task receives what a direct call would pass, or `put` raises."""

import random
from collections import Counter, defaultdict
from dataclasses import dataclass, field, make_dataclass
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, IntEnum, StrEnum
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID

import pytest
from freezegun import freeze_time
from pydantic import BaseModel, SecretStr

import eventlog
from eventlog import Log
from processes import dead_reasons

if TYPE_CHECKING:
    from fractions import Fraction


class Color(Enum):
    RED = "red"


class Size(IntEnum):
    SMALL = 1


class Plan(StrEnum):
    FREE = "free"


class Point(NamedTuple):
    x: int


@dataclass
class Item:
    name: str
    tags: set[str] = field(default_factory=set)


@dataclass
class Gift(Item):
    pass


class Change(BaseModel):
    name: str | None = None
    price: Decimal | None = None


class Login(BaseModel):
    password: SecretStr


LEAVES: list[tuple[Any, list[Any]]] = [
    (str, ["", "1", "ä\0"]),
    (int, [0, -7, 10**30]),
    (float, [1.0, -0.0, 1e300]),
    (bool, [True, False]),
    (bytes, [b"", b"\xff"]),
    (UUID, [UUID(int=7)]),
    (Decimal, [Decimal("1.10")]),
    (date, [date(2026, 2, 28)]),
    (datetime, [datetime(2026, 1, 1, 12, 0, 0, 5), datetime(2026, 1, 1, tzinfo=UTC)]),
    (time, [time(4, 30)]),
    (timedelta, [timedelta(seconds=1.5)]),
    (Color, [Color.RED]),
    (Size, [Size.SMALL]),
    (Plan, [Plan.FREE]),
]
OBJECTS: list[tuple[Any, list[Any]]] = [
    (Item, [Item("lamp", {"new"})]),
    (Change, [Change(), Change(name=None), Change(price=Decimal(3))]),
]
MISFITS = [Gift("pen"), Point(1), Counter("a"), defaultdict(list), Plan.FREE, {1: 2, "1": 3}, (1,), {Size.SMALL}]


def random_value(rng: random.Random, depth: int) -> tuple[Any, Any]:
    """Returns an annotation and a value, which sometimes does not fit it."""
    kind, values = rng.choice(LEAVES + OBJECTS)
    if depth == 0:
        return kind, rng.choice(MISFITS if rng.random() < 0.1 else values)
    hint, value = random_value(rng, depth - 1)
    key_hint, keys = rng.choice(LEAVES[:2] * 9 + LEAVES)
    holder = make_dataclass("Holder", [("part", hint)])
    shapes: list[tuple[Any, Any]] = [
        (list[hint], [value, value]),  # type: ignore[valid-type]
        (tuple[hint, kind], (value, values[0])),  # type: ignore[valid-type]
        (dict[key_hint, hint], dict.fromkeys(keys, value)),  # type: ignore[valid-type]
        (frozenset[key_hint], frozenset(keys[:1])),  # type: ignore[valid-type]
        (hint | None, rng.choice([value, None])),
        (holder, holder(value)),
    ]
    return rng.choice(shapes)


def describe(value: Any) -> str:
    """Differs for values that differ in any part or type."""
    if isinstance(value, dict):
        parts = [describe(each) for each in value.items()]
    elif isinstance(value, list | tuple | set | frozenset):
        parts = [describe(each) for each in value]
    elif isinstance(value, BaseModel):
        parts = [describe(vars(value)), *sorted(value.model_fields_set)]
    else:
        parts = [describe(vars(value)) if hasattr(value, "__dataclass_fields__") else repr(value)]
    return f"{type(value).__name__}({', '.join(parts)})"


@pytest.mark.parametrize("capacity", [{"threads": 2}, {"processes": 2}], ids=["threads", "processes"])
def test_random_values_arrive_exactly_or_are_refused(tmp_path: Path, capacity: dict[str, Any]) -> None:
    rng, sent, refused = random.Random(len(str(capacity))), [], 0
    with eventlog.open(tmp_path) as log:
        log.topic("jobs", durability="process")
        jobs = log.queue("jobs", tries=1, timeout=0)
        for number in range(600):
            hint, value = random_value(rng, number % 4)

            def echo(expected: str, value: Any) -> Any:
                assert describe(value) == expected
                return value

            echo.__annotations__ = {} if number % 5 == 0 else {"value": hint, "return": hint}
            task = jobs.task(name=f"echo{number}")(echo).options()
            try:
                ref = task.put(describe(value), value) if number % 3 else task.put(describe(value), value=value)
                sent.append((ref, describe(value)))
            except TypeError:
                refused += 1
        jobs.run(**capacity)
        assert [describe(ref.result(0)) for ref, _ in sent] == [expected for _, expected in sent]
        assert len(sent) > 400 and refused > 20


def test_every_value_that_fits_its_annotation_is_accepted(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)
    for hint, values in LEAVES + OBJECTS:

        def collect(*items: Any, **named: Any) -> None:
            pass

        collect.__annotations__ = {"items": hint, "named": list[hint]}  # type: ignore[valid-type]
        ref = jobs.task(name=hint.__name__)(collect).options().put(*values, all=values)
        assert describe([ref.args, ref.kwargs]) == describe([values, {"all": values}])


def test_a_refusal_names_the_parameter_and_stores_nothing(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)

    @jobs.task
    def order(item: Item | None = None, login: Login | None = None, note: Any = None, sizes: set[int] = set()) -> None:  # noqa: B006
        pass

    cycle: list[object] = []
    cycle.append(cycle)
    cases: list[tuple[dict[str, Any], str]] = [
        ({"item": Gift("pen")}, "item is a Gift, and would be read as a Item"),
        ({"login": Login(password=SecretStr("secret"))}, "login.password would be read with another value"),
        ({"note": Plan.FREE}, "Plan is not JSON.* annotate note"),
        ({"sizes": {Size.SMALL}}, "sizes has an item that is a Size, and would be read as a int"),
        ({"note": cycle}, "contains itself"),
    ]
    for arguments, message in cases:
        with pytest.raises((TypeError, ValueError), match=message):
            order.put(**arguments)
    assert not any(jobs.counts())


def test_an_annotation_that_cannot_be_restored_names_a_remedy(log: Log) -> None:
    @log.queue("jobs").task
    def tally(counts: defaultdict[str, int]) -> None:
        pass

    with pytest.raises(TypeError, match="convert counts to"):
        tally.put(defaultdict(int))


def test_only_the_annotations_that_are_needed_are_evaluated(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)

    @jobs.task
    async def rename(item: Item, share: Fraction | None = None) -> Item:
        return Item(item.name.upper())

    with freeze_time("2030-01-01"):
        frozen = jobs.task(name="at")(lambda at: at).options().put(datetime.now())
    ref = rename.options().put(Item("lamp"))
    jobs.run()
    assert (ref.result(0), frozen.result(0)) == (Item("LAMP"), datetime(2030, 1, 1))


def test_the_uuid_of_a_driver_is_accepted(log: Log) -> None:
    jobs, id = log.queue("jobs", timeout=0), pytest.importorskip("asyncpg.pgproto.pgproto").UUID("7" * 32)
    row = make_dataclass("Row", [("id", UUID)])

    def load(id: Any, row: Any) -> None:
        pass

    load.__annotations__ = {"row": row}
    assert jobs.task(load).options().put(id, row(id)).args == [UUID("7" * 32), row(UUID("7" * 32))]


def test_a_result_of_a_subclass_is_kept_as_an_equal_value(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)
    ref = jobs.task(name="f")(lambda: Counter({Plan.FREE: Point(1)})).options().put()
    jobs.run()
    assert describe(ref.result(0)) == describe({"free": (1,)})


def test_an_annotated_value_is_never_replaced_by_its_json(tmp_path: Path) -> None:
    def pack(item: Item) -> Item:
        return item

    with eventlog.open(tmp_path) as log:
        jobs = log.queue("jobs", timeout=0)
        task = jobs.task(name="pack")(pack).options()
        done = task.put(Item("lamp")).id
        jobs.run()
        task.put(Item("desk"))
    with eventlog.open(tmp_path) as log:
        jobs = log.queue("jobs", timeout=0)
        with pytest.raises(ValueError, match="import the module that declares the task"):
            jobs.job(done).result()
        jobs.task(name="pack")(lambda item: item)
        jobs.run()
        assert "item no longer has the annotation" in dead_reasons(log)[0]


def declare_send(log: Log, module: str, calls: list[str], **options: Any) -> Any:
    names: dict[str, Any] = {"__name__": module, "calls": calls}
    exec("def send(): calls.append(__name__)", names)
    return log.queue("jobs", timeout=0, unknown_task_timeout=3600).task(**options)(names["send"])


@pytest.mark.parametrize(
    ("module", "options", "runs"),
    [("invoices", {}, True), ("newsletter", {}, False), ("moved", {"name": "send"}, True), ("__main__", {}, True)],
)
def test_a_job_runs_only_its_own_function(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, module: str, options: dict[str, str], runs: bool
) -> None:
    calls: list[str] = []
    with eventlog.open(tmp_path) as log:
        declare_send(log, "invoices", calls).put()
    with eventlog.open(tmp_path) as log:
        declare_send(log, module, calls, **options)
        log.run(log.queue("jobs", timeout=0))
        assert (calls, sum(log.queue("jobs").counts())) == (([module], 0) if runs else ([], 1))
    assert ("the one of invoices, not of newsletter" in caplog.text) != runs
