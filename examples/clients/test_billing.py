"""Each order is billed exactly once, whatever happens to the billing processes."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from datetime import timedelta

import pytest
from pytest_eventlog import Broker

from shop import Billing


@pytest.fixture
def billing(kafka: Broker) -> Iterator[Billing]:
    with closing(Billing()) as billing:
        yield billing


def test_an_order_is_billed(kafka: Broker, billing: Billing) -> None:
    kafka.append("orders", "order-1")
    assert billing.bill() == "bill for order-1"


def test_the_next_process_resumes_where_the_last_one_stopped(kafka: Broker, billing: Billing) -> None:
    kafka.append("orders", "order-1", partition=0)
    kafka.append("orders", "order-2", partition=0)
    assert billing.bill() == "bill for order-1"
    billing.close()
    with closing(Billing()) as next_billing:
        assert next_billing.bill() == "bill for order-2"


def test_billing_continues_when_the_coordinator_moves(kafka: Broker, billing: Billing) -> None:
    kafka.append("orders", "order-1")
    assert billing.bill() == "bill for order-1"
    kafka.move_coordinator("billing", broker=2)
    kafka.append("orders", "order-2")
    assert billing.bill() == "bill for order-2"


def test_the_orders_of_a_killed_process_are_billed_by_the_next(kafka: Broker) -> None:
    kafka.append("orders", "order-1")
    with subprocess.Popen([sys.executable, "shop.py"], stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        assert process.stdout.readline() == "bill for order-1\n"
        process.kill()
    kafka.append("orders", "order-2")
    kafka.advance(timedelta(minutes=1))  # the group waits 45 s for the killed one
    with closing(Billing()) as billing:
        assert billing.bill() == "bill for order-2"
