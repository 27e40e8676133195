"""Parses a test broker's metrics with the Prometheus client library. Run by `eventlog serve`."""

import json
import os
import socket
import struct
from urllib.request import Request, urlopen

from prometheus_client.parser import text_string_to_metric_families

ADDRESS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
RECORDS = {0: 7, 2: 100}  # by partition
GROUP = 'say "hi"\n\\'


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


def commit(topic: str, partition: int, offset: int) -> None:
    """Sends a Kafka OffsetCommit request, version 2."""
    request = struct.pack(">hhi", 8, 2, 1) + text("test") + text(GROUP) + struct.pack(">i", -1) + text("")
    request += struct.pack(">qi", -1, 1) + text(topic) + struct.pack(">iiq", 1, partition, offset) + text("")
    host, port = ADDRESS.split(":")
    with socket.create_connection((host, int(port))) as broker:
        broker.sendall(struct.pack(">i", len(request)) + request)
        answer = broker.recv(1000)
    assert answer.endswith(b"\0\0"), answer


for partition, count in RECORDS.items():
    body = json.dumps([{"value": str(i), "partition": partition} for i in range(count)])
    urlopen(Request(f"http://{ADDRESS}/topics/orders", body.encode())).close()
commit("orders", 2, 58)

with urlopen(f"http://{ADDRESS}/metrics") as answer:
    families = {family.name: family for family in text_string_to_metric_families(answer.read().decode())}

appended = families["eventlog_records_appended"]  # the parser strips _total from counter names
assert appended.type == "counter"
assert {int(sample.labels["partition"]): sample.value for sample in appended.samples} == RECORDS, appended
lag = families["eventlog_group_lag_records"]
assert [(sample.labels, sample.value) for sample in lag.samples] == [
    ({"group": GROUP, "topic": "orders", "partition": "2"}, 42)
], lag
assert families["eventlog_sync_duration_seconds"].type == "histogram"
assert [sample.value for sample in families["eventlog_poisoned"].samples] == [0]
assert all(family.documentation for family in families.values())
