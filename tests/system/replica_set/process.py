"""A server process that may exit only when the campaign stops it."""

import signal
import subprocess
from pathlib import Path

from . import network

HANG_SECONDS = 180  # detects a hang; longer than any timeout that the clients recover from


class Failure(Exception):
    """The replica set has broken a guarantee."""


class Process:
    def __init__(self, name: str, host: str, command: list[str], directory: Path) -> None:
        self.name = name
        self.host = host
        self._command = network.on(host) + command
        self._directory = directory
        self._process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        with open(self._directory / f"{self.name}.txt", "a") as output:
            self._process = subprocess.Popen(
                self._command, cwd=self._directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )

    def check(self) -> None:
        if self._process is not None and self._process.poll() is not None:
            raise Failure(f"{self.name} exited by itself with {self._process.returncode}")

    def send(self, number: signal.Signals) -> None:
        assert self._process is not None
        self.check()
        self._process.send_signal(number)

    def stop(self, number: signal.Signals) -> int:
        assert self._process is not None
        self.send(number)
        process, self._process = self._process, None
        try:
            return process.wait(HANG_SECONDS)
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name} did not exit after {number.name}") from None
