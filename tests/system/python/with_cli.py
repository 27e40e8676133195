"""Tests of the module together with C++ programs: the CLI, which contains the connectors, and json_peer.cc."""

import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
from collections.abc import Iterable
from contextlib import closing
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from threading import Event
from urllib.request import Request, urlopen

import pytest

import eventlog
from databases import Database
from processes import LONG, Process, Processes, eventually
from test_pages import free_port, read


@pytest.mark.parametrize("kind", ["sqlite", "postgres"])
def test_the_schema_files_are_those_of_the_library(cli: str, kind: str) -> None:
    printed = subprocess.check_output([cli, "outbox", "schema", kind], text=True)
    assert (Path(eventlog.__file__).parent / "sql" / f"{kind}_outbox.sql").read_text() == printed


def test_cpp_and_python_relays_take_over_from_each_other(
    cli: str, processes: Processes, directory: Path, tmp_path: Path, database: Database
) -> None:
    pipeline, port = tmp_path / "pipeline.toml", free_port()
    pipeline.write_text(f'[relay]\nfrom = "{database.source}"\nadd_id = true\n')

    def append(outbox: eventlog.Outbox, value: str) -> None:
        with database.transaction() as connection:
            outbox.append(connection, "orders", value, key="k", headers={"a": b"\xff"})
        outbox.catch_up(LONG)

    with eventlog.open(directory) as log:
        with log.outbox(database, name="relay") as outbox:
            append(outbox, "by Python")
            command: list[str | Path] = [cli, "connect", directory, pipeline, "--metrics", f"127.0.0.1:{port}"]
            relay = processes.run(*command, stderr=subprocess.STDOUT)
            assert "[relay] standby" in relay.line()
        assert relay.line().endswith("[relay] running")
        with log.outbox(database, name="relay") as outbox:
            append(outbox, "by C++")
            with urlopen(f"http://127.0.0.1:{port}/metrics") as response:
                assert b'eventlog_connector_backlog{connector="relay"}' in response.read()
            relay.kill()
            append(outbox, "by Python again")
        records = list(log.read("orders"))
    assert [record.text for record in records] == ["by Python", "by C++", "by Python again"]
    assert {(record.key, record.headers["a"], len(record.headers["id"])) for record in records} == {
        ("k", b"\xff", len(records[0].headers["id"]))
    }


