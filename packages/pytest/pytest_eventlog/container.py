"""Replaces the KafkaContainer of Testcontainers, without Docker."""

from contextlib import ExitStack
from typing import Self

from .broker import Broker, start_broker


class KafkaContainer:
    """An in-memory broker with the methods of testcontainers' KafkaContainer. The image and the port are ignored."""

    def __init__(self, image: str = "", port: int = 9093, **_docker_options: object) -> None:
        self.image = image
        self.port = port
        self._settings: dict[str, str] = {}
        self._running = ExitStack()
        self._broker: Broker | None = None

    @property
    def broker(self) -> Broker:
        """The running broker, for faults and waits."""
        if self._broker is None:
            raise RuntimeError("the container is not running: call start(), or use it in a with statement")
        return self._broker

    def with_env(self, key: str, value: str) -> Self:
        """Sets a broker setting, such as KAFKA_NUM_PARTITIONS. Variables without that prefix are ignored."""
        if key.startswith("KAFKA_"):
            self._settings[key] = value
        return self

    def with_kraft(self) -> Self:
        return self

    def start(self, timeout: int = 30) -> Self:
        """Starts an empty broker, unless one is running. The timeout is ignored."""
        if self._broker is None:
            self._broker = self._running.enter_context(start_broker(settings=self._settings))
        return self

    def stop(self, force: bool = True, delete_volume: bool = True) -> None:
        self._broker = None
        self._running.close()

    def get_bootstrap_server(self) -> str:
        return self.broker.address

    def get_container_host_ip(self) -> str:
        return self.broker.address.rpartition(":")[0]

    def get_exposed_port(self, port: int) -> int:
        return int(self.broker.address.rpartition(":")[2])

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_exception: object) -> None:
        self.stop()
