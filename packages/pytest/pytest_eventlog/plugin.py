"""The fixtures that pytest finds when the package is installed."""

import os
from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from .address import reserved_address
from .broker import Broker, start_broker
from .exclusive_use import use_exclusively
from .process import pass_proxy

_VARIABLE = "KAFKA_BOOTSTRAP_SERVERS"
_REGISTRY_VARIABLE = "KAFKA_SCHEMA_REGISTRY_URL"
_SERVED_VARIABLE = "EVENTLOG_TEST_BROKER"
_KEEP_VARIABLE = "EVENTLOG_KEEP_VARIABLES"
# The broker that still has the data and faults of a test, and that test.
_LEFTOVERS = pytest.StashKey[tuple[Broker, pytest.Item] | None]()


def _served_address() -> str | None:
    """Returns the address of `eventlog serve --memory`, if that command runs these tests."""
    served = os.environ.get(_SERVED_VARIABLE)
    return served if served == os.environ.get(_VARIABLE) else None


def _is_kept(name: str) -> bool:
    """Returns whether the user has chosen to leave the variable as it was before pytest."""
    return name in os.environ.get(_KEEP_VARIABLE, "").replace(",", " ").split()


def _is_registry_ours() -> bool:
    """Returns False if the user has kept the URL of another registry, or a conftest.py has set one."""
    addresses = filter(None, (reserved_address(), _served_address()))
    urls = (None, *(Broker(each).schema_registry_url for each in addresses))
    return not _is_kept(_REGISTRY_VARIABLE) and os.environ.get(_REGISTRY_VARIABLE) in urls


@pytest.hookimpl(hookwrapper=True)
def pytest_load_initial_conftests() -> Iterator[None]:
    """Sets the address early: many applications read their settings on import, sometimes from a conftest.py.

    A developer's environment may name real servers, so existing values are replaced.
    """
    broker = Broker(_served_address() or reserved_address())
    for name, value in {_VARIABLE: broker.address, _REGISTRY_VARIABLE: broker.schema_registry_url}.items():
        if not _is_kept(name):
            os.environ[name] = value
    pass_proxy()
    yield


def pytest_report_header() -> str | None:
    """Warns that an application under test may connect to a different Kafka broker."""
    if not _is_kept(_VARIABLE):
        return None
    return f"kafka: {_VARIABLE} is {os.environ.get(_VARIABLE)}, except during tests with the kafka fixture"


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_setupnodes() -> None:
    """Each worker has a broker of its own, even under `eventlog serve`."""
    os.environ.pop(_SERVED_VARIABLE, None)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keeps pytest-run-parallel from running copies of a test on one broker, unless the test's marker requests that."""
    if not any(marker.startswith("thread_unsafe") for marker in config.getini("markers")):
        return
    for item in items:
        is_requested = any(item.get_closest_marker(name) for name in ("parallel_threads", "force_parallel_threads"))
        if "kafka" in getattr(item, "fixturenames", ()) and not is_requested:
            item.add_marker(pytest.mark.thread_unsafe(reason="its threads would share the broker of the kafka fixture"))


def _remove_leftovers(config: pytest.Config) -> None:
    """A reset after every test would be simpler, but would wait twice as often for the groups of an application."""
    if (leftovers := config.stash.get(_LEFTOVERS, None)) is None:
        return
    config.stash[_LEFTOVERS] = None
    broker, test = leftovers
    with ExitStack() as reservation:
        try:
            reservation.enter_context(use_exclusively(broker.address, test.nodeid))
        except RuntimeError:
            return  # another test has reset the broker since, and is using it
        broker.reset()


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Resets the broker before the fixtures of the next module or class start."""
    leftovers = item.config.stash.get(_LEFTOVERS, None)
    if leftovers is not None and leftovers[1].parent is not item.parent:
        _remove_leftovers(item.config)


def pytest_fixture_setup(fixturedef: pytest.FixtureDef[object], request: pytest.FixtureRequest) -> None:
    """Resets the broker before a fixture with a wider scope starts between two tests of one module."""
    if fixturedef.scope != "function" and "kafka_session" in fixturedef.argnames:
        _remove_leftovers(request.config)


def pytest_fixture_post_finalizer(fixturedef: pytest.FixtureDef[object], request: pytest.FixtureRequest) -> None:
    """A conftest.py may stop its broker before the session ends."""
    if fixturedef.argname == "kafka_session":
        request.config.stash[_LEFTOVERS] = None


@pytest.fixture(scope="session")
def kafka_session() -> Iterator[Broker]:
    """This worker's broker, which only the `kafka` fixture resets.

    What a test with that fixture leaves behind is removed before the next module or class starts.

    A conftest.py can override it, for topics with several partitions or for several brokers:

        with start_broker({"orders": 4}, brokers=3) as broker:
            yield broker

    Under `eventlog serve --memory -- pytest`, this is the broker of that command. pytest-xdist workers have their own
    brokers even then, so options such as --topic do not affect them.
    """
    if served := _served_address():
        yield Broker(served)
    else:
        with start_broker() as broker:
            yield broker


@pytest.fixture
def kafka(kafka_session: Broker, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest) -> Iterator[Broker]:
    """A Kafka broker that is empty, or restored to its newest baseline.

    Its address is in KAFKA_BOOTSTRAP_SERVERS, too, and the URL of its registry in KAFKA_SCHEMA_REGISTRY_URL.
    If EVENTLOG_KEEP_VARIABLES names the former, it is overridden only during tests that use this fixture. If it names
    the latter, or a conftest.py sets that, it is never overridden.

    Raises RuntimeError if another test is using the broker; on Windows, only if that test is in the same process. Under
    pytest-run-parallel, the test runs in one thread, unless it has a `parallel_threads` or `force_parallel_threads`
    marker.
    """
    with use_exclusively(kafka_session.address, request.node.nodeid):
        kafka_session.reset()
        monkeypatch.setenv(_VARIABLE, kafka_session.address)
        if _is_registry_ours():
            monkeypatch.setenv(_REGISTRY_VARIABLE, kafka_session.schema_registry_url)
        yield kafka_session
        request.config.stash[_LEFTOVERS] = (kafka_session, request.node)
