# mypy: allow-untyped-defs, allow-untyped-calls, allow-incomplete-defs
"""A stored event is read as it was written, whatever its class does with input."""

import json
from collections.abc import Callable, Iterator
from dataclasses import InitVar, dataclass, field
from datetime import UTC, date, datetime
from decimal import Decimal
from itertools import count
from typing import Annotated, Any, Literal
from uuid import UUID, uuid4

import pytest

import eventlog

pytest.importorskip("pydantic")
pytest.importorskip("msgspec")

import msgspec  # noqa: E402
import pydantic  # noqa: E402

_numbers = count()


class Shelf:
    """Stores events under new names."""

    def __init__(self, store: eventlog.EventStore) -> None:
        self._store = store

    def read(self, kind: type, **stored: object) -> Any:
        eventlog.event(name=(name := f"Shelved{next(_numbers)}"))(kind)
        self._store.append(eventlog.RawEvent(name, json.dumps(stored)))
        return next(self._store.read(name)).data

    def round_trip(self, event: object) -> Any:
        eventlog.event(name=(name := f"Shelved{next(_numbers)}"))(type(event))
        self._store.append(event)
        assert (read := next(self._store.read(name)).data) == event
        return read


@pytest.fixture
def shelf() -> Iterator[Shelf]:
    with eventlog.memory() as log:
        yield Shelf(log.event_store("shop"))


def define(library: str, hints: dict[str, Any], hook: Callable[[Any], None] | None = None, **factories: Any) -> Any:
    """Returns a class that calls `hook` on each new instance."""
    make: Any = {"pydantic": pydantic.Field, "msgspec": msgspec.field}.get(library, field)
    members = {"__annotations__": hints} | {name: make(default_factory=each) for name, each in factories.items()}
    if library == "pydantic":
        if hook is not None:
            members["check"] = pydantic.model_validator(mode="after")(lambda self: hook(self) or self)
        return type("Event", (pydantic.BaseModel,), members)
    if hook is not None:
        members["__post_init__"] = hook
    if library == "msgspec":
        return type("Event", (msgspec.Struct,), members)
    decorate: Any = dataclass if library == "dataclass" else pydantic.dataclasses.dataclass
    return decorate(type("Event", (), members))


libraries = pytest.mark.parametrize("library", ["dataclass", "pydantic", "pydantic dataclass", "msgspec"])


def reject(event: Any) -> None:
    raise ValueError("no longer allowed")


def change(event: Any) -> None:
    event.cents *= 100
    event.notes.insert(0, "converted")


@libraries
def test_a_later_rule_does_not_reject_history(shelf: Shelf, library: str) -> None:
    inner = define(library, {"price": Decimal, "notes": list[str]}, reject, notes=list)
    outer = define(library, {"day": date, "lines": list[inner]}, reject)  # type: ignore[valid-type]
    read = shelf.read(outer, day="2020-01-02", lines=[{"price": "-1.50", "removed": 1}])
    assert (type(read), read.day) == (outer, date(2020, 1, 2))
    assert [(type(each), each.price, each.notes) for each in read.lines] == [(inner, Decimal("-1.50"), [])]
    with pytest.raises(ValueError, match="cannot decode the event"):
        shelf.read(outer, lines=[])
    with pytest.raises(ValueError, match="cannot decode the event"):
        shelf.read(outer, day="never", lines=[])


@libraries
def test_a_conversion_of_input_is_not_repeated(shelf: Shelf, library: str) -> None:
    kind = define(library, {"cents": int, "notes": list[str], "labels": set[str]}, change)
    read = shelf.round_trip(kind(cents=5, notes=[], labels=set("abcdef")))
    assert (read.cents, read.notes) == (500, ["converted"])


@libraries
@pytest.mark.parametrize(("hint", "factory"), [(UUID, uuid4), (date, date.today)])
def test_an_added_field_has_one_value_or_is_an_error(shelf: Shelf, library: str, hint: type, factory: Any) -> None:
    assert shelf.read(define(library, {"sizes": list[int]}, sizes=lambda: [1])).sizes == [1]
    kind = define(library, {"added": hint}, added=factory)
    shelf.round_trip(kind())
    with pytest.raises(ValueError, match="lacks the field added.*upcast"):
        shelf.read(kind)


