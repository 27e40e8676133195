"""What a reset and the waits can know about a librdkafka consumer."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from confluent_kafka import Consumer
from pytest_eventlog import Broker

MAX_DRAIN_SECONDS = 4


def subscribe(kafka: Broker, topics: list[str]) -> Consumer:
    """Returns a consumer that has joined the group "billing"."""
    settings = {"group.id": "billing", "heartbeat.interval.ms": 100, "enable.auto.commit": False}
    consumer = Consumer({"bootstrap.servers": kafka.address, **settings})
    consumer.subscribe(topics)
    while not consumer.assignment():
        consumer.poll(0.05)
    return consumer


def bill_during_reset(kafka: Broker, consumer: Consumer) -> bool:
    """Returns False if this thread has stalled for longer than a reset waits for a consumer."""
    kafka.append("orders", "order-1")
    while consumer.poll(0.05) is None:
        pass

    kafka.inject("DeleteTopics", error="POLICY_VIOLATION")  # a reset removes faults as its first step
    limit = time.monotonic() + MAX_DRAIN_SECONDS
    with ThreadPoolExecutor() as threads:
        reset = threads.submit(kafka.reset)
        while kafka.faults():
            pass
        kafka.append("bills", "bill for order-1")
        is_in_time = time.monotonic() < limit
        while not reset.done():
            consumer.poll(0.05)
    reset.result()
    return is_in_time


def test_the_result_of_a_fetched_record_is_deleted(kafka: Broker) -> None:
    kafka.create_topic("orders")
    with closing(subscribe(kafka, ["orders"])) as consumer:
        kafka.reset()
        while not bill_during_reset(kafka, consumer):
            pass
    assert kafka.records("bills") == []


def test_the_waits_cover_a_subscribed_topic_that_is_missing(kafka: Broker) -> None:
    kafka.create_topic("orders")
    with closing(subscribe(kafka, ["orders", "returns"])):
        with pytest.raises(TimeoutError, match="topic returns does not exist"):
            kafka.wait_for_assignment("billing", timeout=0)
        kafka.append("returns", "return-1")
        with pytest.raises(TimeoutError, match="partition 0 of returns"):
            kafka.wait_for_commits("billing", timeout=0)
