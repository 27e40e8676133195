"""Controls a broker with JSON over HTTP, on the same port that Kafka clients use."""

import json
import logging
import os
from base64 import b64decode
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from datetime import timedelta
from http import HTTPStatus
from pathlib import Path
from typing import Any, ClassVar
from urllib.parse import quote, urlencode

from .arguments import Data, Headers, Value, encode_data, encode_headers, encode_value, to_integer, to_ms
from .connection import send_request
from .process import run_broker

_TIMEOUT_SECONDS = 60
_MAX_WAIT_MS = 3_600_000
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
    partition: int | None = None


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
    headers: list[tuple[str, bytes | None]]  # invalid UTF-8 in a name is decoded with "surrogateescape"


@dataclass(frozen=True)
class Broker:
    """A handle to the broker that `eventlog serve --memory` runs at this address. Thread-safe.

    A call that the broker rejects raises ValueError with the reason. If the broker has exited, every call raises
    ConnectionError with the exit code and the broker's error output.

    pytest-socket, HTTPretty, Mocket, VCR.py and responses do not intercept these methods. They still intercept the
    application's own Python sockets or HTTP requests, including those to the Schema Registry.
    """

    address: str  # for bootstrap.servers
    ALWAYS: ClassVar[int] = 2**31 - 1  # as `times` of a fault: until heal() or reset()

    def __str__(self) -> str:
        return self.address

    @property
    def schema_registry_url(self) -> str:
        """The URL of the broker's Schema Registry: "http://127.0.0.1:43121"."""
        return f"http://{self.address}"

    @property
    def bootstrap_servers(self) -> str:
        """The addresses of all brokers, separated by commas."""
        return ",".join(broker["address"] for broker in self._call("GET", "/brokers"))

    def inject(
        self,
        api: str = "",
        *,
        topic: str = "",
        partition: int | None = None,
        client_id: str = "",
        times: int = 1,
        error: str = "",
        delay_ms: int = 0,
        disconnect: bool = False,
        broker: int = 0,
    ) -> None:
        """Applies a fault to the next `times` matching requests.

        A request matches by API ("Produce"), topic, partition, client and broker; an omitted filter matches everything.
        The request's other topics and partitions are served as usual.

        The broker responds with `error` ("NOT_LEADER_OR_FOLLOWER") without executing the request. `delay_ms` delays the
        response. With `disconnect` the broker closes the connection instead of responding: without `error` it has
        executed the request, but the client cannot know that.
        """
        fault = Fault(api, topic, client_id, times, error, delay_ms, disconnect, broker, partition)
        self._call("POST", "/faults", {name: value for name, value in asdict(fault).items() if value is not None})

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
        self,
        name: str,
        partitions: int | None = None,
        configs: Mapping[str, str | int | bool] | None = None,
        *,
        replication_factor: int | None = None,
    ) -> None:
        """Creates a topic with Kafka's configs: {"cleanup.policy": "compact"}.

        The defaults are the broker's num.partitions and default.replication.factor.
        """
        topic: dict[str, Any] = {"name": name, "configs": dict(configs or {})}
        if partitions is not None:
            topic["partitions"] = to_integer("partitions", partitions)
        if replication_factor is not None:
            topic["replication_factor"] = to_integer("replication_factor", replication_factor)
        self._call("POST", "/topics", topic)

    def append(
        self,
        topic: str,
        value: Value,
        key: Data = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> RecordMetadata:
        """Appends a record, as a producer would. By default the key selects the partition, and the time is now.

        Text is stored as UTF-8, bytes-like objects unchanged, and None as null, which differs from an empty string. A
        value that is a dict, list, tuple, number or bool is stored as compact JSON: 42 is the text 42. `headers` is a
        dict, or a list of (name, value) in which names may repeat. Other types, NaN and lone surrogates raise
        ValueError. The fields of a Record can be passed unchanged, including a header name that is not valid UTF-8.
        """
        record: dict[str, Any] = {
            "key": encode_data("the key", key),
            "value": encode_value(value),
            "headers": encode_headers(headers),
        }
        if partition is not None:
            record["partition"] = to_integer("partition", partition)
        if timestamp_ms is not None:
            record["timestamp_ms"] = to_integer("timestamp_ms", timestamp_ms)
        [appended] = self._call("POST", f"/topics/{quote(topic, safe='')}", record)
        return RecordMetadata(**appended)

    def records(self, topic: str) -> list[Record]:
        """Returns the committed records, sorted by partition and offset."""
        return [_to_record(record) for record in self._call("GET", "/records?" + urlencode({"topic": topic}))]

    def wait_for(self, topic: str, count: int = 1, *, timeout: timedelta | float = 10) -> list[Record]:
        """Waits until the topic has at least `count` records, and returns them.

        After the timeout, in seconds or as a timedelta, raises TimeoutError with the records that did arrive. The
        timeout of every wait can be up to one hour.
        """
        self._wait("/wait", {"topic": topic, "count": count}, timeout)
        return self.records(topic)

    def wait_for_assignment(self, group: str, members: int = 1, *, timeout: timedelta | float = 10) -> None:
        """Waits until the group has at least `members` members, which have their partitions and starting positions.

        The group does not skip a record that is appended afterwards. After the timeout, raises TimeoutError with the
        state of the group.
        """
        self._wait("/wait/assignment", {"group": group, "members": members}, timeout)

    def wait_for_commits(self, group: str, *, timeout: timedelta | float = 10) -> None:
        """Waits until the group has committed every record of the topics that it reads.

        After the timeout, raises TimeoutError with the lag.
        """
        self._wait("/wait/commits", {"group": group}, timeout)

    def load(self, file: str | os.PathLike[str]) -> None:
        """Creates the topics and appends the records of a JSON Lines file: {"topic": "orders", "value": "order-1"}."""
        response = self._send("POST", "/records.jsonl", Path(file).read_bytes(), about=f"{file}: ")
        if warning := json.loads(response).get("warning"):
            logging.getLogger("pytest_eventlog").warning("%s: %s", file, warning)

    def save(self, file: str | os.PathLike[str], *topics: str) -> None:
        """Writes the records of these topics, or of all topics, to a file for load()."""
        Path(file).write_bytes(self._send("GET", "/records.jsonl?" + urlencode({"topic": topics}, doseq=True)))

    def advance(self, time: timedelta | float) -> None:
        """Advances time, by seconds or a timedelta.

        Records expire, members that send no heartbeats are removed, and transactions that have been open for too long
        are aborted.
        """
        self._call("POST", "/time", {"advance_ms": to_ms("the time", time)})

    def move_leader(self, topic: str, partition: int, broker: int) -> None:
        """Makes another broker the leader of a partition. Clients have to find it."""
        self._call("POST", "/leaders", {"topic": topic, "partition": partition, "broker": broker})

    def move_coordinator(self, key: str, broker: int) -> None:
        """Makes another broker the coordinator of a group or of a transactional id."""
        self._call("POST", "/coordinators", {"key": key, "broker": broker})

    def stop_broker(self, broker: int = 1) -> None:
        """Stops a broker until start_broker() or reset(). It refuses Kafka clients, and others take over its roles."""
        self._call("POST", "/brokers/stop", {"broker": broker})

    def start_broker(self, broker: int = 1) -> None:
        """Starts a stopped broker. It is in sync immediately."""
        self._call("POST", "/brokers/start", {"broker": broker})

    def reset(self) -> None:
        """Restores the newest baseline, or the initial state if there is none. Does not reset the time.

        Groups that were reading receive every record that is appended afterwards, and schema IDs stay resolvable.
        """
        self._call("POST", "/reset")

    def save_baseline(self) -> None:
        """Saves the topics, records, committed offsets and schemas as the state that each later reset restores."""
        self._call("POST", "/baselines")

    def drop_baseline(self) -> None:
        """Drops the newest baseline, so that later resets restore the previous one."""
        self._call("DELETE", "/baselines")

    @contextmanager
    def baseline(self, seed: Callable[[Broker], object]) -> Iterator[None]:
        """Resets the broker, calls `seed`, and keeps the result as a baseline until the block ends.

        For fixtures with class, module or session scope:

            with kafka_session.baseline(lambda kafka: kafka.load("products.jsonl")):
                yield
        """
        self.reset()  # or the baseline would include the records of the previous test
        seed(self)
        depth = self._call("POST", "/baselines")["count"]
        try:
            yield
        finally:
            newer = self._call("GET", "/baselines")["count"] - depth
            for _ in range(newer + 1):
                self.drop_baseline()
        if newer > 0:
            raise RuntimeError(
                "a baseline ended before a newer one, which contains its records and was dropped with it. Match each "
                "save_baseline() with drop_baseline(), and make fixtures with a wider scope start first (autouse=True)"
            )

    def _wait(self, path: str, condition: dict[str, Any], timeout: timedelta | float) -> None:
        timeout_ms = to_ms("the timeout", timeout)
        if not 0 <= timeout_ms <= _MAX_WAIT_MS:
            raise ValueError(f"the timeout must be at least 0 and at most one hour (3600 seconds), not {timeout!r}")
        self._send("POST", path, json.dumps(condition | {"timeout_ms": timeout_ms}).encode(), timeout_ms / 1000)

    def _call(self, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
        return json.loads(self._send(method, path, b"" if body is None else json.dumps(body).encode()))

    def _send(self, method: str, path: str, body: bytes = b"", more_seconds: float = 0, *, about: str = "") -> bytes:
        status, answer = send_request(self.address, method, path, body, _TIMEOUT_SECONDS + more_seconds)
        if status == HTTPStatus.OK:
            return answer
        error = TimeoutError if status == HTTPStatus.REQUEST_TIMEOUT else ValueError
        raise error(about + json.loads(answer)["error"])


@contextmanager
def start_broker(
    topics: Mapping[str, int] | None = None,
    *,
    brokers: int = 1,
    num_partitions: int | None = None,
    auto_create_topics: bool = True,
    settings: Mapping[str, str | int | bool] | None = None,
    users: Mapping[str, str] | None = None,
    acls: Iterable[str] = (),
) -> Iterator[Broker]:
    """Runs a broker until the block ends or this process exits. Also works without pytest; call reset() between tests.

    topics: names and partition counts, {"orders": 4}. These topics are recreated after each reset.
    brokers: the number of brokers that clients see, 1 to 100. They share the records.
    num_partitions: num.partitions, the partition count of topics that are created without one. Default 1.
    auto_create_topics: auto.create.topics.enable, whether a client creates a topic by using it.
    settings: Kafka's broker configs, {"min.insync.replicas": 2}.
    users: names and passwords. Kafka clients must then log in with SASL.
    acls: rules such as "allow ann Read,Describe topic orders". Without any, the users may do everything.
    """
    options = [f"--topic={name}:{partitions}" for name, partitions in (topics or {}).items()]
    options += [] if num_partitions is None else [f"--num-partitions={num_partitions}"]
    options += [] if auto_create_topics else ["--no-auto-create-topics"]
    options += [f"--config={name}={value}" for name, value in (settings or {}).items()]
    options += [f"--user={name}:{password}" for name, password in (users or {}).items()]
    options += [f"--acl={rule}" for rule in ([acls] if isinstance(acls, str) else acls)]
    with run_broker(brokers, options) as address:
        yield Broker(address)


def _to_bytes(data: str | dict[str, str] | None) -> bytes | None:
    """Decodes a JSON value. Bytes that are not valid UTF-8 arrive as base64."""
    return b64decode(data["base64"]) if isinstance(data, dict) else data.encode() if data is not None else None


def _to_record(fields: dict[str, Any]) -> Record:
    headers = [
        ((_to_bytes(name) or b"").decode(errors="surrogateescape"), _to_bytes(value))
        for name, value in fields["headers"]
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