def test_a_dataclass_keeps_what_it_derives(shelf: Shelf) -> None:
    @dataclass
    class Derived:
        cents: int

        def __post_init__(self):
            self.euros = self.cents / 100

    @dataclass
    class Incomplete:
        secret: InitVar[str]

    assert shelf.round_trip(Derived(250)).euros == 2.5
    with pytest.raises(ValueError, match="cannot be read"):
        shelf.round_trip(Incomplete("x"))


def test_pydantic_constraints_and_validators_apply_only_to_input(shelf: Shelf) -> None:
    class Cat(pydantic.BaseModel):
        type: Literal["cat"]
        lives: int = pydantic.Field(le=9)

    class Dog(pydantic.BaseModel):
        type: Literal["dog"]

    class Strict(pydantic.BaseModel, extra="forbid", strict=True, str_to_lower=True, frozen=True):
        name: str = pydantic.Field(max_length=2, pattern="^x")
        counts: list[pydantic.PositiveInt]
        expires: pydantic.FutureDatetime
        pet: Cat | Dog = pydantic.Field(discriminator="type")
        day: Annotated[date, pydantic.BeforeValidator(date.fromordinal), pydantic.PlainSerializer(date.toordinal)]
        _seen: int = pydantic.PrivateAttr(7)

        @pydantic.field_validator("name", mode="before")
        @classmethod
        def check(cls, name):
            raise ValueError("no longer allowed")

    pet = {"type": "cat", "lives": 10}
    read = shelf.read(Strict, name="ANN", counts=[0], expires="2020-01-02T00:00:00Z", pet=pet, day=1, removed=1)
    assert (read.name, read.counts, read.expires) == ("ANN", [0], datetime(2020, 1, 2, tzinfo=UTC))
    assert (type(read.pet), read.pet.lives, read.day, read._seen) == (Cat, 10, date.min, 7)


def test_pydantic_aliases_and_conversions_are_accepted(shelf: Shelf) -> None:
    class Names(pydantic.RootModel[list[Annotated[str, pydantic.AfterValidator(lambda name: f"Dr. {name}")]]]):
        pass

    class Aliased(pydantic.BaseModel):
        first: int = pydantic.Field(validation_alias="in", serialization_alias="out")
        second: int = pydantic.Field(0, serialization_alias="Second")
        third: int = pydantic.Field(validation_alias=pydantic.AliasPath("nested", 0))
        cents: Annotated[int, pydantic.BeforeValidator(lambda euros: euros * 100)]
        names: Names
        site: pydantic.HttpUrl

    @pydantic.dataclasses.dataclass
    class Linked:
        site: pydantic.HttpUrl
        visits: Annotated[int, pydantic.AfterValidator(lambda visits: visits + 1)]

    shelf.round_trip(Linked(pydantic.HttpUrl("https://example.com"), 1))
    given = {"in": 1, "second": 2, "nested": [3], "cents": 4, "names": ["No"], "site": "https://example.com"}
    assert shelf.round_trip(Aliased.model_validate(given)).names.root == ["Dr. No"]


def test_a_pydantic_validator_may_convert_an_old_format(shelf: Shelf) -> None:
    class Migrating(pydantic.BaseModel):
        sizes: Annotated[list[int], pydantic.BeforeValidator(lambda old: old if isinstance(old, list) else [old])]

    assert shelf.read(Migrating, sizes=4).sizes == [4]


def test_msgspec_constraints_apply_only_to_input(shelf: Shelf) -> None:
    class Card(msgspec.Struct, tag=True, array_like=True):
        digits: Annotated[str, msgspec.Meta(min_length=4)]

    class Cash(msgspec.Struct, tag=True, array_like=True):
        pass

    class Paid(msgspec.Struct, rename="camel", frozen=True, forbid_unknown_fields=True):
        by_size: dict[int, Annotated[int, msgspec.Meta(gt=0)]]
        means: Cash | Card | None
        note: str | msgspec.UnsetType = msgspec.UNSET

    assert shelf.read(Paid, bySize={"1": 0}, means=["Card", "7"], removed=1) == Paid({1: 0}, Card("7"))
    shelf.round_trip(Paid({1: 2}, Cash()))
