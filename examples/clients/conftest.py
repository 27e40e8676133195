"""The Kafka setup that the shop expects. Without this file a suite has one broker and no topics."""

from collections.abc import Iterator

import pytest
from pytest_eventlog import Broker, start_broker


@pytest.fixture(scope="session")
def kafka_session() -> Iterator[Broker]:
    with start_broker({"orders": 4}, brokers=3) as broker:
        yield broker
