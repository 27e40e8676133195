"""An application that reads its settings on import finds the test broker."""

import os

from pytest_eventlog import Broker

ADDRESS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]


def test_address_is_set_before_the_broker_starts(kafka: Broker) -> None:
    assert kafka.address == ADDRESS
