# mypy: allow-untyped-defs, allow-untyped-calls, allow-incomplete-defs
"""A large cached state is copied at most once per command, and always equals a replay of its stream."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

import pytest

import eventlog
from processes import in_thread

LINES = 1000


@eventlog.event
@dataclass
class Shelved:
    item: str
    count: int = 1


@dataclass
class Shelf:
    lines: dict[str, list[int]] = field(default_factory=lambda: {f"item-{n}": [n] for n in range(LINES)})

    def apply(self, e):
        self.lines.setdefault(e.item, []).append(e.count)
        if e.count < 0:
            raise ValueError("negative, after a change")


@pytest.fixture
def store() -> Iterator[eventlog.EventStore]:
    with eventlog.memory() as log:
        yield log.event_store("stock")


def replay(store: eventlog.EventStore, kind: Any = Shelf) -> Any:
    state = kind()
    for each in store.read(stream="shelf-1"):
        state.apply(each.data)
    return state


@dataclass(frozen=True, slots=True)
class Unit:
    name: str


PIECE = Unit("piece")


@dataclass(slots=True)
class Label:
    words: list[str]


class WithOrdinaryMembers(Shelf):
    def __init__(self):
        super().__init__()
        self.labels = [Label(["fragile"]), Label([])]
        self.members = self.labels[0], self.labels[0].words, self, PIECE, NOTHING, (0, 0), Decimal(1)


@pytest.mark.parametrize("kind", [Shelf, WithOrdinaryMembers])
def test_a_command_makes_about_one_copy(store: eventlog.EventStore, kind) -> None:
    class Counted(kind):  # type: ignore[misc]
        instances = 0

        def __new__(cls):
            cls.instances += 1
            return super().__new__(cls)

    shelves = store.aggregates("shelf", Counted)
    for _ in range(100):
        shelves.execute(1, lambda shelf: Shelved("lamp"))
    assert Counted.instances < 120
    Counted.instances = 0
    for _ in range(100):
        shelves.append(1, Shelved("lamp"))
    assert Counted.instances < 20


@dataclass
class WithSet(Shelf):
    """Its `pop` depends on the history of the set, which a copy lacks."""

    free: set[int] = field(default_factory=set)

    def __post_init__(self):
        self.free.update(range(500))
        self.free.difference_update(number for number in range(500) if number % 7)

    def apply(self, e):
        self.free.add(taken := self.free.pop())
        self.lines.setdefault("taken", []).append(taken)
        super().apply(e)


@pytest.mark.parametrize("kind", [Shelf, WithSet])
def test_no_caller_or_failure_changes_the_cached_state(store: eventlog.EventStore, kind) -> None:
    def clear(shelf):
        shelf.lines.clear()
        return Shelved("cleared")

    def conflict_once(shelf, others):
        if others:
            in_thread(lambda: store.append(others.pop(), stream="shelf-1")).result()
        return Shelved("retried", len(shelf.lines.get("other", ())))

    def abort(tx):
        tx.append_to(shelves, 1, Shelved("aborted"))
        tx.load(shelves, 1).lines.clear()
        raise ValueError

    shelves = store.aggregates("shelf", kind)
    steps: list[Any] = [
        lambda: shelves.execute(1, clear),
        lambda: clear(shelves.execute(1, lambda shelf: Shelved("lamp")).result),
        lambda: clear(shelves.load(1)),
        lambda: shelves.append(1, Shelved("lamp"), Shelved("lamp", -1)),
        lambda: shelves.execute(1, conflict_once, [Shelved("other")]),
        lambda: shelves.append(1, Shelved("duplicate"), command_id="a"),
        lambda: store.execute(abort),
        lambda: store.append(Shelved("unchecked"), stream="shelf-1", tags=["unchecked"]),
        lambda: store.erase(tag="unchecked"),
    ]
    for first in steps:
        for second in steps:
            for step in first, second:
                with suppress(ValueError):
                    step()
            assert shelves.load(1) == replay(store, kind)


def test_a_result_is_the_state_after_its_own_command(store: eventlog.EventStore) -> None:
    shelves = store.aggregates("shelf", Shelf)
    commands = [shelves.execute(1, lambda shelf: Shelved("lamp")) for _ in range(20)]
    assert [len(each.result.lines.pop("lamp")) for each in commands] == list(range(1, 21))
    assert shelves.load(1) == replay(store)


@pytest.mark.parametrize("kind", [Shelf, WithSet])
def test_threads_share_no_state(store: eventlog.EventStore, kind) -> None:
    def work():
        for _ in range(20):
            shelves.execute(1, lambda shelf: Shelved("lamp", len(shelf.lines.pop("lamp", ())))).result.lines.clear()

    shelves = store.aggregates("shelf", kind)
    for thread in [in_thread(work) for _ in range(4)]:
        thread.result()
    assert shelves.load(1).lines["lamp"] == list(range(80))


NOTHING = object()


class WithSentinel(Shelf):
    def __init__(self):
        super().__init__()
        self.first = NOTHING

    def apply(self, e):
        super().apply(Shelved("lamp", self.first is NOTHING))


class Phase:
    pass


OPEN = Phase()


class WithConstant(Shelf):
    def __init__(self):
        super().__init__()
        self.phase = OPEN

    def apply(self, e):
        super().apply(Shelved("lamp", self.phase is OPEN))


class WithClosure(Shelf):
    def __init__(self):
        super().__init__()
        self.size = lambda: len(self.lines)

    def apply(self, e):
        super().apply(Shelved(e.item, self.size()))


class Forgetful(Shelf):
    seen = 0

    def apply(self, e):
        self.seen += 1
        super().apply(Shelved(e.item, self.seen))


class WithGetstate(Forgetful):
    def __getstate__(self):
        return {"lines": self.lines}


class WithDeepcopy(Forgetful):
    def __deepcopy__(self, memo):
        return WithDeepcopy({item: list(counts) for item, counts in self.lines.items()})


def with_hidden(constant: object) -> type[Shelf]:
    """Only a closure refers to the constant."""

    class WithHidden(Shelf):
        def __init__(self):
            super().__init__()
            self.phase = constant

        def apply(self, e):
            super().apply(Shelved("lamp", self.phase is constant))

    return WithHidden


class Named:
    def __init__(self):
        self.name = "open"


class Marker:
    pass


KINDS = [WithSentinel, WithConstant, WithClosure, WithGetstate, WithDeepcopy, WithSet]
KINDS += map(with_hidden, [object(), Marker(), Named(), Unit("hidden"), Label([]), [], (1, 2)])


@pytest.mark.parametrize("cached_states", [0, 1])
@pytest.mark.parametrize("kind", KINDS)
def test_a_state_is_exact_even_if_a_copy_would_evolve_differently(
    store: eventlog.EventStore, kind, cached_states: int
) -> None:
    def alternate(tx):
        for _ in range(20):
            tx.append_to(shelves, 1, Shelved("chair"))
            shelf = tx.load(shelves, 1)
        return shelf

    shelves = store.aggregates("shelf", kind, cached_states=cached_states)
    for number in range(5):
        if number % 2 == 0:
            assert store.execute(alternate).result.lines == replay(store, kind).lines
        shelves.append(1, Shelved(f"new-{number}"))
        assert shelves.load(1).lines == replay(store, kind).lines
        assert shelves.execute(1, lambda shelf: Shelved("lamp")).result.lines == replay(store, kind).lines


@pytest.mark.parametrize("constant", [object(), Marker(), Named(), Unit("open"), Decimal(1)], ids=type)
@pytest.mark.parametrize("is_whole_state", [False, True])
def test_a_load_returns_the_constant_itself(store: eventlog.EventStore, constant: object, is_whole_state: bool) -> None:
    shelves = store.aggregates("shelf", object, lambda state, e: constant if is_whole_state else [constant])
    for _ in range(3):
        shelves.append(1, Shelved("lamp"))
        state: Any = shelves.load(1)
        assert (state if is_whole_state else state[0]) is constant


def test_a_state_with_a_set_is_not_replayed(store: eventlog.EventStore) -> None:
    class Counted(WithSet):
        applied = 0

        def apply(self, e):
            Counted.applied += 1
            super().apply(e)

    shelves = store.aggregates("shelf", Counted)
    for _ in range(20):
        assert shelves.execute(1, lambda shelf: Shelved("lamp")).result == shelves.load(1)
    assert Counted.applied == 21  # the first event is checked on a new state


def test_shared_references_and_cycles_survive(store: eventlog.EventStore) -> None:
    class Linked(Shelf):
        def __init__(self):
            super().__init__()
            self.favorite, self.itself = self.lines["item-0"], self

    shelves = store.aggregates("shelf", Linked)
    for number in range(12):
        shelves.append(1, Shelved("item-0"))
        shelf = shelves.load(1)
        assert shelf.itself is shelf and shelf.favorite is shelf.lines["item-0"] and sum(shelf.favorite) == number + 1
