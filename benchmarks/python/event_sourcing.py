"""Compares the Python event store with the `eventsourcing` package on SQLite, with an fsync for every command.

A command loads an aggregate of up to nine events, and appends one. Each process has its own aggregates.
"""

import argparse
import multiprocessing
import statistics
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from multiprocessing.synchronize import Barrier
from typing import Any
from uuid import UUID

from eventsourcing.application import Application
from eventsourcing.domain import Aggregate, event

import eventlog

COMMANDS_PER_AGGREGATE = 10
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


def work(system: str, folder: str, names: list[str], barrier: Barrier) -> None:
    send, _ = SYSTEMS[system](folder)
    barrier.wait()
    for name in names:
        send(name)
    barrier.wait()


def measure(system: str, processes: int, commands: int) -> tuple[float, float]:
    """Returns the commands per second, and the events per second of a catch-up read."""
    context, aggregates = multiprocessing.get_context("spawn"), commands // COMMANDS_PER_AGGREGATE // processes
    with tempfile.TemporaryDirectory(dir=".") as folder:
        barrier = context.Barrier(processes + 1)
        workers = []
        for number in range(processes):
            names = [f"{number}.{each}" for each in range(aggregates)]
            workers.append(context.Process(target=work, args=(system, folder, names, barrier)))
            workers[-1].start()
            while barrier.n_waiting <= number:  # one at a time creates SQLite's tables
                assert workers[-1].is_alive()
                time.sleep(0.01)
        barrier.wait()
        start = time.perf_counter()
        barrier.wait(600)
        seconds = time.perf_counter() - start
        for worker in workers:
            worker.join()
        _, read = SYSTEMS[system](folder)
        start = time.perf_counter()
        events = read()
        assert events == aggregates * processes * COMMANDS_PER_AGGREGATE
        return events / seconds, events / (time.perf_counter() - start)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--commands", type=int, default=4000)
    commands = parser.parse_args().commands
    for processes in (1, 4):
        rounds = [{system: measure(system, processes, commands) for system in SYSTEMS} for _ in range(3)]
        for index, row in enumerate(["commands/s", "events/s in a catch-up read"]):
            rates = {system: statistics.median(each[system][index] for each in rounds) for system in SYSTEMS}
            baseline = rates["eventsourcing on SQLite"]
            cells = "; ".join(f"{system} {rate:,.0f} ({rate / baseline:.2f})" for system, rate in rates.items())
            print(f"{processes} processes, {row}: {cells}", flush=True)


if __name__ == "__main__":
    main()
