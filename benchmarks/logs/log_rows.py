"""The workloads of the comparison, and the rows that each of them reports."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from disk_usage import used_bytes
from log_drivers import Driver, Job, MeasurementError, Throughput

WITHOUT_FSYNC = ["eventlog", "chronicle", "jetstream", "commitlog", "walrus"]
WITH_FSYNC = ["eventlog", "chronicle", "jetstream", "okaywal", "walrus"]


@dataclass(frozen=True)
class Row:
    name: str
    lower_is_better: bool = False


@dataclass(frozen=True)
class Run:
    """One repetition of a workload on one system."""

    driver: Driver
    directory: Path  # empty
    scale: float  # multiplies the number of records and the duration


@dataclass(frozen=True)
class Workload:
    rows: list[Row]
    systems: list[str]
    measure: Callable[[Run], list[float]]  # returns one figure per row


def verify(written: Throughput, read: Throughput) -> None:
    if (written.all_records, written.sum_of_numbers) != (read.all_records, read.sum_of_numbers):
        raise MeasurementError(
            f"wrote {written.all_records} records whose numbers sum to {written.sum_of_numbers}, "
            f"but read {read.all_records} whose numbers sum to {read.sum_of_numbers}"
        )


def measure_append(value_bytes: int, threads: int, durable: bool, records: int, run: Run) -> list[float]:
    job = Job(run.directory, value_bytes, threads, durable, int(records * run.scale), 0.5 * run.scale)
    written = run.driver.throughput("append", job)
    # The same settings, but no time for a warm-up: this replay only verifies.
    verify(written, run.driver.throughput("replay", replace(job, max_seconds=0)))
    return [written.records_per_second]


def measure_replay(value_bytes: int, records: int, run: Run) -> list[float]:
    # No effective time limit, so that all systems store the same number of records.
    fill = Job(run.directory, value_bytes, max_records=int(records * run.scale), max_seconds=1000)
    written = run.driver.throughput("fill", fill)
    bytes_per_record = used_bytes(run.directory) / written.all_records
    read = run.driver.throughput("replay", Job(run.directory, value_bytes, max_seconds=0.7 * run.scale))
    verify(written, read)
    return [read.records_per_second, bytes_per_record]


def measure_latency(receive_operation: str, run: Run) -> list[float]:
    latency = run.driver.latency(receive_operation, Job(run.directory, 100, max_records=int(2000 * run.scale)))
    return [latency.median_ns / 1000, latency.p99_ns / 1000]


def measure_commands(threads: int, run: Run) -> list[float]:
    # The time ends the run. The record limit spaces the threads' numbers, so it must be a multiple of four times the
    # commands per stream: each thread then starts a new stream, in the warm-up too.
    job = Job(run.directory, 100, threads, durable=True, max_records=640_000, max_seconds=0.8 * run.scale)
    return [run.driver.throughput("commands", job).records_per_second]


def threads_text(threads: int) -> str:
    return "1 thread" if threads == 1 else f"{threads} threads"


def append_without_fsync(value_bytes: int, records: int) -> Workload:
    row = Row(f"append without fsync, {value_bytes} B (records/s)")
    return Workload([row], WITHOUT_FSYNC, partial(measure_append, value_bytes, 1, False, records))


def durable_append(value_bytes: int, threads: int, records: int) -> Workload:
    row = Row(f"durable append, {value_bytes} B, {threads_text(threads)} (records/s)")
    return Workload([row], WITH_FSYNC, partial(measure_append, value_bytes, threads, True, records))


def replay(value_bytes: int, records: int) -> Workload:
    rows = [
        Row(f"replay, {value_bytes} B (records/s)"),
        Row(f"size on disk, {value_bytes} B (bytes/record)", lower_is_better=True),
    ]
    return Workload(rows, WITHOUT_FSYNC, partial(measure_replay, value_bytes, records))


def latency(waiting: str, peer: str) -> Workload:
    rows = [
        Row(f"latency to another process, {waiting}, {statistic} (µs)", lower_is_better=True)
        for statistic in ("median", "p99")
    ]
    return Workload(rows, ["eventlog", peer], partial(measure_latency, f"receive-{waiting}"))


def commands(threads: int) -> Workload:
    row = Row(f"event-store commands, {threads_text(threads)} (commands/s)")
    return Workload([row], ["eventlog", "umadb"], partial(measure_commands, threads))


WORKLOADS = [
    append_without_fsync(100, records=3_000_000),
    append_without_fsync(4096, records=80_000),
    durable_append(100, threads=1, records=16_000),
    durable_append(100, threads=16, records=80_000),
    durable_append(4096, threads=1, records=8_000),
    durable_append(4096, threads=16, records=24_000),
    replay(100, records=400_000),
    replay(4096, records=24_000),
    latency("spinning", "chronicle"),  # a tailer cannot block
    latency("blocking", "jetstream"),  # a consumer cannot spin
    commands(threads=1),
    commands(threads=16),
]
