"""Follows the log of another process, in any language, live. Ctrl-C stops it."""

import sys

import eventlog

with eventlog.open(sys.argv[1], mode="read") as log:
    print("topics:", ", ".join(log.topics()))
    for record in log.read("*", start=-10, until=None):  # the last ten of each partition, then new records
        place = f"{record.topic}/{record.partition}@{record.offset}"
        print(f"{record.timestamp:%H:%M:%S} {place} {record.key}: {record.value.decode(errors='replace')}")
