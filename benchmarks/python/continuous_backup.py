"""Prints the figures of docs/reference/performance.md for continuous backups. `./dev bench backup` runs it.

The logs and stores are in a temporary subdirectory of the working directory.
"""

import argparse
import contextlib
import json
import os
import re
import shutil
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import eventlog


@contextlib.contextmanager
def following(cli: str, log: Path, store: str) -> Iterator[int]:
    """Runs a backup, and yields its process ID once the store is up to date."""
    with subprocess.Popen(
        [cli, "backup", log, store, "--follow"], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
    ) as backup:
        assert backup.stderr is not None
        assert any("up to date" in line for line in backup.stderr)
        yield backup.pid
        backup.terminate()


def append_p99(topic: eventlog.Topic, seconds: float) -> float:
    value, latencies, end = os.urandom(100), [], time.perf_counter() + seconds
    while (begun := time.perf_counter()) < end:
        topic.append(value)
        latencies.append(time.perf_counter() - begun)
    return statistics.quantiles(latencies, n=100)[-1]


def measure_writer(cli: str, log: Path, store: str) -> None:
    alone, followed, lags = [], [], []
    with eventlog.open(log) as opened:
        topic = opened.topic("events")
        for _ in range(5):
            alone.append(append_p99(topic, 3))
            with following(cli, log, store):
                followed.append(append_p99(topic, 3))
        # The log changes all the time, so the age of the newest restore point is the lag.
        with following(cli, log, store):
            writer = threading.Thread(target=append_p99, args=(topic, 15))
            writer.start()
            while writer.is_alive():
                status = subprocess.check_output([cli, "backup-status", store, "--json"])
                lags.append(json.loads(status)["age_ms"] / 1000)
                time.sleep(0.03)
    without, with_backup = statistics.median(alone), statistics.median(followed)
    print(f"append p99: {without * 1e6:.0f} µs alone, {with_backup * 1e6:.0f} µs, {with_backup / without:.2f} times")
    print(f"lag: median {statistics.median(lags):.2f} s, maximum {max(lags):.2f} s")


def timed(*command: str | Path) -> float:
    os.sync()
    begun = time.perf_counter()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    os.sync()
    return time.perf_counter() - begun


def measure_size(cli: str, work: Path, gigabytes: int) -> None:
    log, store, copy = work / "large", work / "large-store", work / "copy"
    with eventlog.open(log) as opened:
        topic, values = opened.topic("events"), [os.urandom(10_000) for _ in range(400)]
        for _ in range(gigabytes * 250):
            topic.extend(values)
    with following(cli, log, str(store)) as backup:
        peak = re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{backup}/status").read_text())[0]
    shutil.rmtree(log)
    copying = timed("cp", "-r", store, copy)
    shutil.rmtree(copy)
    restoring = timed(cli, "restore", store, log)
    print(f"{gigabytes} GB: peak memory {int(peak) / 1024:.0f} MiB", end="; ")
    print(f"restore {restoring:.1f} s, copy {copying:.1f} s, {restoring / copying:.2f} times")
    for directory in (log, store):
        shutil.rmtree(directory)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cli", help="the eventlog executable")
    parser.add_argument("--store", help="an empty store for the writer's figures; default: a directory")
    parser.add_argument("--gigabytes", type=int, nargs="*", default=[1, 10], help="the sizes of the large logs")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(dir=".") as work:
        measure_writer(arguments.cli, Path(work, "log"), arguments.store or f"{work}/store")
        for gigabytes in arguments.gigabytes:
            measure_size(arguments.cli, Path(work), gigabytes)


if __name__ == "__main__":
    main()