def test_a_server_has_the_backlog_metrics_of_a_python_relay(
    cli: str, processes: Processes, directory: Path, database: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    def gauge(name: str) -> int:
        with urlopen(f"http://{address}/metrics") as response:
            found = re.search(rf'^eventlog_connector_{name}{{connector="relay"}} (\d+)', response.read().decode(), re.M)
        return -1 if found is None else int(found[1])

    address = processes.run(cli, "serve", directory, "--shared").line()
    monkeypatch.setattr("eventlog._connect.relay._COUNT_SECONDS", 0)
    for reader in ["sqlite_reader.SqliteReader", "postgres_reader.PostgresReader"]:  # busy, and never catches up
        monkeypatch.setattr(f"eventlog._connect.{reader}.move", lambda *_: not Event().wait(0.01))
    with eventlog.open(directory) as log, log.outbox(database, name="relay") as outbox:
        with database.transaction() as connection:
            for _ in range(2):
                outbox.append(connection, "orders", "", timestamp=datetime.now(UTC) - timedelta(hours=1))
        eventually(lambda: gauge("backlog") == 2)
        assert gauge("backlog_age_seconds") >= 3600
        outbox.close()
        assert gauge("backlog") == -1


@pytest.mark.skipif(not shutil.which("kcat"), reason="needs kcat")
def test_a_shared_server_regains_the_log_and_stores_what_python_can_read(
    cli: str, processes: Processes, directory: Path
) -> None:
    def produce(address: str, codec: str) -> None:
        subprocess.run(
            ["kcat", "-P", "-b", address, "-t", "orders", "-z", codec], input=codec.encode() * 99, check=True
        )

    server = processes.run(cli, "serve", directory, "--shared")
    with eventlog.open(directory, may_own=False) as log:
        address = server.line()
        for codec in ["gzip", "snappy", "lz4"]:
            produce(address, codec)
        server.kill()
        assert len(list(log.read("orders"))) == 3
        produce(processes.run(cli, "serve", directory, "--shared").line(), "zstd")
        log.topic("orders").append("own" * 99)
        values = [record.text for record in log.consumer("billing", "orders", timeout=0)]
    assert values == [text * 99 for text in ["gzip", "snappy", "lz4", "zstd", "own"]]


@pytest.mark.skipif(not shutil.which("kcat"), reason="needs kcat")
def test_readers_report_an_open_transaction_and_skip_an_aborted_one(
    cli: str, processes: Processes, directory: Path, caplog: pytest.LogCaptureFixture
) -> None:
    address = processes.run(cli, "serve", directory, "--shared", "--topic", "orders:1").line()
    command = ["kcat", "-P", "-b", address, "-t", "orders", "-X", "transactional.id=shop"]
    with eventlog.open(directory) as log, subprocess.Popen(command, stdin=subprocess.PIPE) as aborted:
        assert aborted.stdin is not None
        aborted.stdin.write(b"aborted\n" * 10_000)
        aborted.stdin.flush()
        eventually(lambda: list(log.read("orders", read_committed=False)))
        readers: list[Iterable[object]] = [log.read("orders", until=1), log.queue("orders", timeout=0)]
        for reader in readers:
            caplog.clear()
            assert not list(reader)
            eventually(lambda: "orders-0: an open transaction" in caplog.text)
        aborted.kill()
        subprocess.run(command, input=b"committed\n", check=True)
        eventually(lambda: [record.text for record in log.read("orders")] == ["committed"])
        assert [job.text for job in log.queue("orders", timeout=0)] == ["committed"]
        assert [record.text for record in log.consumer("g", "orders", timeout=0)] == ["committed"]
        assert log.lag("g") == 0


def test_a_shared_server_takes_over_from_an_application_and_waits_for_a_server(
    cli: str, processes: Processes, directory: Path
) -> None:
    processes.start_owner()
    old = processes.run(cli, "serve", directory, "--shared")
    assert old.line().startswith("127.0.0.1:")
    new = processes.run(cli, "serve", directory, "--shared", stderr=subprocess.STDOUT)
    assert re.search("waiting: .* serves the log to Kafka clients itself", new.line())
    old.kill()
    assert new.line().startswith("127.0.0.1:")
    new.send_signal(signal.SIGTERM)
    assert new.finish() == (0, "")


@pytest.mark.parametrize(("file", "says"), [("missing", "cannot read"), ("/dev/zero", "exceeds the limit of 1 MiB")])
def test_an_unreadable_pipeline_file_is_named(cli: str, directory: Path, file: str, says: str) -> None:
    result = subprocess.run([cli, "connect", directory, file], capture_output=True, text=True, check=False)
    assert result.returncode != 0
    assert file in result.stderr
    assert says in result.stderr


@pytest.mark.parametrize("command", [["connect"], ["serve", "--listen", "127.0.0.1:0", "--connect"]])
def test_the_cli_can_raise_the_record_limit(
    command: list[str], cli: str, processes: Processes, directory: Path, tmp_path: Path
) -> None:
    database, pipeline = tmp_path / "shop.db", tmp_path / "pipeline.toml"
    pipeline.write_text(f'[relay]\nfrom = "sqlite:{database}"\n')
    with closing(sqlite3.connect(database)) as connection:
        connection.execute("PRAGMA journal_mode=WAL")
        connection.executescript(subprocess.check_output([cli, "outbox", "schema", "sqlite"], text=True))
        connection.execute("INSERT INTO eventlog_outbox(topic, value) VALUES ('orders', ?)", ["x" * 3_000_000])
        connection.commit()
    processes.run(cli, command[0], directory, "--max-record-size", "4MB", *command[1:], pipeline)
    consume: list[str | Path] = [cli, "consume", directory, "orders"]
    eventually(lambda: len(subprocess.run(consume, capture_output=True, check=False).stdout) == 3_000_001)


def test_a_shared_console_resets_a_group(cli: str, processes: Processes, directory: Path) -> None:
    with eventlog.open(directory) as log:
        log.topic("orders").extend(["a", "b"])
        log.reset("billing", "orders", "end")
        url = processes.run(cli, "console", directory, "--shared").line()
        move = json.dumps({"group": "billing", "topic": "orders", "partitions": [[0, 2, 0]]}).encode()
        urlopen(Request(url + "console/move", move, {"Content-Type": "application/json", "Origin": url[:-1]})).close()
        assert log.lag("billing") == 2


@pytest.mark.skipif(not shutil.which("kcat"), reason="needs kcat")
def test_the_documented_buffer_survives_an_outage_of_the_cluster(
    cli: str, processes: Processes, tmp_path: Path
) -> None:
    page = read("docs/guides/kafka-cluster.md").partition("\n## Disk buffer")[2].partition("\n## ")[0]
    remote, local = free_port(), free_port()
    page = page.replace("kafka.example:9092", f"127.0.0.1:{remote}").replace(":9092", f":{local}")
    [pipeline], [commands] = (re.findall(f"```{kind}\n(.*?)```", page, re.DOTALL) for kind in ("toml", "sh"))
    (tmp_path / "pipeline.toml").write_text(pipeline)
    create, serve = ([cli, *command.split()[1:]] for command in commands.splitlines())
    assert processes.run(*create, cwd=tmp_path).finish()[0] == 0

    def start_cluster() -> Process:
        return processes.run(cli, "serve", tmp_path / "cluster", "--listen", f"127.0.0.1:{remote}")

    def produce(numbers: range) -> None:
        lines = "".join(f"ann:{number}\n" for number in numbers).encode()
        subprocess.run(["kcat", "-P", "-b", f"127.0.0.1:{local}", "-t", "clicks", "-K:"], input=lines, check=True)

    cluster, buffer = start_cluster(), processes.run(*serve, cwd=tmp_path)
    assert cluster.line() and buffer.line()
    with eventlog.open(tmp_path / "cluster", mode="read") as mirrored:

        def received() -> list[int]:
            return [int(record.text) for record in mirrored.read("clicks*", read_committed=True)]

        produce(range(1000))
        eventually(received)
        cluster.kill()
        produce(range(1000, 5000))
        buffer.kill()
        assert buffer.wait() and start_cluster().line() and processes.run(*serve, cwd=tmp_path).line()
        eventually(lambda: len(received()) >= 5000)
        assert received() == list(range(5000))


@eventlog.event(version=2, upcast={1: None})
@dataclass(frozen=True)
class Listed:
    name: str
    cents: int
    weight: float
    is_new: bool
    sizes: dict[str, list[int]]


@pytest.mark.usefixtures("cli")
def test_cpp_and_python_read_the_json_events_of_each_other(directory: Path) -> None:
    event = Listed('a "\N{GRINNING FACE}" \\ \0\n', 2**61 + 1, 0.1, True, {"\N{EURO SIGN}": [1, -2], "": []})
    with eventlog.open(directory) as log:
        log.event_store("shop").append(event)
    subprocess.run([os.environ["EVENTLOG_JSON_PEER"], directory], check=True)
    with eventlog.open(directory) as log:
        assert [e.data for e in log.event_store("shop").read(stream="cpp")] == [replace(event, cents=2 * event.cents)]


@pytest.mark.parametrize("uses_outbox", [False, True])
def test_the_cli_retries_a_job_by_the_id_that_its_worker_has_logged(
    cli: str, tmp_path: Path, caplog: pytest.LogCaptureFixture, uses_outbox: bool
) -> None:
    def connect() -> sqlite3.Connection:
        return sqlite3.connect(tmp_path / "shop.db", timeout=LONG)

    with eventlog.open(tmp_path / "log") as log, closing(connect()) as database:
        jobs = log.queue("jobs", tries=1)

        @jobs.task
        def ship() -> None:
            raise OSError("no courier")

        if uses_outbox:
            database.execute("PRAGMA journal_mode = WAL")
            outbox = log.outbox(connect)
            with database:
                database.execute("BEGIN")
                outbox.put(database, ship)
        else:
            ship.put()
        jobs.run(max_jobs=1)
        [logged] = re.findall(r"job (\S+) of jobs \(ship\) has failed", caplog.text)
        subprocess.run([cli, "queue", "retry", tmp_path / "log", "jobs", logged], check=True)
        assert jobs.count_dead() == 0
