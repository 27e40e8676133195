"""Starts the drivers: one program per language, each of which measures one job and exits.

    DRIVER SYSTEM OPERATION DIRECTORY BYTES THREADS DURABLE RECORDS SECONDS

The first eight bytes of a value are the number of the record. A result is a line that starts with "= ", because some
libraries print too. A driver exits with a nonzero status on any error.

append            Appends RECORDS records or for SECONDS, whichever ends first, after a warm-up of a quarter of both.
                  Prints "= TIMED_RECORDS SECONDS ALL_RECORDS SUM_OF_ALL_NUMBERS".
fill              Like append, but only prepares a replay, so it need not wait for each record.
commands          Like append, but each record is an event-store command.
replay            Reads all records, and prints the same figures. A JVM repeats this for SECONDS to warm up.
send              Prints "ready" and waits for an empty line. Then appends warm-up records with the number 0, and
                  RECORDS records whose number is the time in nanoseconds. Exits after a second empty line.
receive-blocking  Prints "ready", reads what `send` appends, and prints "= RECORDS MEDIAN_NS P99_NS".
receive-spinning  The same, but busy-polls.
"""

import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import IO

SYSTEMS = ["eventlog", "chronicle", "jetstream", "commitlog", "okaywal", "walrus", "umadb"]
TIMEOUT_SECONDS = 180

# Chronicle accesses these packages of the JDK by reflection.
OPENED_PACKAGES = [
    "java.io",
    "java.lang",
    "java.lang.reflect",
    "java.util",
    "jdk.internal.misc",
    "jdk.internal.ref",
    "sun.nio.ch",
]
JVM_OPTIONS = [
    "-XX:+UseSerialGC",  # no GC threads compete with the measured ones
    "-Dchronicle.analytics.disable=true",
    "-Dchronicle.announcer.disable=true",
    # These checks help during development, and slow down production use.
    "-Djvm.resource.tracing=false",
    "-Ddisable.resource.warning=true",
    "-Ddisable.single.threaded.check=true",
    "--enable-native-access=ALL-UNNAMED",
    "--sun-misc-unsafe-memory-access=allow",
    "--add-exports=jdk.unsupported/sun.misc=ALL-UNNAMED",
    *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in OPENED_PACKAGES),
]


class MeasurementError(Exception):
    """A driver failed, or its result is wrong."""


@dataclass(frozen=True)
class Job:
    directory: Path
    value_bytes: int
    threads: int = 1
    durable: bool = False
    max_records: int = 0
    max_seconds: float = 0


@dataclass(frozen=True)
class Throughput:
    records_per_second: float
    all_records: int
    sum_of_numbers: int


@dataclass(frozen=True)
class Latency:
    median_ns: int
    p99_ns: int


class RunningDriver:
    def __init__(self, operation: str, process: subprocess.Popen[str], errors: IO[str]) -> None:
        self._operation = operation
        self._process = process
        self._errors = errors

    def read_line(self, prefix: str) -> str:
        """Skips to the next line that starts with `prefix`, and returns the rest of it."""
        assert self._process.stdout is not None
        for line in self._process.stdout:
            if line.startswith(prefix):
                return line.removeprefix(prefix)
        self.wait()
        raise MeasurementError(f"{self._operation} exited without printing {prefix!r}")

    def write_empty_line(self) -> None:
        assert self._process.stdin is not None
        print(file=self._process.stdin, flush=True)

    def wait(self) -> None:
        self._process.communicate()
        if self._process.returncode != 0:
            self._errors.seek(0)
            errors = self._errors.read().strip()
            raise MeasurementError(f"{self._operation} exited with status {self._process.returncode}: {errors}")


class Driver:
    def __init__(self, system: str, build: Path) -> None:
        """`build` is the build directory of run.sh, which decides the paths below."""
        self.system = system
        peers = build / "logs"
        if system == "eventlog":
            self._program = [str(build / "bin/logs_eventlog")]
        elif system == "chronicle":
            class_path = f"{peers}/chronicle/classes:{peers}/chronicle/jars/*"
            self._program = ["java", *JVM_OPTIONS, "-cp", class_path, "ChronicleDriver"]
        elif system == "jetstream":
            self._program = [str(peers / "jetstream")]
        else:
            self._program = [str(peers / "cargo/release/rust-peers")]

    def throughput(self, operation: str, job: Job) -> Throughput:
        with self._start(operation, job) as driver:
            timed_records, seconds, all_records, sum_of_numbers = driver.read_line("= ").split()
            driver.wait()
        if int(timed_records) == 0:
            raise MeasurementError(f"{operation} completed no records")
        return Throughput(int(timed_records) / float(seconds), int(all_records), int(sum_of_numbers))

    def latency(self, receive_operation: str, job: Job) -> Latency:
        with self._start("send", job) as sender:
            sender.read_line("ready")
            with self._start(receive_operation, job) as receiver:
                receiver.read_line("ready")
                sender.write_empty_line()
                received, median_ns, p99_ns = map(int, receiver.read_line("= ").split())
                receiver.wait()
            sender.write_empty_line()
            sender.wait()
        if received != job.max_records:
            raise MeasurementError(f"sent {job.max_records} records, but received {received}")
        return Latency(median_ns, p99_ns)

    @contextmanager
    def _start(self, operation: str, job: Job) -> Iterator[RunningDriver]:
        arguments = [job.directory, job.value_bytes, job.threads, int(job.durable), job.max_records, job.max_seconds]
        command = [*self._program, self.system, operation, *map(str, arguments)]
        with (
            tempfile.TemporaryFile("w+") as errors,  # a full pipe would block the driver
            subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True
            ) as process,
        ):
            # Reads from a pipe have no timeout, but they end when the driver is killed.
            watchdog = threading.Timer(TIMEOUT_SECONDS, process.kill)
            watchdog.start()
            try:
                yield RunningDriver(operation, process, errors)
            except MeasurementError as error:
                if watchdog.finished.is_set():
                    raise MeasurementError(f"{operation} did not finish within {TIMEOUT_SECONDS} s") from error
                raise
            finally:
                watchdog.cancel()
                process.kill()
