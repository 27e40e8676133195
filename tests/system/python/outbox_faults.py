"""Runs the examples outbox_service.cc and outbox_service.py with three workers each, through kills and outages.

OUTBOX_FAULTS sets the number of kills and suspensions, and OUTBOX_SEED their order.
"""

import json
import os
import random
import signal
import sys
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from standardwebhooks import Webhook

import eventlog
from databases import Database
from processes import ROOT, Process, Processes, eventually
from test_pages import free_port

FAULTS = int(os.environ.get("OUTBOX_FAULTS", "10"))
SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"


class Receiver(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.is_down = False
        self.orders: dict[str, Any] = {}  # first deliveries, by their ID

    def handle_error(self, request: object, client_address: object) -> None:
        """A killed sender resets its connection."""


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Receiver

    def do_POST(self) -> None:
        order = Webhook(SECRET).verify(self.rfile.read(int(self.headers["Content-Length"])), dict(self.headers))
        if is_up := not self.server.is_down:
            self.server.orders.setdefault(self.headers["webhook-id"], order)
        self.send_response(204 if is_up else 503)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    with Receiver() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def numbers(orders: Iterable[Any]) -> dict[str, list[int]]:
    by_customer = defaultdict(list)
    for order in orders:
        by_customer[order["customer"]].append(order["number"])
    return by_customer


def await_count(count: Callable[[], int], wanted: int) -> None:
    def is_reached() -> bool:
        time.sleep(0.05)  # counting is expensive
        return count() >= wanted

    eventually(is_reached)


def inject_fault(rng: random.Random, running: list[Process], starts: list[Callable[[], Process]]) -> None:
    """Kills a process, or suspends one, often while another is killed."""
    victim, other = rng.sample(range(len(running)), 2)
    if suspends := rng.random() < 0.4:
        running[other].send_signal(signal.SIGSTOP)
    if not suspends or rng.random() < 0.6:
        running[victim].kill()
        running[victim].wait()
    if suspends:
        time.sleep(rng.choice([0.2, 0.5, 2.5]))  # the longest exceeds the time for guests to reconnect
        running[other].send_signal(signal.SIGCONT)
    for index, process in enumerate(running):
        if process.poll() is not None:
            running[index] = starts[index]()
    time.sleep(rng.uniform(0, 0.5))


@pytest.mark.parametrize("language", ["cpp", "python"])
def test_every_order_is_delivered_once_and_in_order(
    cli: str,
    processes: Processes,
    directory: Path,
    tmp_path: Path,
    database: Database,
    receiver: Receiver,
    language: str,
) -> None:
    for statement in (ROOT / "examples/outbox_service.sql").read_text().split(";")[:-1]:
        database.sql(statement)
    with eventlog.memory() as log:
        log.outbox(database)  # creates the table
    secret, pipeline = tmp_path / "secret", tmp_path / "pipeline.toml"
    url, servers = f"http://127.0.0.1:{receiver.server_port}/hooks", f"127.0.0.1:{free_port()}"
    secret.write_text(f"whsec_b2xk\n{SECRET}\n")
    pipeline.write_text(f"""
        shipping = {{ topics = ["orders"], to = "{url}", secret_file = "{secret}" }}
        shop = {{ topics = ["orders"], to = "kafka://{servers}" }}""")
    commands: list[list[Any]] = [
        [Path(cli).with_name("outbox_service"), directory, database.url, url, secret, servers]
    ] * 3
    if language == "python":
        commands = [
            [sys.executable, ROOT / "examples/python/outbox_service.py", directory, database.sqlalchemy_url]
        ] * 3
        commands.append([cli, "connect", directory, pipeline])
    starts: list[Callable[[], Process]] = [partial(processes.run, *command) for command in commands]
    serve: list[str | Path] = [cli, "serve", tmp_path / "cluster", "--listen", servers]
    cluster, running = processes.run(*serve), [start() for start in starts]
    eventually(lambda: receiver.orders)

    def count_orders() -> int:
        return int(database.sql("SELECT sum(orders) FROM customers")[0][0])

    rng = random.Random(os.environ.get("OUTBOX_SEED", "1"))
    for number in range(FAULTS):
        inject_fault(rng, running, starts)
        await_count(count_orders, count_orders() + 10)
        if number == FAULTS // 3:
            receiver.is_down = True
            cluster.kill()
            database.sql(f"INSERT INTO eventlog_outbox(topic, value) VALUES ('orders', '{'x' * 1_100_000}')")
        if number == FAULTS // 3 + 3:
            receiver.is_down = False
            cluster = processes.run(*serve)
    database.sql("UPDATE customers SET active = false")

    expected = {name: list(range(1, n + 1)) for name, n in database.sql("SELECT name, orders FROM customers") if n}
    total = sum(map(len, expected.values()))
    with eventlog.open(tmp_path / "cluster", mode="read") as mirrored:
        destinations: list[Callable[[], list[Any]]] = [
            lambda: list(receiver.orders.copy().values()),
            lambda: [{"customer": name, "number": n} for name, n in database.sql("SELECT * FROM invoices")],
            lambda: [json.loads(record.value) for record in mirrored.read("orders*", read_committed=True)],
        ]
        for read in destinations:
            await_count(lambda: len(read()), total)  # noqa: B023
            assert {name: sorted(each) for name, each in numbers(read()).items()} == expected
        assert numbers(destinations[0]()) == numbers(destinations[2]()) == expected
    with eventlog.open(directory, mode="read") as log:
        assert [len(letter.value) for letter in log.read("dead*", "*.dead-letters")] == [1_100_000]
    print(f"{total} orders, {FAULTS} faults")
