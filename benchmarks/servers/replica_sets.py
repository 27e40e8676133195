#!/usr/bin/env python3
"""Compares the produce throughput of three `eventlog serve` members with that of three Apache Kafka brokers, and
prints a table for docs/reference/performance.md.

    ./dev build && ./dev setup servers && benchmarks/servers/replica_sets.py

One idempotent kcat producer sends records of 100 bytes with acks=all. The clusters run one after another.
"""

import contextlib
import json
import signal
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from kafka_broker import KafkaBroker
from processes import Process, free_port

BUILD = Path(__file__).resolve().parent.parent.parent / "build"
KAFKA = Path.home() / ".cache/eventlog/kafka-4.4.0/libs"
PARTITIONS = 12
# The number of partitions that receive records, and the most records in a batch.
WORKLOADS = [(PARTITIONS, 1), (PARTITIONS, 100), (PARTITIONS, 10_000), (1, 10_000)]
WARM_UP_SECONDS = 60  # for Kafka's JIT compiler
SECONDS = 3
RUNS = 3

type Cluster = Callable[[Path, list[int]], Iterator[Process]]


def eventlog(folder: Path, ports: list[int]) -> Iterator[Process]:
    port = free_port()
    url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{free_port()}"
    command: list[object] = ["etcd", "--data-dir", folder / "etcd", "--listen-client-urls", url]
    command += ["--advertise-client-urls", url, "--listen-peer-urls", peer]
    command += ["--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}"]
    etcd = Process(folder / "etcd.log", command)
    yield etcd
    etcd.await_port(port)
    for port in ports:
        command = [BUILD / "bin/eventlog", "serve", folder / str(port), "--listen", f"127.0.0.1:{port}"]
        command += ["--replica-set", "bench", "--replica-listen", f"127.0.0.1:{free_port()}", "--coordinator", url]
        yield Process(folder / f"{port}.log", [*command, "--num-partitions", PARTITIONS])


def kafka(folder: Path, ports: list[int], *, fsyncs: bool) -> Iterator[Process]:
    controllers = {node: free_port() for node in range(1, len(ports) + 1)}
    configs = {"num.partitions": PARTITIONS, "default.replication.factor": 3, "min.insync.replicas": 2}
    if fsyncs:
        configs["log.flush.interval.messages"] = 1  # the default of each topic's flush.messages
    for node, port in zip(controllers, ports, strict=True):
        yield KafkaBroker(folder, KAFKA, node, port, controllers, configs).start()


class Client:
    def __init__(self, folder: Path, ports: list[int]) -> None:
        self._input = folder / "records"
        self._kcat = ["kcat", "-b", ",".join(f"127.0.0.1:{port}" for port in ports)]
        self._sent = 0

    def is_in_sync(self) -> bool:
        """Creates the topic, and returns whether each of its partitions has three in-sync replicas."""
        listed = subprocess.run([*self._kcat, "-LJ", "-t", "bench"], capture_output=True, check=False)
        partitions = json.loads(listed.stdout)["topics"][0]["partitions"] if listed.returncode == 0 else []
        return [len(partition["isrs"]) for partition in partitions] == [3] * PARTITIONS

    def warm_up(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for partitions, batch in WORKLOADS:
                self._produce(partitions, batch, min(1000 * batch, 100_000))

    def rate(self, partitions: int, batch: int) -> float:
        """Returns the median in records/s, of runs that each take at least SECONDS."""
        count = min(1000 * batch, 100_000)
        while (seconds := self._produce(partitions, batch, count)) < SECONDS:
            count = int(count * min(4, 1.3 * SECONDS / seconds))
        rate = count / statistics.median(self._produce(partitions, batch, count) for _ in range(RUNS))
        if not self.is_in_sync() or self._stored() != self._sent:
            raise RuntimeError("a replica has fallen behind, or records are missing")
        return rate

    def _produce(self, partitions: int, batch: int, count: int) -> float:
        thousand = b"".join(b"%08d:%s\n" % (key, b"x" * 100) for key in range(1000))
        self._input.write_bytes(thousand * (count // 1000) + thousand[: count % 1000 * len(thousand) // 1000])
        command = [*self._kcat, "-P", "-t", "bench", "-K:", "-X", "enable.idempotence=true"]
        command += ["-X", f"batch.num.messages={batch}", *(["-p", "0"] if partitions == 1 else [])]
        with self._input.open("rb") as records:
            began = time.monotonic()
            subprocess.run(command, stdin=records, check=True)
        self._sent += count
        return time.monotonic() - began

    def _stored(self) -> int:
        ends = [word for partition in range(PARTITIONS) for word in ("-t", f"bench:{partition}:-1")]
        lines = subprocess.check_output([*self._kcat, "-Q", *ends], text=True).splitlines()
        return sum(int(line.split()[-1]) for line in lines)


def measure(cluster: Cluster) -> Iterator[float]:
    with tempfile.TemporaryDirectory(dir=BUILD) as name, contextlib.ExitStack() as running:
        ports = [free_port() for _ in range(3)]
        for process in cluster(Path(name), ports):
            running.callback(process.stop, signal.SIGKILL)
        client = Client(Path(name), ports)
        deadline = time.monotonic() + 120
        while not client.is_in_sync():
            if time.monotonic() > deadline:
                raise RuntimeError("the cluster has not started")
            time.sleep(1)
        client.warm_up(0 if cluster is eventlog else WARM_UP_SECONDS)
        for workload in WORKLOADS:
            yield client.rate(*workload)


def main() -> None:
    clusters: list[Cluster] = [eventlog, partial(kafka, fsyncs=True), partial(kafka, fsyncs=False)]
    columns = [list(measure(cluster)) for cluster in clusters]
    print("| Partitions | Records per batch | eventlog | Kafka, `flush.messages=1` | Kafka, no fsync |")
    print("|--:|--:|--:|--:|--:|")
    for workload, *rates in zip(WORKLOADS, *columns, strict=True):
        print("".join(f"| {round(float(f'{number:.3g}')):,} " for number in (*workload, *rates)) + "|")


if __name__ == "__main__":
    main()
