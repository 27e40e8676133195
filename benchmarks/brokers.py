"""Measures the brokers of the test packages: python brokers.py RELEASE, with the output folder of `./dev release`.

Needs node, java and kcat, wasmtime in this Python, and kafka-clients in CLASSPATH. Each broker runs as a separate
process. Start: the time until it responds, as the median of five. Memory: its resident size at that point. Records:
kcat sends and then reads a million records of 100 bytes, after a warm-up with as many.
"""

import os
import platform
import sys
import tarfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median
from subprocess import DEVNULL, PIPE, Popen, run
from tempfile import TemporaryDirectory
from urllib.request import urlopen
from zipfile import ZipFile

RECORDS = 1_000_000
JAVA = """
public class Serve {
  public static void main(String[] words) throws Exception {
    System.out.println(new eventlog.junit.Broker().address());
    System.in.read();
  }
}
"""


@contextmanager
def started(command: list[str]) -> Iterator[tuple[str, int]]:
    with Popen(command, stdin=PIPE, stdout=PIPE, text=True) as process:
        assert process.stdout
        try:
            address = process.stdout.readline().strip()
            urlopen(f"http://{address}/faults").close()
            yield address, process.pid
        finally:
            process.kill()


def seconds_of(command: str) -> float:
    begun = time.monotonic()
    run(command, shell=True, check=True, stdout=DEVNULL)
    return time.monotonic() - begun


def measure(name: str, command: list[str]) -> None:
    starts = []
    for _ in range(5):
        begun = time.monotonic()
        with started(command):
            starts.append(time.monotonic() - begun)
    with started(command) as (address, pid):
        megabytes = int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6
        for topic in ("first", "second"):
            sent = seconds_of(f"kcat -b {address} -t {topic} -P -l records")
            read = seconds_of(f"kcat -b {address} -t {topic} -C -q -c {RECORDS} -X queued.min.messages={RECORDS}")
    print(
        f"{name}: start {median(starts):.2f} s (the first {starts[0]:.2f} s), {megabytes:.0f} MB, "
        f"{RECORDS / sent:,.0f} records/s sent, {RECORDS / read:,.0f} read"
    )


def main() -> None:
    release = Path(sys.argv[1]).resolve()
    with TemporaryDirectory() as work:
        os.chdir(work)
        os.environ["XDG_CACHE_HOME"] = work
        for pattern in ("*.tgz", f"*{platform.machine()}.tar.gz"):
            with tarfile.open(next(release.glob(pattern))) as archive:
                archive.extractall(filter="data")
        ZipFile(next(release.glob("*any.whl"))).extractall()
        jar = next(release.glob("*[0-9].jar"))
        Path("Serve.java").write_text(JAVA)
        run(["javac", "-cp", jar, "Serve.java"], check=True)
        Path("records").write_text(f"{'x' * 100}\n" * RECORDS)
        serve = ["serve", "--memory"]
        measure("native", [str(next(Path().glob("eventlog-*/eventlog"))), *serve])
        measure("Node", ["node", "package/serve.js", *serve])
        measure("wasmtime", [sys.executable, "-m", "pytest_eventlog.wasm_host", *serve])
        measure("Chicory", ["java", "-Dos.arch=other", "-cp", f"{jar}:.:{os.environ['CLASSPATH']}", "Serve"])


if __name__ == "__main__":
    main()
