"""Runs one application of applications/, and records its history."""

import os
import subprocess
import threading
import time
from pathlib import Path

from . import network
from .history import History
from .member import KAFKA_PORT
from .process import Failure


class Client:
    def __init__(self, name: str, command: list[str], directory: Path) -> None:
        self.name = name
        self.history = History()
        servers = ",".join(f"{host}:{KAFKA_PORT}" for host in network.MEMBERS)
        with open(directory / f"{name}.txt", "w") as errors:
            self._process = subprocess.Popen(
                command,
                cwd=directory,
                env=os.environ | {"KAFKA_BOOTSTRAP_SERVERS": servers},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
            )
        self._reader = threading.Thread(target=self._record, args=[directory / f"{name}.history"], daemon=True)
        self._reader.start()

    def check(self) -> None:
        if self.history.failures:
            raise Failure(f"{self.name}: {self.history.failures[0]}")
        if self._process.poll() is not None:
            raise Failure(f"{self.name} exited with {self._process.returncode}")

    def stop_producing(self) -> None:
        assert self._process.stdin is not None
        self._process.stdin.close()

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()
        self._reader.join()

    def _record(self, path: Path) -> None:
        assert self._process.stdout is not None
        with open(path, "w", buffering=1) as copy:
            for line in self._process.stdout:
                self.history.add(line, time.monotonic())
                copy.write(f"{time.strftime('%T')} {line}")
