"""The servers in which the members elect their leader."""

import shutil
import signal
import socket
import subprocess
from pathlib import Path

from .network import COORDINATOR
from .process import Process

_POSTGRES = max(Path("/usr/lib/postgresql").glob("*/bin"), default=Path("/usr/bin"))


class Coordinator(Process):
    tools: tuple[str, ...]
    url: str
    port: int
    crash_signal: signal.Signals

    def __init__(self, directory: Path) -> None:
        super().__init__("coordinator", COORDINATOR, self._prepare(directory), directory)

    def is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((self.host, self.port)) == 0

    def _prepare(self, directory: Path) -> list[str]:
        """Returns the server's command."""
        raise NotImplementedError


class Etcd(Coordinator):
    tools = ("etcd",)
    port = 2379
    url = f"http://{COORDINATOR}:{port}"
    crash_signal = signal.SIGKILL

    def _prepare(self, directory: Path) -> list[str]:
        return ["etcd", "--data-dir=etcd", f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}"]


class Postgres(Coordinator):
    tools = ("setpriv", f"{_POSTGRES}/initdb")
    port = 5432
    url = f"postgresql://postgres@{COORDINATOR}/postgres"
    crash_signal = signal.SIGQUIT  # ends the backends too, and the next start runs crash recovery

    def _prepare(self, directory: Path) -> list[str]:
        as_server = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]  # it does not run as root
        data = directory / "postgres"
        directory.chmod(0o711)
        data.mkdir()
        shutil.chown(data, "postgres")
        initdb = [f"{_POSTGRES}/initdb", f"--pgdata={data}", "--auth=trust", "--locale=C", "--no-sync"]
        subprocess.run(as_server + initdb, cwd=directory, check=True, stdout=subprocess.DEVNULL)
        (data / "pg_hba.conf").write_text("host all all samenet trust\n")
        return [*as_server, f"{_POSTGRES}/postgres", "-D", str(data), "-h", COORDINATOR, "-k", ""]


COORDINATORS: dict[str, type[Coordinator]] = {"etcd": Etcd, "postgresql": Postgres}
