"""Compares the Python event store with the `eventsourcing` package on SQLite, with an fsync for every command.

A command loads an aggregate of up to nine events, and appends one. Each process has its own aggregates. The systems
take short turns, because the speed of a machine drifts.
"""

import argparse
import itertools
import multiprocessing
import statistics
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from multiprocessing.connection import Connection
from typing import Any
from uuid import UUID

from eventsourcing.application import Application
from eventsourcing.domain import Aggregate, event

import eventlog

COMMANDS_PER_AGGREGATE = 10
AGGREGATES_PER_TURN = 20  # of each process
TEXT = "x" * 100

# Sends the commands of a new aggregate; and reads and decodes all events, and returns their number.
Workloads = tuple[Callable[[str], None], Callable[[], int]]


@eventlog.event
@dataclass(frozen=True)
class Changed:
    text: str


class Entity(Aggregate):
    def __init__(self) -> None:
        self.changes = 1

    @event("Changed")
    def change(self, text: str) -> None:
        self.changes += 1


def open_eventlog(folder: str) -> Workloads:
    store = eventlog.open(f"{folder}/log").event_store("events")
    entities = store.aggregates("entity", int, lambda changes, e: changes + 1)

    def send(name: str) -> None:
        for _ in range(COMMANDS_PER_AGGREGATE):
            entities.execute(name, lambda changes: Changed(TEXT))

    return send, lambda: sum(e.data is not None for e in store.read())


def open_package(module: str, folder: str) -> Workloads:
    env = {"EVENTLOG_DIRECTORY": f"{folder}/log", "SQLITE_DBNAME": f"{folder}/events.db", "SQLITE_LOCK_TIMEOUT": "60"}
    app = Application[UUID](env=env | {"PERSISTENCE_MODULE": module})
    recorder: Any = app.recorder
    if module == "eventsourcing.sqlite":
        with recorder.datastore.transaction(commit=False) as cursor:
            for pragma, expected in (("journal_mode", "wal"), ("synchronous", 2)):
                cursor.execute(f"PRAGMA {pragma}")
                assert cursor.fetchone()[0] == expected

    def send(name: str) -> None:
        app.save(entity := Entity())
        for _ in range(COMMANDS_PER_AGGREGATE - 1):
            entity = app.repository.get(entity.id)
            entity.change(TEXT)
            app.save(entity)

    def read() -> int:
        count = last = 0
        while page := recorder.select_notifications(last + 1, 1000):
            count, last = count + len([app.mapper.to_domain_event(each) for each in page]), page[-1].id
        return count

    return send, read


SYSTEMS: dict[str, Callable[[str], Workloads]] = {
    "eventsourcing on SQLite": partial(open_package, "eventsourcing.sqlite"),
    "eventsourcing on eventlog": partial(open_package, "eventlog.eventsourcing"),
    "Log.event_store": open_eventlog,
}


def serve(system: str, folder: str, requests: Connection) -> None:
    """Sends the commands of the aggregates in each request, or reads all events if it has none."""
    send, read = SYSTEMS[system](folder)
    requests.send(None)
    while (names := requests.recv()) is not None:
        for name in names:
            send(name)
        requests.send(len(names) * COMMANDS_PER_AGGREGATE if names else read())


class Workers(ExitStack):
    """The processes of one system."""

    def __init__(self, system: str, count: int) -> None:
        super().__init__()
        folder, context = self.enter_context(tempfile.TemporaryDirectory(dir=".")), multiprocessing.get_context("spawn")
        self._pipes: list[Connection] = []
        self._numbers = itertools.count()
        self._events = 0
        for _ in range(count):
            ours, theirs = context.Pipe()
            (process := context.Process(target=serve, args=(system, folder, theirs))).start()
            theirs.close()
            ours.recv()  # one at a time creates SQLite's tables
            self.callback(process.join)
            self.callback(ours.send, None)
            self._pipes.append(ours)

    def commands_per_second(self) -> float:
        start = time.perf_counter()
        for pipe in self._pipes:
            pipe.send([str(next(self._numbers)) for _ in range(AGGREGATES_PER_TURN)])
        commands: int = sum(pipe.recv() for pipe in self._pipes)
        self._events += commands
        return commands / (time.perf_counter() - start)

    def events_per_second(self) -> float:
        start = time.perf_counter()
        self._pipes[0].send([])
        assert self._pipes[0].recv() == self._events
        return self._events / (time.perf_counter() - start)


def report(row: str, turns: list[list[float]]) -> None:
    """Prints each system's median rate, and the median of its ratios to the first system in the same turn."""
    cells = []
    for index, system in enumerate(SYSTEMS):
        rate = statistics.median(turn[index] for turn in turns)
        cells.append(f"{system} {rate:,.0f} ({statistics.median(turn[index] / turn[0] for turn in turns):.2f})")
    print(f"{row}: {'; '.join(cells)}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turns", type=int, default=30)
    turns = range(parser.parse_args().turns)
    for count in (1, 4):
        with ExitStack() as stack:
            systems = [stack.enter_context(Workers(system, count)) for system in SYSTEMS]
            report(f"{count} processes, commands/s", [[each.commands_per_second() for each in systems] for _ in turns])
            if count == 1:
                report("events/s in a catch-up read", [[each.events_per_second() for each in systems] for _ in turns])


if __name__ == "__main__":
    main()
