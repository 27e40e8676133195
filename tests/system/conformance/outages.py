"""Stops and starts each of several brokers under an application, like that of conformance.py.

outages.py BROKERS COMMAND...

Every order must be billed, and none may be received again once it is committed. A broker first stops while the
application is idle, and then while orders arrive. As with Kafka, a producer that is not idempotent may store a bill
twice in the second case.
"""

import os
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path
from tempfile import NamedTemporaryFile

from conformance import GROUP, PARTITIONS, TIMEOUT, check
from pytest_eventlog import Broker, start_broker


class Outages:
    def __init__(self, broker: Broker, output: Path) -> None:
        self._broker = broker
        self._output = output
        self._orders: list[str] = []
        self._committed: Counter[str] = Counter()  # how often each was received

    def run(self, brokers: range) -> None:
        kafka = self._broker
        kafka.wait_for_assignment(GROUP, timeout=TIMEOUT)
        self._bill("before the outages")
        for broker in brokers:
            kafka.stop_broker(broker)
            self._bill(f"broker {broker} is stopped")
            kafka.start_broker(broker)
        self._check_no_extra_bills()

        for broker in brokers:
            self._order(100)
            kafka.stop_broker(broker)
            self._bill(f"broker {broker} has stopped under load")
            kafka.start_broker(broker)
        if kafka.requests("InitProducerId"):
            self._check_no_extra_bills()
        print(f"{self._bills().total() - len(self._orders)} duplicate bills", file=sys.stderr)

        kafka.stop_broker(brokers[0])
        kafka.stop_broker(brokers[1])
        kafka.reset()
        self._orders.clear()
        self._bill("a reset has ended an outage")
        check("billed orders", set(self._bills()), set(self._orders))

    def _check_no_extra_bills(self) -> None:
        check("bills that the producer has duplicated", self._bills() - self._received(), Counter())

    def _order(self, count: int) -> None:
        for number in range(count):
            self._orders.append(f"order-{time.monotonic_ns()}")
            self._broker.append("orders", self._orders[-1], partition=number % PARTITIONS)

    def _bill(self, situation: str) -> None:
        """Appends orders, and waits until all are billed and committed."""
        print(situation, file=sys.stderr, flush=True)
        self._order(2 * PARTITIONS)
        while Counter(self._orders) - (bills := self._bills()):
            self._broker.wait_for("bills", bills.total() + 1, timeout=TIMEOUT)
        self._broker.wait_for_commits(GROUP, timeout=TIMEOUT)
        received = self._received()
        repeated = [order for order, count in self._committed.items() if received[order] > count]
        check("committed orders that were received again", repeated, [])
        self._committed = received

    def _bills(self) -> Counter[str]:
        return Counter((bill.value or b"").decode() for bill in self._broker.records("bills"))

    def _received(self) -> Counter[str]:
        return Counter(self._output.read_text(encoding="utf-8").split())


def main() -> None:
    brokers = int(sys.argv[1])
    topics = {"orders": PARTITIONS, "bills": PARTITIONS}
    settings = {"min.insync.replicas": 2}
    with start_broker(topics, brokers=brokers, settings=settings) as broker, NamedTemporaryFile() as output:
        environment = os.environ | {"KAFKA_BOOTSTRAP_SERVERS": broker.bootstrap_servers}
        with subprocess.Popen(sys.argv[2:], stdout=output, env=environment) as application:
            try:
                Outages(broker, Path(output.name)).run(range(1, brokers + 1))
            finally:
                application.kill()


if __name__ == "__main__":
    main()
