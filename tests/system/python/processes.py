"""Test helpers for child processes, threads, and waiting for conditions."""

import os
import signal
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from threading import Thread

import pytest

import eventlog

ROOT = Path(__file__).resolve().parents[3]
LONG = 60

# A shell ignores SIGINT in background jobs, and child processes would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)


def without_sanitizer() -> dict[str, str]:
    """Returns the environment for curl and PostgreSQL, which hang at startup if AddressSanitizer is preloaded."""
    return {name: value for name, value in os.environ.items() if name != "LD_PRELOAD"}


def eventually(holds: Callable[[], object]) -> None:
    end = time.monotonic() + LONG
    while not holds():
        assert time.monotonic() < end
        time.sleep(0.002)


def in_thread[T](function: Callable[[], T]) -> Future[T]:
    """Runs a function on a daemon thread, so that a hang fails its test instead of blocking the exit."""
    future: Future[T] = Future()

    def run() -> None:
        try:
            future.set_result(function())
        except BaseException as error:
            future.set_exception(error)

    Thread(target=run, daemon=True).start()
    return future


@contextmanager
def raises(reason: eventlog.Reason, says: str | None = None) -> Iterator[None]:
    with pytest.raises(eventlog.Error, match=says) as raised:
        yield
    assert raised.value.reason == reason
    assert "::" not in str(raised.value) and "Options" not in str(raised.value)


def dead_reasons(log: eventlog.Log) -> list[str]:
    return [letter.headers["__dlq.errors.message"].decode() for letter in log.read("*.dead-letters")]


class Process(subprocess.Popen[str]):
    def line(self) -> str:
        assert self.stdout is not None
        return self.stdout.readline().rstrip("\n")

    def stop(self) -> None:
        self.send_signal(signal.SIGSTOP)
        os.waitpid(self.pid, os.WUNTRACED)

    def finish(self) -> tuple[int, str]:
        """Waits for the exit, and returns the exit code and the remaining output."""
        assert self.stdout is not None
        code = self.wait(LONG)
        return code, self.stdout.read()


class Processes(ExitStack):
    """Starts processes, and on exit kills the remaining ones and their children."""

    def __init__(self, directory: Path) -> None:
        super().__init__()
        self._directory = directory

    def run(self, *command: str | Path, cwd: Path | None = None, stderr: int | None = None) -> Process:
        environment = without_sanitizer() if command[0] == "curl" else os.environ
        process = Process(
            command,
            cwd=cwd,
            stdout=subprocess.PIPE,
            stderr=stderr,
            encoding="utf-8",
            env={**environment, "PYTHONUNBUFFERED": "1", "PYTHONUTF8": "1"},
            start_new_session=True,
        )
        self.enter_context(process)
        self.callback(_kill_group, process)
        return process

    def start(self, code: str) -> Process:
        """Runs Python code, with `eventlog`, some standard modules and `directory` predefined."""
        head = "import eventlog, os, signal, sys, threading, time; directory = sys.argv[1]\n"
        return self.run(sys.executable, "-c", head + textwrap.dedent(code), self._directory, stderr=subprocess.STDOUT)

    def start_owner(self) -> Process:
        owner = self.start("log = eventlog.open(directory); print('open'); time.sleep(1000)")
        assert owner.line() == "open"
        return owner


def _kill_group(process: Process) -> None:
    if sys.platform == "win32":
        process.kill()
    elif process.returncode is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
