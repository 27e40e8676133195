"""Tests of waits for groups, baselines and num.partitions, and of calls under mocks or to a dead broker."""

import os
import signal
import subprocess
from contextlib import closing
from typing import Any

import pytest
from confluent_kafka import Consumer, Producer
from pytest_eventlog import Broker, start_broker


def values(kafka: Broker) -> list[bytes | None]:
    return [record.value for record in kafka.records("products")]


def test_waits_report_the_state_of_the_group(kafka: Broker) -> None:
    kafka.create_topic("invoices")
    with pytest.raises(TimeoutError, match="audit"):
        kafka.wait_for_assignment("audit", timeout=0)
    settings: dict[str, Any] = {"bootstrap.servers": kafka.address, "group.id": "audit", "enable.auto.commit": False}
    with closing(Consumer(settings)) as consumer:
        consumer.subscribe(["invoices"])
        while not consumer.assignment():
            consumer.poll(0.05)
        kafka.wait_for_assignment("audit", timeout=60)
        with pytest.raises(TimeoutError, match="audit"):
            kafka.wait_for_assignment("audit", members=2, timeout=0)
        kafka.append("invoices", "invoice-1")
        invoice = consumer.poll(60)
        assert invoice
        with pytest.raises(TimeoutError, match="invoices"):
            kafka.wait_for_commits("audit", timeout=0)
        consumer.commit(message=invoice, asynchronous=True)
        kafka.wait_for_commits("audit", timeout=60)


def test_reset_restores_the_newest_baseline(kafka: Broker) -> None:
    kafka.append("products", "left by the previous test")
    with kafka.baseline(lambda broker: broker.append("products", "apple")):
        kafka.append("products", "pear")
        kafka.save_baseline()
        kafka.append("products", "plum")
        kafka.reset()
        assert values(kafka) == [b"apple", b"pear"]
        kafka.drop_baseline()
        kafka.reset()
        assert values(kafka) == [b"apple"]
    kafka.reset()
    assert values(kafka) == []
    with pytest.raises(ValueError, match="baseline"):
        kafka.drop_baseline()


def test_baseline_that_ends_before_a_newer_one_is_reported(kafka: Broker) -> None:
    with pytest.raises(RuntimeError, match="wider scope"), kafka.baseline(lambda _: kafka.append("products", "apple")):
        kafka.save_baseline()
    kafka.reset()
    assert values(kafka) == []


def test_num_partitions_is_the_default_for_new_topics() -> None:
    with start_broker(num_partitions=3) as broker:
        broker.append("appended", "a")
        broker.create_topic("created")
        broker.create_topic("single", 1)
        topics = Producer({"bootstrap.servers": broker.address}).list_topics(timeout=60).topics
    assert {name: len(topic.partitions) for name, topic in topics.items()} == {"appended": 3, "created": 3, "single": 1}


@pytest.mark.parametrize("enabled", [True, False])
def test_auto_creation_can_be_turned_off(enabled: bool) -> None:
    with start_broker(auto_create_topics=enabled) as broker:
        metadata = Producer({"bootstrap.servers": broker.address}).list_topics("ordres", timeout=60)
    assert (metadata.topics["ordres"].error is None) == enabled


@pytest.mark.parametrize("count", [0, 2**32 + 1])
def test_invalid_num_partitions_is_rejected(count: int) -> None:
    with pytest.raises(RuntimeError, match="partitions"), start_broker(num_partitions=count):
        pass


def test_calls_bypass_network_mocks(kafka: Broker, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("socket.socket", "socket.getaddrinfo", "socket.create_connection", "http.client.HTTPConnection.send"):
        monkeypatch.setattr(name, None)
    kafka.append("products", "apple")
    assert values(kafka) == [b"apple"]


def test_every_call_reports_why_the_broker_exited(monkeypatch: pytest.MonkeyPatch) -> None:
    processes: list[subprocess.Popen[bytes]] = []
    popen = subprocess.Popen

    def start(*arguments: Any, **options: Any) -> subprocess.Popen[bytes]:
        processes.append(popen(*arguments, **options))
        return processes[-1]

    monkeypatch.setattr(subprocess, "Popen", start)
    why = "exited unexpectedly with code -9: it received signal 9"
    with pytest.raises(RuntimeError, match=why), start_broker() as broker:
        os.kill(processes[0].pid, signal.SIGKILL)
        for call in (broker.reset, broker.faults, lambda: broker.wait_for("orders")):
            with pytest.raises(ConnectionError, match=why):
                call()
    with pytest.raises(ConnectionError, match=f"the broker at {broker.address} is not running"):
        broker.reset()
