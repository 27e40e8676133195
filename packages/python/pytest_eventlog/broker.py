"""The control of a broker: JSON over HTTP, on the port of Kafka's clients."""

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
    """Which requests of clients are met, and with what. Broker.inject has the meaning of each field."""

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
    """A broker that `eventlog serve --memory` has at this address. Threads can share it.

    A call that the broker refuses raises ValueError with its reason.
    """

    address: str  # for bootstrap.servers
    ALWAYS: ClassVar[int] = 2**31 - 1  # as `times` of a fault: until heal() or reset()

    def __str__(self) -> str:
        return self.address

    @property
    def schema_registry_url(self) -> str:
        """Of the broker's Schema Registry: "http://127.0.0.1:43121"."""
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
        """Meets the next `times` requests with a fault.

        Only requests of this API ("Produce"), for this topic, of this client and to this broker count; what is left out
        fits all. The broker answers with `error` ("NOT_LEADER_OR_FOLLOWER") and does nothing else. It answers later by
        `delay_ms`. With `disconnect` it closes the connection in place of an answer: without `error` it has done what
        was asked, and the client cannot know.
        """
        fault = Fault(api, topic, client_id, times, error, delay_ms, disconnect, broker)
        self._call("POST", "/faults", asdict(fault))

    def faults(self) -> list[Fault]:
        """Those that have not met all their requests yet."""
        return [Fault(**fault) for fault in self._call("GET", "/faults")]

    def heal(self) -> None:
        """Forgets all faults."""
        self._call("DELETE", "/faults")

    def requests(self, api: str = "") -> list[Request]:
        """The requests of clients so far, of this API or of all."""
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
        """Appends a record, as a producer would. Without a partition the key decides; without a time it is now."""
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
        """What a consumer could read: committed records, by partition and offset."""
        return [_to_record(record) for record in self._call("GET", "/records?" + urlencode({"topic": topic}))]

    def wait_for(self, topic: str, count: int = 1, *, timeout: timedelta | float = 10) -> list[Record]:
        """The records of a topic, as soon as it has at least `count`.

        After the timeout, in seconds or as a timedelta, it raises TimeoutError with what has come instead.
        """
        timeout_ms = _to_ms(timeout)
        wait = {"topic": topic, "count": count, "timeout_ms": timeout_ms}
        self._send("POST", "/wait", json.dumps(wait).encode(), more_seconds=max(timeout_ms, 0) / 1000)
        return self.records(topic)

    def load(self, file: str | os.PathLike[str]) -> None:
        """Creates the topics and appends the records of a JSON Lines file: {"topic": "orders", "value": "order-1"}."""
        self._send("POST", "/records.jsonl", Path(file).read_bytes(), about=f"{file}: ")

    def save(self, file: str | os.PathLike[str], *topics: str) -> None:
        """Writes the records of these topics, or of all, as a file for load()."""
        Path(file).write_bytes(self._send("GET", "/records.jsonl?" + urlencode({"topic": topics}, doseq=True)))

    def advance(self, time: timedelta | float) -> None:
        """Moves time forward, by seconds or a timedelta.

        Records expire, members that send no heartbeats are gone, and transactions that are open for too long are
        aborted.
        """
        self._call("POST", "/time", {"advance_ms": _to_ms(time)})

    def move_leader(self, topic: str, partition: int, broker: int) -> None:
        """Makes another broker the leader of a partition. Clients have to find it."""
        self._call("POST", "/leaders", {"topic": topic, "partition": partition, "broker": broker})

    def move_coordinator(self, key: str, broker: int) -> None:
        """Makes another broker the coordinator of a group or of a transactional id."""
        self._call("POST", "/coordinators", {"key": key, "broker": broker})

    def reset(self) -> None:
        """Makes everything as it was at the beginning, but for the time."""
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
    """Runs a broker until the block ends, or this process does.

    topics: names and numbers of partitions, {"orders": 4}. They are there after each reset, too.
    brokers: how many clients see, 1 to 100. They share the records.
    """
    with run_broker(topics or {}, brokers) as address:
        yield Broker(address)


def _to_ms(time: timedelta | float) -> int:
    return (time if isinstance(time, timedelta) else timedelta(seconds=time)) // timedelta(milliseconds=1)


def _to_json(data: str | bytes | None) -> str | dict[str, str] | None:
    return {"base64": b64encode(data).decode()} if isinstance(data, bytes) else data


def _to_bytes(data: str | dict[str, str] | None) -> bytes | None:
    """Bytes that are no UTF-8 come in base64."""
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
