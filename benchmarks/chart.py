#!/usr/bin/env python3
"""Draws a chart from `./dev bench --json FILE`: chart.py FILE > docs/reference/performance.svg

Each bar shows how many times faster or slower eventlog is than another embedded store. The thin lines show the
range of the repetitions.
"""

import json
import sys

from plot import Bar, Row, draw, figures

WORKLOADS = {
    "append_process_vs_rocksdb": "Append without fsync, vs. RocksDB",
    "append_process_vs_lmdb": "Append without fsync, vs. LMDB",
    "append_disk_vs_sqlite_full": "Durable append, vs. SQLite",
    "append_disk_vs_rocksdb_sync": "Durable append, vs. RocksDB",
    "poll_vs_lmdb_scan": "Sequential read, vs. LMDB",
    "latest_vs_lmdb": "Key lookup, vs. LMDB",
    "history_vs_sqlite": "History of one key, vs. SQLite",
    "jobs_disk_4_workers_vs_sqlite": "Durable jobs, 4 workers, vs. SQLite",
    "guests_8_disk_vs_sqlite_full": "Durable append, 8 guest processes, vs. SQLite",
    "guests_1_disk_vs_sqlite_full": "Durable append, 1 guest process, vs. SQLite",
    "guests_1_process_vs_sqlite": "Append without fsync, 1 guest process, vs. SQLite",
}


def bar_of(row: Row) -> Bar:
    speedup = figures(row)  # these benchmarks report ratios above 1 if eventlog is faster
    return WORKLOADS[row["name"]], speedup[0] >= 1, speedup


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as file:
        rows = {row["name"]: row for row in json.load(file)}
    title = "Speed of eventlog relative to the other store (right of 1× is faster)"
    print(draw(title, [bar_of(rows[name]) for name in WORKLOADS]))


if __name__ == "__main__":
    main()
