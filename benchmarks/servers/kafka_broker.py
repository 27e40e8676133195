"""Starts Apache Kafka from a folder of libraries."""

import subprocess
from collections.abc import Mapping
from pathlib import Path

from processes import Process

# The JVM options of Kafka's own start scripts.
JAVA = ["java", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35"]
JAVA += ["-XX:+ExplicitGCInvokesConcurrent"]


def write_properties(path: Path, properties: Mapping[str, object]) -> None:
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))


class KafkaBroker:
    """A broker that is also a controller. `controllers` maps the ID of each node to its controller port."""

    def __init__(
        self,
        folder: Path,
        libraries: Path,
        node: int,
        port: int,
        controllers: Mapping[int, int],
        configs: Mapping[str, object],
    ) -> None:
        self._classes = ["-cp", f"{libraries}/*"]
        self._properties = folder / f"broker{node}.properties"
        own = {
            "process.roles": "broker,controller",
            "node.id": node,
            "controller.quorum.voters": ",".join(f"{each}@127.0.0.1:{at}" for each, at in controllers.items()),
            "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controllers[node]}",
            "controller.listener.names": "CONTROLLER",
            "log.dirs": folder / f"kafka{node}",
        }
        write_properties(self._properties, {**own, **configs})
        tool = ["java", *self._classes, "kafka.tools.StorageTool", "format", "-t", "AAAAAAAAQACAAAAAAAAAAA"]
        subprocess.run([*tool, "-c", self._properties], check=True, capture_output=True)

    def start(self) -> Process:
        command = [*JAVA, "-Xms1G", "-Xmx1G", *self._classes, "kafka.Kafka", self._properties]
        return Process(self._properties.with_suffix(".log"), command)
