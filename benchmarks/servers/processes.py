"""Server processes that compare.py starts, on free ports of 127.0.0.1."""

import os
import signal
import socket
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        port: int = server.getsockname()[1]
        return port


class Process:
    """A process that writes its messages to a file."""

    def __init__(self, log: Path, command: Sequence[object]) -> None:
        self.log = log
        with log.open("ab") as out:
            self.process = subprocess.Popen([str(word) for word in command], stdout=out, stderr=out, cwd="/")

    def await_port(self, port: int) -> None:
        """Waits until the process accepts connections."""
        while self.process.poll() is None:
            with socket.socket() as client:
                if client.connect_ex(("127.0.0.1", port)) == 0:
                    return
            time.sleep(0.01)
        raise RuntimeError(f"{self.process.args!r} ended: {self.log.read_text()[-2000:]}")

    def peak_memory(self) -> int:
        """Returns the peak resident size in bytes."""
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) << 10

    def processor_time(self) -> float:
        """Returns the CPU time in seconds."""
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")")[-1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def stop(self, by: signal.Signals = signal.SIGTERM) -> None:
        self.process.send_signal(by)
        try:
            self.process.wait(60)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
