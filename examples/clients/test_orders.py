"""Tests how a shop handles broker failures."""

from datetime import timedelta

import pytest
from confluent_kafka import KafkaException
from pytest_eventlog import Broker

from shop import Shop


def test_an_order_is_stored_with_its_customer(kafka: Broker) -> None:
    Shop().place("order-1", "alice")
    [order] = kafka.records("orders")
    assert (order.key, order.value) == (b"alice", b"order-1")


def test_an_order_is_sent_again_when_the_leader_moves(kafka: Broker) -> None:
    kafka.inject(api="Produce", times=2, error="NOT_LEADER_OR_FOLLOWER")
    Shop().place("order-1", "alice")
    assert len(kafka.requests("Produce")) == 3
    assert len(kafka.records("orders")) == 1


def test_an_order_is_stored_once_when_the_response_is_lost(kafka: Broker) -> None:
    kafka.inject(api="Produce", disconnect=True)
    Shop().place("order-1", "alice")
    assert len(kafka.requests("Produce")) == 2
    assert len(kafka.records("orders")) == 1


def test_a_rejected_order_is_reported(kafka: Broker) -> None:
    kafka.inject(api="Produce", error="TOPIC_AUTHORIZATION_FAILED")
    with pytest.raises(KafkaException):
        Shop().place("order-1", "alice")


def test_a_shop_finds_the_new_leader(kafka: Broker) -> None:
    shop = Shop()
    shop.place("order-1", "alice")
    [order] = kafka.records("orders")
    kafka.move_leader("orders", order.partition, broker=3 if order.partition != 2 else 1)
    shop.place("order-2", "alice")
    assert [order.value for order in kafka.records("orders")] == [b"order-1", b"order-2"]


def test_orders_of_guests_are_deleted_after_a_month(kafka: Broker) -> None:
    kafka.create_topic("guests", partitions=2, configs={"retention.ms": 30 * 24 * 3600 * 1000})
    Shop("guests").place("order-1", "bob")
    kafka.advance(timedelta(days=31))
    assert kafka.records("guests") == []
