"""Runs pytest in subprocesses, to test the environment variables and concurrent use of the kafka fixture."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from pytest_eventlog import Broker
from pytest_eventlog.exclusive_use import use_exclusively


def run_pytest(folder: Path, source: str, *options: str, **variables: str) -> str:
    (folder / "test_inner.py").write_text(source, "utf-8")
    environment = {name: value for name, value in os.environ.items() if not name.startswith("KAFKA_")} | variables
    command = [sys.executable, "-m", "pytest", "-q", *options]
    return subprocess.run(command, cwd=folder, env=environment, stdout=subprocess.PIPE, check=False).stdout.decode()


APPLICATION = """
import os
from confluent_kafka import Producer

ADDRESS, REGISTRY_URL = os.environ["KAFKA_BOOTSTRAP_SERVERS"], os.environ["KAFKA_SCHEMA_REGISTRY_URL"]

def place():
    producer = Producer({"bootstrap.servers": ADDRESS})
    producer.produce("orders", "order-1")
    producer.flush()
"""


@pytest.mark.parametrize("workers", ["-n0", "-n1"])
def test_an_application_does_not_reach_the_servers_of_the_environment(
    kafka: Broker, tmp_path: Path, workers: str
) -> None:
    test = """
def test(kafka):
    place()
    assert len(kafka.records("orders")) == 1 and REGISTRY_URL == kafka.schema_registry_url
"""
    preset = {"KAFKA_BOOTSTRAP_SERVERS": kafka.address, "KAFKA_SCHEMA_REGISTRY_URL": kafka.schema_registry_url}
    output = run_pytest(tmp_path, APPLICATION + test, workers, **preset)
    assert kafka.records("orders") == [] and "1 passed" in output


@pytest.mark.parametrize("workers", ["-n0", "-n1"])
def test_the_user_can_keep_the_servers_of_the_environment(kafka: Broker, tmp_path: Path, workers: str) -> None:
    test = """
def test(kafka):
    place()
    assert os.environ["KAFKA_BOOTSTRAP_SERVERS"] == kafka.address
    assert os.environ["KAFKA_SCHEMA_REGISTRY_URL"] == "mock://own"
"""
    preset = {"KAFKA_BOOTSTRAP_SERVERS": kafka.address, "KAFKA_SCHEMA_REGISTRY_URL": "mock://own"}
    output = run_pytest(tmp_path, APPLICATION + test, workers, EVENTLOG_KEEP_VARIABLES=",".join(preset), **preset)
    assert len(kafka.records("orders")) == 1 and "1 passed" in output


def test_the_registry_url_of_a_conftest_is_kept(tmp_path: Path) -> None:
    (tmp_path / "conftest.py").write_text("import os; os.environ['KAFKA_SCHEMA_REGISTRY_URL'] = 'mock://own'", "utf-8")
    source = "import os\ndef test(kafka): assert os.environ['KAFKA_SCHEMA_REGISTRY_URL'] == 'mock://own'"
    assert "1 passed" in run_pytest(tmp_path, source, "-n1")


def test_concurrent_test_in_another_process_fails_without_a_reset(kafka: Broker, tmp_path: Path) -> None:
    kafka.append("orders", "order-1")
    served = {"KAFKA_BOOTSTRAP_SERVERS": kafka.address, "EVENTLOG_TEST_BROKER": kafka.address}
    assert "a test in another process is using it" in run_pytest(tmp_path, "def test(kafka): pass", **served)
    assert len(kafka.records("orders")) == 1


def test_concurrent_test_in_this_process_fails(kafka: Broker) -> None:
    with pytest.raises(RuntimeError, match="in_this_process_fails is using it"), use_exclusively(kafka.address, "b"):
        pass


def test_pytest_run_parallel_runs_one_copy_of_a_test(tmp_path: Path) -> None:
    source = "def test(kafka): assert kafka.append('orders', 'order-1').offset == 0"
    assert "1 passed" in run_pytest(tmp_path, source, "--parallel-threads=4")


LEAVES_DATA = """
def test_leaves_data(kafka):
    kafka.append("orders", "order-1")
    kafka.inject(api="Produce", error="TOPIC_AUTHORIZATION_FAILED")
"""

NEEDS_EMPTY_BROKER = """
import pytest
from confluent_kafka import Producer

@pytest.fixture(scope="module")
def application(kafka_session):
    kafka_session.create_topic("orders")
    errors, producer = [], Producer({"bootstrap.servers": kafka_session.address})
    producer.produce("orders", "order-2", on_delivery=lambda error, record: errors.append(error))
    producer.flush()
    return errors

def test_application(application, kafka):
    assert application == [None]
"""


def test_fixtures_of_the_next_module_do_not_see_the_leftovers_of_a_test(tmp_path: Path) -> None:
    (tmp_path / "test_first.py").write_text(LEAVES_DATA, "utf-8")
    assert "2 passed" in run_pytest(tmp_path, NEEDS_EMPTY_BROKER)


def test_a_module_fixture_that_starts_late_does_not_see_the_leftovers_of_a_test(tmp_path: Path) -> None:
    assert "2 passed" in run_pytest(tmp_path, LEAVES_DATA + NEEDS_EMPTY_BROKER)


def test_a_broker_that_has_stopped_with_its_module_is_not_reset(tmp_path: Path) -> None:
    own_broker = """
import pytest, pytest_eventlog

@pytest.fixture(scope="module")
def kafka_session():
    with pytest_eventlog.start_broker() as broker:
        yield broker
"""
    (tmp_path / "test_first.py").write_text(own_broker + LEAVES_DATA, "utf-8")
    assert "2 passed" in run_pytest(tmp_path, "def test(): pass")
