"""Checks eventlog on this machine: python -m eventlog.selftest [DIRECTORY]"""

import argparse
import asyncio
import platform
import subprocess
import sys
import tempfile
import traceback
from contextlib import ExitStack
from pathlib import Path

import eventlog

_WRITER = """
import eventlog, itertools, sys
topic = eventlog.open(sys.argv[1]).topic(sys.argv[2])
for number in itertools.count():
    topic.append(str(number))
    print(number, flush=True)
"""
_KILLS = 20
_TIMEOUT_SECONDS = 60


def _expect(found: object, expected: object) -> None:
    if found != expected:
        raise AssertionError(f"expected {expected!r}, found {found!r}")


def _check_backup(directory: Path) -> None:
    with eventlog.open(directory / "log") as log:
        for value in ("old", "new"):
            log.topic("values").append(value)
            log.backup(directory / "backup", verify=True)
    eventlog.restore(directory / "backup", directory / "restored")
    with eventlog.open(directory / "restored") as log:
        _expect([record.text for record in log.read("values")], ["old", "new"])


def _check_kills(directory: Path) -> None:
    """Each writer starts as a guest, and becomes the owner when its predecessor is killed."""
    writers: list[subprocess.Popen[bytes]] = []
    with ExitStack() as cleanup:
        for number in range(_KILLS):
            command = [sys.executable, "-c", _WRITER, str(directory), f"writer-{number}"]
            writer = cleanup.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, bufsize=0))
            cleanup.callback(writer.kill)
            _expect(writer.stdout and writer.stdout.readline().rstrip(), b"0")
            if writers:
                _expect(writers[-1].poll(), None)
                writers[-1].kill()
            writers.append(writer)
        writers[-1].kill()
        counts = [1 + writer.communicate()[0].count(b"\n") for writer in writers]
    with eventlog.open(directory) as log:
        for number, acknowledged in enumerate(counts):
            stored = [int(record.text) for record in log.read(f"writer-{number}")]
            _expect(stored, list(range(max(acknowledged, len(stored)))))


def _check_jobs(directory: Path) -> None:
    with eventlog.open(directory) as log:
        done = log.topic("done")
        variants = [None] if sys.platform == "win32" else [None, 2]
        for processes in variants:
            queue = log.queue(f"jobs-{processes}", tries=1, timeout=0)
            queue.put(queue.name)
            queue.run(lambda job: done.append(job.text), processes=processes)
        _expect([record.text for record in log.read("done")], [f"jobs-{each}" for each in variants])


def _check_asyncio(directory: Path) -> None:
    async def receive(log: eventlog.Log) -> str:
        asyncio.get_running_loop().call_later(0.05, log.topic("values").append, "late")
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            return (await anext(aiter(log.read("values", until=None)))).text

    with eventlog.open(directory) as log:
        _expect(asyncio.run(receive(log)), "late")


def main() -> int:
    """Prints one line per check, and returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m eventlog.selftest", description="Checks eventlog on this machine.")
    parser.add_argument("directory", nargs="?", type=Path, help="where to create temporary logs")
    parent = parser.parse_args().directory
    if parent is not None and not parent.is_dir():
        parser.error(f"{parent} is not a directory")
    print(f"eventlog {eventlog.__version__}, Python {platform.python_version()}, {platform.platform()}")
    checks = {"backup": _check_backup, "kills": _check_kills, "jobs": _check_jobs, "asyncio": _check_asyncio}
    failures = 0
    for name, check in checks.items():
        print(f"{name}: ", end="", flush=True)
        try:
            with tempfile.TemporaryDirectory(dir=parent) as directory:
                check(Path(directory))
            print("OK")
        except Exception:
            failures += 1
            print("FAILED", traceback.format_exc(), sep="\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
