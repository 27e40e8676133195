"""The two database-to-topic pipelines that compare.py measures."""

from abc import ABC, abstractmethod
from pathlib import Path

from databases import Database
from kafka_broker import JAVA, KafkaBroker, write_properties
from processes import Process, free_port

HERE = Path(__file__).resolve().parent
BUILD = HERE.parent.parent / "build"
EVENTLOG = BUILD / "bin/eventlog"
LIBRARIES = BUILD / "connect-libraries"  # the dependencies in pom.xml
CLASSES = ["-cp", f"{LIBRARIES}/*"]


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
        configs = {"offsets.topic.replication.factor": 1}
        self.broker = KafkaBroker(folder, LIBRARIES, 1, self.port, {1: free_port()}, configs)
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
        write_properties(folder / "worker.properties", worker)
        write_properties(folder / "connector.properties", connector)

    def start(self) -> None:
        self.processes = [self.broker.start()]
        self.processes[0].await_port(self.port)
        worker = [*JAVA, "-Xms256M", "-Xmx2G", *CLASSES, "org.apache.kafka.connect.cli.ConnectStandalone"]
        files = [self.folder / "worker.properties", self.folder / "connector.properties"]
        self.processes.append(Process(self.folder / "worker.log", [*worker, *files]))
