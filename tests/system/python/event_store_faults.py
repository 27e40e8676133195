# mypy: allow-untyped-defs, allow-untyped-calls, allow-incomplete-defs
"""Four workers execute commands and maintain an SQLite view, through kills, suspensions, erasures and a restore.

Run as a program, this is one worker. EVENTLOG_FAULTS sets the number of faults in each of the two phases.
"""

import os
import random
import signal
import sqlite3
import sys
import time
from collections import Counter
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import eventlog
from processes import LONG, Processes, eventually

FAULTS = int(os.environ.get("EVENTLOG_FAULTS", "12"))


@eventlog.event
@dataclass(frozen=True)
class Counted:
    number: int  # of the event in its stream
    request: str


def connect(folder: Path) -> sqlite3.Connection:
    return sqlite3.connect(folder / "view.db", timeout=LONG)


def start_view(store: eventlog.EventStore, folder: Path) -> eventlog.Projection:
    return store.projection(
        "view",
        database=partial(connect, folder),
        apply=lambda db, e: db.execute("INSERT INTO counts VALUES (?, ?)", (e.stream, e.data.request)),
        erase=lambda db, erasure: db.execute("DELETE FROM counts WHERE stream = ?", [erasure.stream]),
    )


def work(directory: str, folder: Path, worker: str) -> None:
    """Appends each request to a file before it is sent, and repeats the last one after a restart."""
    store = eventlog.open(directory, timeout=LONG).event_store("counts")
    counters = store.aggregates("counter", int, lambda count, e: count + 1, snapshot_every=7, snapshot_format="1")
    start_view(store, folder)
    with open(folder / f"requests-{worker}", "a+", buffering=1) as requests:
        requests.seek(0)
        sent = requests.read().split()
        for number in range(max(len(sent) - 1, 0), sys.maxsize):
            request = f"{worker}.{number}"
            if number >= len(sent):
                print(request, file=requests)
            # Counters 0 and 1 are never erased.
            counters.execute(number % 4, Counted, request, command_id=request)
            time.sleep(0.002)


def disturb(processes: Processes, directory: Path, folder: Path, phase: str) -> None:
    def start(number: int):
        return processes.run(sys.executable, __file__, directory, folder, f"{phase}{number}")

    choose = random.Random(phase)
    workers = [start(number) for number in range(4)]
    eventually(lambda: len(list(folder.glob(f"requests-{phase}*"))) == 4)
    for fault in range(FAULTS):
        time.sleep(choose.uniform(0.05, 0.3))
        number = choose.randrange(4)
        assert workers[number].poll() is None, workers[number].finish()
        if fault % 3 == 0:
            workers[number].kill()
            workers[number].wait()
            workers[number] = start(number)
        elif fault % 3 == 1:
            workers[number].send_signal(signal.SIGSTOP)
            time.sleep(choose.uniform(0.1, 0.6))
            workers[number].send_signal(signal.SIGCONT)
        else:
            with eventlog.open(directory, timeout=LONG) as log:
                log.event_store("counts").erase(stream=f"counter-{2 + fault % 2}", within=choose.choice([None, 3600]))
    for worker in workers:
        assert worker.poll() is None, worker.finish()
    for worker in workers:
        worker.kill()
    for worker in workers:
        worker.wait()


def check(directory: Path, folder: Path, phase: str) -> None:
    with eventlog.open(directory) as log:
        store = log.event_store("counts")
        events = list(store.read(Counted))
        with start_view(store, folder) as view:
            view.catch_up(LONG)
    with closing(connect(folder)) as db:
        assert db.execute("SELECT * FROM counts ORDER BY rowid").fetchall() == [
            (e.stream, e.data.request) for e in events
        ]
    for stream in {e.stream for e in events}:
        numbers = [e.data.number for e in events if e.stream == stream]
        assert numbers == list(range(len(numbers)))
    stored = Counter(e.data.request for e in events)
    assert set(stored.values()) == {1}
    for file in folder.glob(f"requests-{phase}*"):
        acknowledged = file.read_text().split()[:-1]
        assert [each for number, each in enumerate(acknowledged) if number % 4 < 2 and each not in stored] == []


def test_a_view_matches_the_events_through_faults(tmp_path: Path, directory: Path, processes: Processes) -> None:
    with closing(connect(tmp_path)) as db:
        db.executescript("PRAGMA journal_mode=WAL; CREATE TABLE counts(stream, request)")
    with eventlog.open(directory) as log:
        log.event_store("counts").append(Counted(0, "first"), stream="counter-0")
        log.backup(tmp_path / "backup")
    disturb(processes, directory, tmp_path, "a")
    check(directory, tmp_path, "a")

    restored = tmp_path / "restored"
    eventlog.restore(tmp_path / "backup", restored)
    with eventlog.open(restored) as log, start_view(log.event_store("counts"), tmp_path) as view:
        eventually(lambda: getattr(view.error, "reason", None) == "LOG_TRUNCATED")
    with closing(connect(tmp_path)) as db:
        db.executescript("BEGIN; DELETE FROM counts; DELETE FROM eventlog_checkpoints; COMMIT")
    disturb(processes, restored, tmp_path, "b")
    check(restored, tmp_path, "b")


if __name__ == "__main__":
    work(sys.argv[1], Path(sys.argv[2]), sys.argv[3])
