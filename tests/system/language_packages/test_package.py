"""Tests of pytest-eventlog beyond what the examples cover. They also run on Windows."""

import os
import signal
import socket
import subprocess
import sys
import time
from datetime import timedelta
from pathlib import Path
from threading import Timer

import pytest
from pytest_eventlog import Broker, start_broker

# A script that starts a broker, and runs until it is killed. It survives Ctrl-C.
PROGRAM = """
import signal, sys
from pytest_eventlog import start_broker
signal.signal(signal.SIGINT, lambda *_: None)
with start_broker() as broker:
    print(broker.address, flush=True)
    sys.stdin.read()
"""


def connect(address: str) -> socket.socket:
    host, port = address.split(":")
    return socket.create_connection((host, int(port)))


def listens(address: str) -> bool:
    try:
        connect(address).close()
    except OSError:
        return False
    return True


def test_wait_for_returns_the_records_when_they_arrive(kafka: Broker) -> None:
    kafka.append("bills", "bill-1")
    Timer(0.1, kafka.append, ["bills", "bill-2"]).start()
    assert [bill.value for bill in kafka.wait_for("bills", 2, timeout=timedelta(minutes=1))] == [b"bill-1", b"bill-2"]


def test_wait_for_timeout_reports_the_records_that_arrived(kafka: Broker) -> None:
    kafka.append("bill", "for Jörg")
    with pytest.raises(TimeoutError, match=r'(?s)bills has 0 records after 50 ms, expected 1.*bill has 1.*"for Jörg"'):
        kafka.wait_for("bills", timeout=0.05)


def test_saved_records_can_be_loaded(kafka: Broker, tmp_path: Path) -> None:
    kafka.append("orders", "für 5 € 🎉", key=b"\xff", headers={"by": None})
    kafka.append("bills", None)
    orders = kafka.records("orders")
    kafka.save(tmp_path / "all.jsonl")
    kafka.save(tmp_path / "orders.jsonl", "orders")
    kafka.reset()
    kafka.load(tmp_path / "orders.jsonl")
    assert (kafka.records("orders"), kafka.records("bills")) == (orders, [])
    kafka.load(str(tmp_path / "all.jsonl"))
    assert len(kafka.records("bills")) == 1


def test_load_error_names_the_file_and_line(kafka: Broker, tmp_path: Path) -> None:
    (tmp_path / "orders.jsonl").write_text('{"topic": "a", "value": "b"}\r\n{"value": "b"}', "utf-8-sig")
    with pytest.raises(ValueError, match="orders.jsonl: line 2"):
        kafka.load(tmp_path / "orders.jsonl")


def test_large_records_round_trip(kafka: Broker) -> None:
    values = [bytes([i]) * 900_000 for i in range(65, 85)]
    for value in values:
        kafka.append("large", value)
    assert [record.value for record in kafka.records("large")] == values


def test_client_that_half_closes_still_gets_its_response(kafka: Broker) -> None:
    with connect(kafka.address) as client:
        client.sendall(b"GET /faults HTTP/1.0\r\n\r\n")
        client.shutdown(socket.SHUT_WR)
        assert client.makefile("rb").read().endswith(b"\r\n\r\n[]")


@pytest.mark.parametrize(("topic", "brokers", "why"), [("für uns", 1, 'topic name "f'), ("a", 101, "1 to 100 brokers")])
def test_startup_failure_includes_the_reason(topic: str, brokers: int, why: str) -> None:
    with pytest.raises(RuntimeError, match=why), start_broker({topic: 1}, brokers=brokers):
        pass


def test_broker_stops_when_its_block_ends() -> None:
    with start_broker(brokers=2) as broker:
        assert listens(broker.address)
    assert not listens(broker.address)


def test_test_modules_do_not_shadow_those_of_the_broker(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "queue.py").touch()
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.chdir(tmp_path)
    with start_broker() as broker:
        assert broker.faults() == []


def test_broker_exits_when_its_parent_is_killed() -> None:
    pipe = subprocess.PIPE
    with subprocess.Popen([sys.executable, "-c", PROGRAM], stdin=pipe, stdout=pipe, start_new_session=True) as run:
        assert run.stdout
        address = run.stdout.readline().decode().strip()
        if sys.platform != "win32":
            os.killpg(run.pid, signal.SIGINT)  # as Ctrl-C does
            time.sleep(0.2)
        assert listens(address)
        run.kill()
    deadline = time.monotonic() + 30
    while listens(address):
        assert time.monotonic() < deadline
        time.sleep(0.05)
