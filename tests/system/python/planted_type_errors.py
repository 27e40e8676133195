"""type_checkers.py expects type checkers to report exactly the lines that end with "wrong". It is never run.

Each suppression is for the project's own run of mypy, and is removed for the test.
"""

import sqlite3
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, assert_type

import eventlog
from eventlog import Filter, Recorded


@dataclass
class Payment:
    cents: int


def tags_of(event: Payment) -> list[str]:
    return [f"cents:{event.cents}"]


@eventlog.event(tags=tags_of)
@dataclass
class Deposited(Payment):
    customer: str


@eventlog.event(tags=lambda e: [*tags_of(e), e.reason])
@dataclass
class Withdrawn(Payment):
    reason: str


@eventlog.event(tags=tags_of)  # type: ignore  # wrong
@dataclass
class Closed:
    pass


def deposit(db: Any, event: Recorded[Deposited]) -> None: ...
def move(db: Any, event: Recorded[Deposited | Withdrawn]) -> None: ...
async def pay(db: Any, event: Recorded[Payment]) -> None: ...
def deposits(db: Any, events: list[Recorded[Deposited]]) -> None: ...
def moves(db: Any, events: Sequence[Recorded[Deposited | Withdrawn]]) -> None: ...
def anything(db: Any, event: Recorded[Any]) -> None: ...
def connect() -> sqlite3.Connection:
    return sqlite3.connect("view.db")


def read(store: eventlog.EventStore, tx: eventlog.Transaction, tags: Sequence[str]) -> None:
    assert_type(Deposited(1, "ann").customer, str)
    assert_type(Withdrawn(1, "rent"), Withdrawn)
    assert_type(next(store.read(Deposited, tags=tags)).data, Deposited)
    assert_type(next(store.read(Deposited, Withdrawn, tags=(tag for tag in tags))).data, Deposited | Withdrawn)
    assert_type(next(store.read(Deposited, "Other", Filter(tags={"a"}))).data, Any)
    print(next(store.read(Deposited, Withdrawn)).data.customer)  # type: ignore  # wrong
    print(tx.read(Deposited, Withdrawn)[0].data.reason)  # type: ignore  # wrong
    if (last := tx.last(Withdrawn)) is not None:
        print(last.data.customer)  # type: ignore  # wrong
    for event in store.subscribe("moves", Deposited, Withdrawn, timeout=0):
        print(event.data.cents)
        print(event.data.reason)  # type: ignore  # wrong
    store.read(Deposited, tags="customer:ann")  # type: ignore  # wrong
    store.append(Deposited(1, "ann"), tags="customer:ann")  # type: ignore  # wrong
    Filter(tags="customer:ann")  # type: ignore  # wrong


def project(store: eventlog.EventStore) -> None:
    store.projection("v", Deposited, database=connect, apply=deposit)
    store.projection("v", Deposited, database=connect, apply=move)
    store.projection("v", Deposited, Withdrawn, database=connect, apply=move)
    store.projection("v", Deposited, Withdrawn, database=connect, apply=pay)
    store.projection("v", Deposited, Withdrawn, database=connect, apply=lambda db, e: e.data.cents)
    store.projection("v", Deposited, database=connect, apply_page=deposits)
    store.projection("v", Deposited, Withdrawn, database=connect, apply_page=moves)
    store.projection("v", Filter(Deposited, tags=["a"]), database=connect, apply=deposit)
    store.projection("v", Deposited, "Other", database=connect, apply=anything)
    store.projection("v", Withdrawn, database=connect, apply=deposit)  # type: ignore  # wrong
    store.projection("v", Deposited, Withdrawn, database=connect, apply=deposit)  # type: ignore  # wrong
    store.projection("v", Deposited, Withdrawn, database=connect, apply_page=deposits)  # type: ignore  # wrong
    store.projection("v", Deposited, database=connect, apply=deposits)  # type: ignore  # wrong
    store.projection("v", Deposited, database=connect, apply=lambda db, e: e.data.reason)  # type: ignore  # wrong
    store.projection("v", Deposited, database=connect, apply=deposit, reset=deposit)  # type: ignore  # wrong
