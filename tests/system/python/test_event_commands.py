# mypy: allow-untyped-defs, allow-untyped-calls, allow-incomplete-defs
"""What a command stores can be loaded, and no command is dropped silently."""

import copy
import threading
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

import pytest

import eventlog
from eventlog import RawEvent


@dataclass
class CartEvent:
    item: str


@eventlog.event(tags=lambda e: [f"item:{e.item}"])
@dataclass
class ItemAdded(CartEvent):
    pass


@eventlog.event
@dataclass
class GiftAdded(ItemAdded):
    pass


@eventlog.event(renamed_from=["ItemDropped"])
@dataclass
class ItemRemoved(CartEvent):
    pass


@dataclass
class Cart:
    items: list[str] = field(default_factory=list)
    changes: int = 0

    def apply(self, e):
        self.changes += 1
        (self.items.append if isinstance(e, ItemAdded) else self.items.remove)(e.item)


@dataclass
class LockedCart(Cart):
    """It cannot be copied."""

    lock: Any = field(default_factory=threading.Lock)


@pytest.fixture
def store(log: eventlog.Log) -> eventlog.EventStore:
    return log.event_store("shop")


@pytest.mark.parametrize("kind", [Cart, LockedCart])
def test_an_event_that_cannot_be_applied_is_not_stored(store: eventlog.EventStore, kind) -> None:
    def load_and_append(tx):
        tx.load(carts, 7)
        tx.append(*twice, stream="cart-7")

    carts = store.aggregates("cart", kind)
    carts.append(7, ItemAdded("lamp"))
    twice = [ItemRemoved("lamp")] * 2
    for command in [
        lambda: carts.execute(7, lambda cart: twice),
        lambda: carts.append(7, *twice),
        lambda: carts.append(7, RawEvent("Undeclared")),
        lambda: store.execute(lambda tx: tx.append_to(carts, 7, *twice)),
        lambda: store.execute(load_and_append),
    ]:
        with pytest.raises(ValueError, match="not in list|cannot read it"):
            command()
    assert (store.head, carts.load(7).items, carts.load(7).changes) == (0, ["lamp"], 1)


def test_a_command_returns_its_result_even_if_it_changes_its_copy(store: eventlog.EventStore) -> None:
    def remove(cart):
        cart.apply(event := ItemRemoved("lamp"))
        return event

    def handler(tx):
        tx.append_to(carts, 7, ItemAdded("desk"))
        return tx.load(carts, 7).items

    carts = store.aggregates("cart", Cart)
    carts.append(7, ItemAdded("lamp"))
    assert carts.execute(7, remove, command_id="a").result == Cart([], 2)
    assert store.execute(handler, command_id="b").result == ["desk"]
    assert copy.copy(repeated := carts.execute(7, remove, command_id="a")) == (1, True)
    assert repeated.result == Cart([], 2)
    with pytest.raises(eventlog.Error, match="a duplicate has no result"):
        _ = store.execute(handler, command_id="b").result


def test_a_state_is_copied_as_by_deepcopy(store: eventlog.EventStore) -> None:
    class Service:
        def __deepcopy__(self, memo):
            return self

    @dataclass
    class Local:
        service: object
        counts: dict[str, int] = field(default_factory=lambda: defaultdict(lambda: 10))

        def apply(self, e):
            self.counts[e.item] += 1

    for number, service in enumerate([Service(), len]):
        states = store.aggregates("local", lambda service=service: Local(service))  # type: ignore[misc]
        states.append(number, ItemAdded("lamp"))
        states.load(number).counts.clear()
        state = states.load(number)
        assert (state, state.counts["desk"]) == (Local(service, {"lamp": 11, "desk": 10}), 10)


def test_an_evolve_without_return_stores_nothing(store: eventlog.EventStore) -> None:
    forgetful: Any = store.aggregates("cart", list[str], lambda items, e: items.append(e.item))
    with pytest.raises(TypeError, match="must return the new state"):
        forgetful.append(7, ItemAdded("lamp"))
    assert store.head == -1
    optional = store.aggregates("cart", lambda: None, lambda item, e: None)
    assert optional.execute(7, lambda item: ItemAdded("lamp")).result is None


def test_a_class_selects_its_subclasses(store: eventlog.EventStore) -> None:
    store.append(*(events := [ItemAdded("a"), GiftAdded("b"), ItemRemoved("a")]), RawEvent("Other"))
    assert [e.data for e in store.read(CartEvent)] == events
    assert [e.data for e in store.read(ItemAdded)] == events[:2]


def test_another_command_with_a_known_id_is_an_error(store: eventlog.EventStore) -> None:
    carts = store.aggregates("cart", Cart)
    carts.append(7, ItemAdded("lamp"), command_id="a")
    for command in [
        lambda: carts.append(8, ItemAdded("lamp"), command_id="a"),
        lambda: carts.execute(8, lambda cart: ItemRemoved("lamp"), command_id="a"),
        lambda: carts.execute(7, lambda cart: ItemRemoved("lamp"), command_id="a"),
        lambda: store.execute(lambda tx: tx.append_to(carts, 8, ItemAdded("lamp")), command_id="a"),
        lambda: store.append(ItemAdded("lamp"), command_id="a"),
    ]:
        with pytest.raises(ValueError, match='command ID "a" belongs to the commit at position 0'):
            command()
    assert carts.append(7, ItemAdded("lamp"), command_id="a", expected_version=eventlog.NEW) == (0, True)
    store.append(RawEvent("ItemDropped", '{"item":"lamp"}'), stream="cart-7", command_id="b")
    assert store.append(ItemRemoved("lamp"), stream="cart-7", command_id="b") == (1, True)


def test_an_erasure_invalidates_the_version_of_a_stream(store: eventlog.EventStore) -> None:
    carts = store.aggregates("cart", Cart)
    stale = carts.append(7, ItemAdded("lamp"), ItemAdded("desk")).position
    store.erase(tag="item:lamp")
    with pytest.raises(eventlog.Conflict) as conflict:
        carts.append(7, ItemAdded("rug"), expected_version=stale)
    assert carts.load_with_version(7) == (Cart(["desk"], 1), store.version("cart-7"))
    store.append(ItemAdded("rug"), stream="cart-7", expected_version=conflict.value.offset)


@pytest.mark.parametrize("kind", [Cart, LockedCart])
def test_a_load_includes_the_events_of_its_command(store: eventlog.EventStore, kind) -> None:
    def fill(tx):
        for _ in range(40):
            tx.append_to(carts, 7, ItemAdded(str(len(tx.load(carts, 7).items))))

    carts = store.aggregates("cart", kind)
    carts.append(7, ItemAdded("0"))
    store.execute(fill)
    assert carts.load(7).items == [str(number) for number in range(41)]
