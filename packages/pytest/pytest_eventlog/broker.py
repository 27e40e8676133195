"""Controls a broker with JSON over HTTP, on the same port that Kafka clients use."""

from __future__ import annotations

import json
import os
from base64 import b64decode, b64encode
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import asdict, dataclass
from datetime import timedelta
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, ClassVar
from urllib.parse import quote, urlencode

from .process import run_broker

_TIMEOUT_SECONDS = 60
__tracebackhide__ = True  # pytest then points at the line of the test


@dataclass(frozen=True)
class Fault:
    """A fault, and the requests that it applies to. Broker.inject describes the fields."""

    api: str
    topic: str
    client_id: str
    times: int
    error: str
    delay_ms: int
    disconnect: bool
    broker: int


@dataclass(frozen=True)
class Request:
    """A request that a client has sent."""

    api: str  # "Produce"
    version: int
    client_id: str
    body: dict[str, Any]  # all fields: {"acks": -1, "topics": [...], ...}


@dataclass(frozen=True)
class RecordMetadata:
    """Where a record is in its topic."""

    partition: int
    offset: int


@dataclass(frozen=True)
class Record:
    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    key: bytes | None
    value: bytes | None
    headers: list[tuple[str, bytes | None]]


@dataclass(frozen=True)
class Broker:
    """A handle to the broker that `eventlog serve --memory` runs at this address. Thread-safe.

    A call that the broker rejects raises ValueError with the reason.
    """

    address: str  # for bootstrap.servers
    ALWAYS: ClassVar[int] = 2**31 - 1  # as `times` of a fault: until heal() or reset()

    def __str__(self) -> str:
        return self.address

    @property
    def schema_registry_url(self) -> str:
        """The URL of the broker's Schema Registry: "http://127.0.0.1:43121"."""
        return f"http://{self.address}"

    def inject(
        self,
        api: str = "",
        *,
        topic: str = "",
        client_id: str = "",
        times: int = 1,
        error: str = "",
        delay_ms: int = 0,
        disconnect: bool = False,
        broker: int = 0,
    ) -> None:
        """Applies a fault to the next `times` matching requests.

        A request matches by API ("Produce"), topic, client and broker; an omitted filter matches everything. The broker
        responds with `error` ("NOT_LEADER_OR_FOLLOWER") without executing the request. `delay_ms` delays the response.
        With `disconnect` the broker closes the connection instead of responding: without `error` it has executed the
        request, but the client cannot know that.
        """
        fault = Fault(api, topic, client_id, times, error, delay_ms, disconnect, broker)
        self._call("POST", "/faults", asdict(fault))

    def faults(self) -> list[Fault]:
        """Returns the faults that are not used up yet."""
        return [Fault(**fault) for fault in self._call("GET", "/faults")]

    def heal(self) -> None:
        """Removes all faults."""
        self._call("DELETE", "/faults")

    def requests(self, api: str = "") -> list[Request]:
        """Returns the client requests received so far, for this API or for all."""
        return [Request(**request) for request in self._call("GET", "/requests?" + urlencode({"api": api}))]

    def create_topic(
        self, name: str, partitions: int = 1, configs: Mapping[str, str | int | bool] | None = None
    ) -> None:
        """Creates a topic with Kafka's configs: {"cleanup.policy": "compact"}."""
        self._call("POST", "/topics", {"name": name, "partitions": partitions, "configs": dict(configs or {})})

    def append(
        self,
        topic: str,
        value: str | bytes | None,
        key: str | bytes | None = None,
        headers: Mapping[str, str | bytes | None] | None = None,
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> RecordMetadata:
        """Appends a record, as a producer would. By default the key selects the partition, and the time is now."""
        record: dict[str, Any] = {
            "key": _to_json(key),
            "value": _to_json(value),
            "headers": {name: _to_json(header) for name, header in (headers or {}).items()},
        }
        if partition is not None:
            record["partition"] = partition
        if timestamp_ms is not None:
            record["timestamp_ms"] = timestamp_ms
        [appended] = self._call("POST", f"/topics/{quote(topic, safe='')}", record)
        return RecordMetadata(**appended)

    def records(self, topic: str) -> list[Record]:
        """Returns the committed records, sorted by partition and offset."""
        return [_to_record(record) for record in self._call("GET", "/records?" + urlencode({"topic": topic}))]

    def wait_for(self, topic: str, count: int = 1, *, timeout: timedelta | float = 10) -> list[Record]:
        """Waits until the topic has at least `count` records, and returns them.

        After the timeout, in seconds or as a timedelta, raises TimeoutError with the records that did arrive.
        """
        timeout_ms = _to_ms(timeout)
        wait = {"topic": topic, "count": count, "timeout_ms": timeout_ms}
        self._send("POST", "/wait", json.dumps(wait).encode(), more_seconds=max(timeout_ms, 0) / 1000)
        return self.records(topic)

    def load(self, file: str | os.PathLike[str]) -> None:
        """Creates the topics and appends the records of a JSON Lines file: {"topic": "orders", "value": "order-1"}."""
        self._send("POST", "/records.jsonl", Path(file).read_bytes(), about=f"{file}: ")

    def save(self, file: str | os.PathLike[str], *topics: str) -> None:
        """Writes the records of these topics, or of all topics, to a file for load()."""
        Path(file).write_bytes(self._send("GET", "/records.jsonl?" + urlencode({"topic": topics}, doseq=True)))

    def advance(self, time: timedelta | float) -> None:
        """Advances time, by seconds or a timedelta.

        Records expire, members that send no heartbeats are removed, and transactions that have been open for too long
        are aborted.
        """
        self._call("POST", "/time", {"advance_ms": _to_ms(time)})

    def move_leader(self, topic: str, partition: int, broker: int) -> None:
        """Makes another broker the leader of a partition. Clients have to find it."""
        self._call("POST", "/leaders", {"topic": topic, "partition": partition, "broker": broker})

    def move_coordinator(self, key: str, broker: int) -> None:
        """Makes another broker the coordinator of a group or of a transactional id."""
        self._call("POST", "/coordinators", {"key": key, "broker": broker})

    def reset(self) -> None:
        """Restores the initial state, except for the time."""
        self._call("POST", "/reset")

    def _call(self, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
        return json.loads(self._send(method, path, None if body is None else json.dumps(body).encode()))

    def _send(
        self, method: str, path: str, body: bytes | None = None, *, more_seconds: float = 0, about: str = ""
    ) -> bytes:
        with closing(HTTPConnection(self.address, timeout=_TIMEOUT_SECONDS + more_seconds)) as connection:
            connection.request(method, path, body)
            response = connection.getresponse()
            answer = response.read()
        if response.status == HTTPStatus.OK:
            return answer
        error = TimeoutError if response.status == HTTPStatus.REQUEST_TIMEOUT else ValueError
        raise error(about + json.loads(answer)["error"])


@contextmanager
def start_broker(topics: Mapping[str, int] | None = None, *, brokers: int = 1) -> Iterator[Broker]:
    """Runs a broker until the block ends or this process exits.

    topics: names and partition counts, {"orders": 4}. These topics are recreated after each reset.
    brokers: the number of brokers that clients see, 1 to 100. They share the records.
    """
    with run_broker(topics or {}, brokers) as address:
        yield Broker(address)


def _to_ms(time: timedelta | float) -> int:
    return (time if isinstance(time, timedelta) else timedelta(seconds=time)) // timedelta(milliseconds=1)


def _to_json(data: str | bytes | None) -> str | dict[str, str] | None:
    return {"base64": b64encode(data).decode()} if isinstance(data, bytes) else data


def _to_bytes(data: str | dict[str, str] | None) -> bytes | None:
    """Decodes a JSON value. Bytes that are not valid UTF-8 arrive as base64."""
    return b64decode(data["base64"]) if isinstance(data, dict) else data.encode() if data is not None else None


def _to_record(fields: dict[str, Any]) -> Record:
    headers = [
        ((_to_bytes(name) or b"").decode(errors="replace"), _to_bytes(value)) for name, value in fields["headers"]
    ]
    return Record(
        topic=fields["topic"],
        partition=fields["partition"],
        offset=fields["offset"],
        timestamp_ms=fields["timestamp_ms"],
        key=_to_bytes(fields["key"]),
        value=_to_bytes(fields["value"]),
        headers=headers,
    )
