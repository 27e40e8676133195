"""The two database-to-topic pipelines that compare.py measures."""

import subprocess
from abc import ABC, abstractmethod
from pathlib import Path

from databases import Database
from processes import Process, free_port

HERE = Path(__file__).resolve().parent
BUILD = HERE.parent.parent / "build"
EVENTLOG = BUILD / "bin/eventlog"
LIBRARIES = BUILD / "connect-libraries"  # the dependencies in pom.xml
CLASSES = ["-cp", f"{LIBRARIES}/*"]

# The JVM options of Kafka's own start scripts.
JAVA = ["java", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35"]
JAVA += ["-XX:+ExplicitGCInvokesConcurrent"]


class Side(ABC):
    """Copies a database's events to `topic`, which Kafka clients read at `port`."""

    name: str

    def __init__(self, folder: Path, database: Database) -> None:
        self.folder = folder
        self.topic = database.topics[self.name]
        self.port = free_port()
        self.processes: list[Process] = []

    @abstractmethod
    def start(self) -> None:
        """Returns when clients can connect."""

    def stop(self) -> None:
        while self.processes:
            self.processes.pop().stop()


class Eventlog(Side):
    name = "eventlog"

    def __init__(self, folder: Path, database: Database) -> None:
        super().__init__(folder, database)
        (folder / "pipeline.toml").write_text(f"[shop]\n{database.source(folder)}\n")

    def start(self) -> None:
        command = [EVENTLOG, "serve", self.folder / "log", "--listen", f"127.0.0.1:{self.port}", "--connect"]
        self.processes = [Process(self.folder / "eventlog.log", [*command, self.folder / "pipeline.toml"])]
        self.processes[0].await_port(self.port)


class Debezium(Side):
    name = "Debezium"

    def __init__(self, folder: Path, database: Database) -> None:
        super().__init__(folder, database)
        controller = free_port()
        broker = {
            "process.roles": "broker,controller",
            "node.id": 1,
            "controller.quorum.voters": f"1@127.0.0.1:{controller}",
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controller}",
            "controller.listener.names": "CONTROLLER",
            "log.dirs": folder / "kafka",
            "offsets.topic.replication.factor": 1,
        }
        worker = {
            "bootstrap.servers": f"127.0.0.1:{self.port}",
            "key.converter": database.converter,
            "value.converter": database.converter,
            "key.converter.schemas.enable": "false",
            "value.converter.schemas.enable": "false",
            "offset.storage.file.filename": folder / "offsets",
            "listeners": f"http://127.0.0.1:{free_port()}",
        }
        connector = {
            "name": "shop",
            "topic.prefix": "shop",
            "database.hostname": "127.0.0.1",
            "database.port": database.port,
        }
        connector |= database.connector(self.port)
        for name, properties in {"broker": broker, "worker": worker, "connector": connector}.items():
            lines = [f"{key}={value}\n" for key, value in properties.items()]
            (folder / f"{name}.properties").write_text("".join(lines))
        format_log = ["java", *CLASSES, "kafka.tools.StorageTool", "format", "-t", "AAAAAAAAQACAAAAAAAAAAA", "-c"]
        subprocess.run([*format_log, folder / "broker.properties"], check=True, capture_output=True)

    def start(self) -> None:
        broker = [*JAVA, "-Xms1G", "-Xmx1G", *CLASSES, "kafka.Kafka", self.folder / "broker.properties"]
        self.processes = [Process(self.folder / "broker.log", broker)]
        self.processes[0].await_port(self.port)
        worker = [*JAVA, "-Xms256M", "-Xmx2G", *CLASSES, "org.apache.kafka.connect.cli.ConnectStandalone"]
        files = [self.folder / "worker.properties", self.folder / "connector.properties"]
        self.processes.append(Process(self.folder / "worker.log", [*worker, *files]))
