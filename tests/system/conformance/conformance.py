"""Runs ten consecutive tests against an application that keeps running, with a reset before each test.

    conformance.py BROKERS COMMAND...

The application reads "orders" in the group "billing". It prints each value, and then produces it to "bills".
"""

import os
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta
from tempfile import NamedTemporaryFile

from pytest_eventlog import Broker, start_broker

GROUP = "billing"
PARTITIONS = 3
TIMEOUT = timedelta(seconds=60)


class Suite:
    def __init__(self, broker: Broker, output: str) -> None:
        self._broker = broker
        self._output = output
        self._orders: list[str] = []  # of all tests

    def run(self) -> None:
        broker = self._broker
        with self._test("the first records"):
            broker.wait_for_assignment(GROUP, timeout=TIMEOUT)
            self._order(3)
        with self._test("more records than the old offsets"):
            self._order(12)
        with self._test("fewer records than the old offsets"):
            self._order(3)
        with self._test("two resets before the group rejoins"):
            broker.reset()
            self._order(6)
        with self._test("the test creates the topic again"):
            broker.create_topic("orders", PARTITIONS)
            self._order(2, partitions=1)
        with self._test("partitions that were empty, and no wait for the commits"):
            self._order(6, awaits_commits=False)
        with self._test("a year passes, with 200 MB in another topic"):
            broker.wait_for_assignment(GROUP, timeout=TIMEOUT)
            for _ in range(400):
                broker.append("archive", "x" * 500_000)
            broker.advance(timedelta(days=365))
            self._order(3)
        with self._test("a baseline with committed records"):
            self._order(6)
            broker.save_baseline()
        with self._test("the group continues after the baseline"):
            self._order(3)
            broker.drop_baseline()
        with self._test("many records"):
            self._order(150)

    @contextmanager
    def _test(self, name: str) -> Iterator[None]:
        print(name, file=sys.stderr, flush=True)
        if self._orders:
            self._broker.reset()
        yield

    def _order(self, count: int, *, partitions: int = PARTITIONS, awaits_commits: bool = True) -> None:
        billed = len(self._broker.records("bills"))
        orders = [f"{number % partitions}/{len(self._orders) + number}" for number in range(count)]
        self._orders += orders
        for order in orders:
            self._broker.append("orders", order, partition=int(order.partition("/")[0]))
        if awaits_commits:
            self._broker.wait_for_commits(GROUP, timeout=TIMEOUT)
        # Some clients commit before they have processed a record.
        bills = self._broker.wait_for("bills", billed + count, timeout=TIMEOUT)[billed:]
        check("bills", Counter((bill.value or b"").decode() for bill in bills), Counter(orders))
        with open(self._output, encoding="utf-8") as output:
            check("received records", by_partition(output.read().split()), by_partition(self._orders))


def by_partition(orders: list[str]) -> list[str]:
    return sorted(orders, key=lambda order: order.partition("/")[0])


def check(what: str, actual: object, expected: object) -> None:
    if actual != expected:
        raise AssertionError(f"the {what} are {actual}, expected {expected}")


def main() -> None:
    with start_broker({"bills": 1}, brokers=int(sys.argv[1])) as broker, NamedTemporaryFile() as output:
        broker.create_topic("orders", PARTITIONS)
        environment = os.environ | {"KAFKA_BOOTSTRAP_SERVERS": broker.address}
        with subprocess.Popen(sys.argv[2:], stdout=output, env=environment) as application:
            try:
                Suite(broker, output.name).run()
            finally:
                application.kill()


if __name__ == "__main__":
    main()
