"""One `eventlog serve` of the replica set, and the CLI commands that read its directory."""

import http.client
import json
import signal
import ssl
import subprocess
from contextlib import closing
from pathlib import Path

from .history import Position
from .process import Failure, Process

KAFKA_PORT = 9092


class Member(Process):
    def __init__(self, eventlog: Path, host: str, coordinator: str, directory: Path) -> None:
        name = f"member-{host.rpartition('.')[2]}"
        command = [str(eventlog), "serve", name, "--topic=orders:3", f"--listen={host}:{KAFKA_PORT}"]
        command += ["--replica-set=shop", f"--coordinator={coordinator}", f"--replica-listen={host}:7000"]
        command += [f"--tls-certificate={host}.crt", f"--tls-key={host}.key"]
        command += ["--tls-ca=clients-ca.crt", "--replica-ca=members-ca.crt"]
        super().__init__(name, host, command, directory)
        self._eventlog = eventlog
        self._tls = ssl.create_default_context(cafile=directory / "members-ca.crt")
        self._tls.load_cert_chain(directory / "client.pem")

    def terminate(self) -> None:
        if code := self.stop(signal.SIGTERM):
            raise Failure(f"{self.name} exited with {code} after SIGTERM")

    def is_ready(self) -> bool:
        return self._succeeds("/ready")

    def is_leader(self) -> bool:
        return self._succeeds("/ready?role=leader")

    def records(self) -> dict[Position, str]:
        lines = self._read("consume", self.name, "orders", "--format=%p %o %s\\n").splitlines()
        fields = (line.split() for line in lines)
        return {(int(partition), int(offset)): value for partition, offset, value in fields}

    def committed_offsets(self) -> dict[tuple[str, int], int]:
        """Returns the offset of each group and partition."""
        groups = json.loads(self._read("group", "describe", self.name, "--json"))
        return {
            (group["group"], row["partition"]): row["committed_offset"]
            for group in groups
            for row in group["partitions"]
        }

    def verify(self) -> None:
        self._read("verify", self.name)

    def status(self) -> str:
        return self._cli("replica", "status", self.name).stdout

    def _succeeds(self, path: str) -> bool:
        with closing(http.client.HTTPSConnection(self.host, KAFKA_PORT, timeout=5, context=self._tls)) as connection:
            try:
                connection.request("GET", path)
                return connection.getresponse().status == 200
            except OSError, http.client.HTTPException:
                return False

    def _read(self, *arguments: str) -> str:
        result = self._cli(*arguments)
        if result.returncode != 0:
            raise Failure(f"`eventlog {' '.join(arguments)}` failed: {result.stderr}{result.stdout[-2000:]}")
        return result.stdout

    def _cli(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [str(self._eventlog), *arguments]
        return subprocess.run(command, cwd=self._directory, capture_output=True, text=True, check=False)
