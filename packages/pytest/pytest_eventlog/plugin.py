"""The fixtures that pytest finds when the package is installed."""

import os
from collections.abc import Iterator

import pytest

from .address import reserved_address
from .broker import Broker, start_broker
from .process import pass_proxy

_VARIABLE = "KAFKA_BOOTSTRAP_SERVERS"


def _served_address() -> str | None:
    """Returns the address of `eventlog serve --memory`, if that command runs these tests."""
    served = os.environ.get("EVENTLOG_TEST_BROKER")
    return served if served == os.environ.get(_VARIABLE) else None


def _is_ours() -> bool:
    return os.environ.get(_VARIABLE) in (reserved_address(), _served_address())


@pytest.hookimpl(hookwrapper=True)
def pytest_load_initial_conftests() -> Iterator[None]:
    """Sets the address early: many applications read their settings on import, sometimes from a conftest.py."""
    os.environ.setdefault(_VARIABLE, reserved_address())
    pass_proxy()
    yield


def pytest_report_header() -> str | None:
    """Warns that an application under test may connect to a different Kafka broker."""
    if _is_ours():
        return None
    return f"kafka: {_VARIABLE} was {os.environ.get(_VARIABLE)} before pytest, for programs that read it on import"


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_setupnodes() -> None:
    """Each worker reserves an address of its own."""
    if _is_ours():
        os.environ.pop(_VARIABLE, None)


@pytest.fixture(scope="session")
def kafka_session() -> Iterator[Broker]:
    """This worker's broker, which is not reset between tests.

    A conftest.py can override it, for topics with several partitions or for several brokers:

        with start_broker({"orders": 4}, brokers=3) as broker:
            yield broker
    """
    if served := _served_address():
        yield Broker(served)
    else:
        with start_broker() as broker:
            yield broker


@pytest.fixture
def kafka(kafka_session: Broker, monkeypatch: pytest.MonkeyPatch) -> Broker:
    """An empty Kafka broker. Its address is in KAFKA_BOOTSTRAP_SERVERS, too."""
    kafka_session.reset()
    monkeypatch.setenv(_VARIABLE, kafka_session.address)
    return kafka_session
