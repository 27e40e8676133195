"""Measures the CPU time of an inbox, against a hand-written loop that stores each batch with its offset."""

import argparse
import tempfile
from collections.abc import Callable, Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

import eventlog
from outbox_relay import connect, cpu_seconds, execute


def insert(connection: Any, orders: Sequence[eventlog.Record]) -> None:
    keys, values = [order.key for order in orders], [order.text for order in orders]
    if hasattr(connection, "pgconn"):
        connection.execute("INSERT INTO invoices SELECT * FROM unnest(%s::text[], %s::text[])", [keys, values])
    else:
        connection.executemany("INSERT INTO invoices VALUES (?, ?)", zip(keys, values, strict=True))


def by_hand(log: eventlog.Log, url: str) -> None:
    with closing(connect(url)) as connection, log.read("orders") as reader:
        while orders := reader.poll(0):
            insert(connection, orders)
            connection.execute(f"UPDATE position SET next_offset = {orders[-1].offset + 1}")
            connection.commit()


def by_page(log: eventlog.Log, url: str) -> None:
    with log.inbox("pages", "orders", database=lambda: connect(url), apply_page=insert) as inbox:
        inbox.catch_up()


def by_record(log: eventlog.Log, url: str) -> None:
    sql = "INSERT INTO invoices VALUES " + ("(%s, %s)" if url.startswith("postgres") else "(?, ?)")

    def insert_one(connection: Any, order: eventlog.Record) -> None:
        connection.execute(sql, [order.key, order.text])

    with log.inbox("records", "orders", database=lambda: connect(url), apply=insert_one) as inbox:
        inbox.catch_up()


def measure(postgres: str | None, records: int) -> str:
    ways: dict[str, Callable[[eventlog.Log, str], None]] = {"SQL": by_hand, "apply_page": by_page, "apply": by_record}
    results = []
    with tempfile.TemporaryDirectory(dir=".") as folder, eventlog.open(Path(folder, "log")) as log:
        url = postgres or str(Path(folder, "shop.db"))
        tables = "invoices, position, eventlog_offsets, eventlog_owners"
        execute(url, f"DROP TABLE IF EXISTS {tables}" if postgres else "PRAGMA journal_mode=WAL")
        execute(url, "CREATE TABLE invoices(customer text, item text)")
        execute(url, "CREATE TABLE position AS SELECT 0 AS next_offset")
        for start in range(0, records, 10_000):
            log.topic("orders").extend([(f"order-{number}", "x" * 100) for number in range(start, start + 10_000)])
        for name, way in ways.items():
            execute(url, "TRUNCATE invoices" if postgres else "DELETE FROM invoices")
            before = cpu_seconds()
            way(log, url)
            results.append(f"{name} {1e6 * (cpu_seconds() - before) / records:.1f} µs")
    return ", ".join(results)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--postgres", metavar="URL", help="also measure this database, whose inbox tables are dropped")
    parser.add_argument("--records", type=int, default=200_000)
    options = parser.parse_args()
    for kind, postgres in [("SQLite", None), ("PostgreSQL", options.postgres)][: 2 if options.postgres else 1]:
        print(f"{kind}, CPU time per record: {measure(postgres, options.records)}", flush=True)


if __name__ == "__main__":
    main()
