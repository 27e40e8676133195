"""Sends the same random histories to Apache Kafka and to eventlog, and prints where their responses differ."""

import argparse
import itertools
import shutil
import sys
import tempfile
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from brokers import LIBS, make_brokers
from classic_groups import ClassicGroup
from consumer_groups import ConsumerGroup
from history import History
from share_groups import ShareGroup
from transactions import Transactions

KINDS = [Transactions, ClassicGroup, ConsumerGroup, ShareGroup]
ROUND = 40  # histories that run at the same time
RESTART_EVERY = 5  # rounds
SKIPPED = 77
numbers = itertools.count()


def await_coordinators(broker):
    history = History("ready", 0, broker.port, None)
    for kind, key in enumerate(["ready", "ready", "ready:AAAAAAAAAAAAAAAAAAAAAQ:0"]):
        history.call("FindCoordinator", 6, KeyType=kind, CoordinatorKeys=[key])
    history.call("InitProducerId", 4, TransactionalId="ready", TransactionTimeoutMs=1000)
    history.fetch_offsets()
    history.disconnect()


def run_round(broker, seeds, restarts, suffix):
    """Returns the notes of each history."""

    def restart():
        broker.restart()
        await_coordinators(broker)

    barrier = threading.Barrier(len(seeds), restart)

    def run(seed):
        waits = []
        wait = (lambda: waits.append(barrier.wait())) if restarts else None
        history = KINDS[seed % len(KINDS)](f"h{seed}-{suffix}", seed, broker.port, wait)
        try:
            history.run()
        except Exception:
            history.note(broker.name, traceback.format_exc())
            if restarts and not waits:
                barrier.wait()
        return history.notes

    with ThreadPoolExecutor(len(seeds)) as pool:
        return list(pool.map(run, seeds))


def find_differences(brokers, seeds, restarts):
    suffix = next(numbers)
    with ThreadPoolExecutor(len(brokers)) as pool:
        results = pool.map(lambda broker: run_round(broker, seeds, restarts, suffix), brokers)
        return {seed: notes for seed, *notes in zip(seeds, *results, strict=True) if notes[0] != notes[1]}


def report(seed, theirs, ours):
    print(f"seed {seed}, {KINDS[seed % len(KINDS)].__name__}:")
    for expected, actual in itertools.zip_longest(theirs, ours):
        if expected != actual:
            print(f"  kafka:    {expected}\n  eventlog: {actual}", flush=True)
            return
        print(f"    {expected}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("eventlog", help="the CLI")
    parser.add_argument("--histories", type=int, default=2000)
    parser.add_argument("--first-seed", type=int, default=0)
    arguments = parser.parse_args()
    if not LIBS.is_dir() or not shutil.which("java"):
        print("skipped: needs Java and Apache Kafka; run ./dev setup servers, or set KAFKA_HOME")
        return SKIPPED
    end, failures, retried = arguments.first_seed + arguments.histories, 0, 0
    with tempfile.TemporaryDirectory() as directory:
        brokers = make_brokers(arguments.eventlog, Path(directory))
        try:
            for broker in brokers:
                broker.start()
                await_coordinators(broker)
            for first in range(arguments.first_seed, end, ROUND):
                restarts = first // ROUND % RESTART_EVERY == 0
                different = find_differences(brokers, range(first, min(first + ROUND, end)), restarts)
                retried += len(different)
                # Kafka does much asynchronously, so its notes can depend on timing. A real difference repeats.
                for _ in range(2):
                    different = different and find_differences(brokers, list(different), restarts)
                for seed, notes in different.items():
                    report(seed, *notes)
                failures += len(different)
        finally:
            for broker in brokers:
                broker.kill()
    print(f"{failures} of {arguments.histories} histories differ; {retried - failures} more agreed when repeated")
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
