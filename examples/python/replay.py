"""Replay by time: reads the sales between two times, and resets a group so that it reprocesses recent records."""

import sys
from datetime import UTC, datetime, timedelta

import eventlog

now = datetime.now(UTC)
with eventlog.open(sys.argv[1]) as log:
    sales = log.topic("sales")
    for hours in range(24, 0, -1):
        sales.append(str(hours), timestamp=now - timedelta(hours=hours))

    morning = log.read("sales", start=now - timedelta(hours=20), until=now - timedelta(hours=12))
    print("sold:", sum(int(sale.value) for sale in morning))

    with log.consumer("report", "sales", timeout=0) as report:
        print("first run:", sum(1 for _ in report))
    log.reset("report", "sales", now - timedelta(hours=3))
    with log.consumer("report", "sales", timeout=0) as report:
        print("again:", [sale.text for sale in report])
