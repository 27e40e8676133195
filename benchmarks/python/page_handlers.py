"""Compares the CPU time of projections into PostgreSQL with that of a hand-written fold per page.

All three add the amounts of the same events to the balances of 100 accounts. The time is that of this process and of
the whole server, which the benchmark starts. The systems take turns, because the speed of a machine drifts.
"""

import argparse
import os
import statistics
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import psycopg

import eventlog

sys.path.append(str(Path(__file__).parents[2] / "tests/system/python"))
from databases import postgres_server  # type: ignore[attr-defined]  # noqa: E402

PAGE = 1000
ADD_ONE = "UPDATE balances SET cents = cents + %s WHERE account = %s"
ADD_MANY = """UPDATE balances SET cents = cents + amount
    FROM unnest(%s::bigint[], %s::int[]) AS page(amount, id) WHERE account = id"""


@eventlog.event
@dataclass(frozen=True)
class Deposited:
    account: int
    cents: int


def apply(db: Any, event: eventlog.Recorded[Deposited]) -> None:
    db.execute(ADD_ONE, [event.data.cents, event.data.account])


def apply_page(db: Any, events: list[eventlog.Recorded[Deposited]]) -> None:
    sums: Counter[int] = Counter()
    for event in events:
        sums[event.data.account] += event.data.cents
    db.execute(ADD_MANY, [list(sums.values()), list(sums)])


def fold_by_hand(store: eventlog.EventStore, url: str) -> None:
    with psycopg.connect(url) as db:
        after = -1
        while events := list(store.read(Deposited, after=after, limit=PAGE)):
            apply_page(db, events)
            after = events[-1].position
            db.execute("UPDATE own_checkpoint SET position = %s", [after])
            db.commit()


def project(store: eventlog.EventStore, url: str, **handler: Any) -> None:
    database = partial(psycopg.connect, url)
    with store.projection("balances", Deposited, database=database, **handler) as view:
        view.catch_up()
    store.drop_view("balances", database=database)


SYSTEMS: dict[str, Callable[[eventlog.EventStore, str], None]] = {
    "hand-written fold per page": fold_by_hand,
    "projection with apply_page": partial(project, apply_page=apply_page),
    "projection with apply": partial(project, apply=apply),
}


def cpu_seconds(admin: psycopg.Connection[Any]) -> float:
    """Includes the sessions that have ended, which count once the server has reaped them."""
    time.sleep(0.1)
    server = Path(f"/proc/{admin.info.backend_pid}/stat").read_text().split()[3]
    ticks = sum(map(int, Path(f"/proc/{server}/stat").read_text().split()[13:17]))
    return time.process_time() + ticks / os.sysconf("SC_CLK_TCK")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turns", type=int, default=5)
    parser.add_argument("--events", type=int, default=100_000)
    arguments = parser.parse_args()
    with postgres_server() as server, tempfile.TemporaryDirectory(dir=".") as folder, eventlog.open(folder) as log:
        url, store = f"postgresql:///postgres?{server}", log.event_store("bank")
        for first in range(0, arguments.events, 10):
            store.append(*(Deposited(number % 100, 1) for number in range(first, first + 10)))
        admin = psycopg.connect(url, autocommit=True)
        admin.execute("CREATE TABLE own_checkpoint AS SELECT -1::bigint AS position")
        admin.execute("CREATE TABLE balances(account int PRIMARY KEY, cents bigint)")

        def measure(run: Callable[[eventlog.EventStore, str], None]) -> float:
            admin.execute("TRUNCATE balances; INSERT INTO balances SELECT generate_series(0, 99), 0")
            start = cpu_seconds(admin)
            run(store, url)
            seconds = cpu_seconds(admin) - start
            assert admin.execute("SELECT sum(cents) FROM balances").fetchall() == [(store.head + 1,)]
            return seconds * 1e6 / (store.head + 1)

        turns = [[measure(run) for run in SYSTEMS.values()] for _ in range(arguments.turns)]
    for index, system in enumerate(SYSTEMS):
        cost, ratio = (
            statistics.median(each) for each in zip(*((t[index], t[index] / t[0]) for t in turns), strict=True)
        )
        print(f"{system}: {cost:.1f} µs of CPU time per event ({ratio:.2f})")


if __name__ == "__main__":
    main()
