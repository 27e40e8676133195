"""Reads the log of another process, live, whatever language that is written in. Ctrl-C ends it."""

import sys

import eventlog

with eventlog.open(sys.argv[1], mode="read") as log:
    print("topics:", ", ".join(log.topics()))
    for record in log.read("*", start=-10, until=None):  # the last ten of each partition, then what comes
        place = f"{record.topic}/{record.partition}@{record.offset}"
        print(f"{record.timestamp:%H:%M:%S} {place} {record.key}: {record.value.decode(errors='replace')}")
