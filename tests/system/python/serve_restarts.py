"""Restarts `eventlog serve --shared` beside an application that has opened the log first.

EVENTLOG_RESTARTS sets the number of restarts.
"""

import os
import signal
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from threading import Event

import pytest

import eventlog
from processes import LONG, Process, Processes, eventually, in_thread
from test_pages import free_port

kafka = pytest.importorskip("confluent_kafka")


class Shop:
    """Places orders, runs a job for each, and reads what a Kafka client has shipped. An error ends its thread."""

    def __init__(self, log: eventlog.Log, guest: eventlog.Log) -> None:
        self.log = log
        self.guest = guest
        self.placed: list[str] = []
        self.mailed: list[str] = []
        self.shipped: list[str] = []

    def place(self, stop: Event) -> None:
        orders, mails = self.log.topic("orders"), self.guest.queue("mails")
        while not stop.wait(0.005):
            order = f"order-{len(self.placed)}"
            orders.append(order)
            mails.put(order)
            self.placed.append(order)

    def mail(self, stop: Event) -> None:
        while not stop.is_set():
            for job in self.log.queue("mails", timeout=0.1):
                self.mailed.append(job.text)
                time.sleep(0.004)  # so that a job is running at most changes of the owner

    def audit(self, stop: Event) -> None:
        with self.guest.consumer("audit", "shipped", timeout=0.1) as consumer:
            while not stop.is_set():
                self.shipped.extend(record.text for record in consumer)


def ship(address: str, stop: Event) -> None:
    """Copies the orders in transactions. After an error, it starts again at the committed offsets."""
    common = {"bootstrap.servers": address, "reconnect.backoff.max.ms": 100, "log_level": 0}
    # After a new bootstrap, librdkafka 2.17 sends a transaction's offsets to a connection that it has discarded.
    common["metadata.recovery.strategy"] = "none"
    group = {"group.id": "shipping", "group.instance.id": "only", "auto.offset.reset": "earliest"}
    group["heartbeat.interval.ms"] = "200"
    while not stop.is_set():
        producer = kafka.Producer(common | {"transactional.id": "shipping", "linger.ms": 0})
        consumer = None
        try:
            producer.init_transactions(LONG)
            consumer = kafka.Consumer(common | group | {"enable.auto.commit": False})
            rebalances: list[object] = []
            consumer.subscribe(["orders"], on_assign=lambda _, partitions, to=rebalances: to.append(partitions))
            while not stop.is_set() and len(rebalances) < 2:
                orders = [order for order in consumer.consume(50, 0.02) if not order.error()]
                if orders and len(rebalances) < 2:
                    producer.begin_transaction()
                    for order in orders:
                        producer.produce("shipped", order.value())
                    end = [kafka.TopicPartition("orders", 0, orders[-1].offset() + 1)]
                    producer.send_offsets_to_transaction(end, consumer.consumer_group_metadata(), LONG)
                    producer.commit_transaction(LONG)
        except kafka.KafkaException:
            continue
        finally:
            if consumer is not None:
                consumer.close()


def exceeds(orders: list[str], count: int) -> bool:
    return len(orders) > count


def test_kafka_clients_and_the_application_continue(cli: str, processes: Processes, directory: Path) -> None:
    address = f"127.0.0.1:{free_port()}"
    stop_placing, stop = Event(), Event()
    with eventlog.open(directory) as log, eventlog.open(directory) as guest:
        log.topic("orders")
        log.topic("shipped")
        shop = Shop(log, guest)
        placing = in_thread(lambda: shop.place(stop_placing))
        threads = [in_thread(lambda: shop.mail(stop)), in_thread(lambda: shop.audit(stop))]
        threads.append(in_thread(lambda: ship(address, stop)))

        def wait_for(holds: Callable[[], bool]) -> None:
            eventually(lambda: holds() or any(each.done() and each.exception() for each in [placing, *threads]))
            assert not [each.exception() for each in [placing, *threads] if each.done() and each.exception()]

        def serve_until(is_done: Callable[[], bool]) -> Process:
            server = processes.run(cli, "serve", directory, "--shared", "--listen", address)
            assert server.line() == address
            wait_for(is_done)
            return server

        for restart in range(int(os.environ.get("EVENTLOG_RESTARTS", "6"))):
            server = serve_until(partial(exceeds, shop.shipped, len(shop.placed)))
            server.send_signal(signal.SIGKILL if restart % 2 else signal.SIGTERM)
            server.wait(LONG)
            wait_for(partial(exceeds, shop.mailed, len(shop.placed) + 5))
        stop_placing.set()
        placing.result(LONG)
        serve_until(lambda: min(len(shop.shipped), len(shop.mailed)) >= len(shop.placed))
        stop.set()
        for thread in threads:
            thread.result(LONG)
    assert shop.mailed == shop.placed
    assert shop.shipped == shop.placed
