"""Runs Apache Kafka and `eventlog serve`, each on its own directory and a loopback port."""

import os
import socket
import subprocess
import time
from pathlib import Path

LIBS = Path(os.environ.get("KAFKA_HOME", Path.home() / ".cache/eventlog/kafka-4.4.0")) / "libs"

# Kafka's delays and minimums are lowered, so that a history takes seconds.
PROPERTIES = """
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}
controller.listener.names=CONTROLLER
log.dirs={directory}/data
log.index.size.max.bytes=4096
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.abort.timed.out.transaction.cleanup.interval.ms=200
share.coordinator.state.topic.num.partitions=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
group.initial.rebalance.delay.ms=0
group.min.session.timeout.ms=100
group.consumer.min.heartbeat.interval.ms=100
group.consumer.heartbeat.interval.ms=100
group.consumer.assignment.interval.ms=0
group.share.assignment.interval.ms=0
"""


def free_ports(count):
    """Returns ports below the ephemeral range, so that no client takes one during a restart."""
    ports = []
    for port in range(20000 + os.getpid() % 1000 * 10, 32000):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                ports.append(port)
        if len(ports) == count:
            return ports
    raise OSError("no free port")


class Broker:
    def __init__(self, name, command, port, directory):
        self.name, self.command, self.port, self.output = name, command, port, directory / f"{name}.out"
        self.process = None

    def start(self):
        with self.output.open("ab") as output:
            self.process = subprocess.Popen(self.command, stdout=output, stderr=output)
        while self.process.poll() is None:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", self.port)) == 0:
                    return
            time.sleep(0.05)
        raise OSError(f"{self.name} has exited: {self.output.read_text()[-2000:]}")

    def restart(self):
        self.process.terminate()
        self.process.wait()
        self.start()

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()


def make_brokers(program, directory):
    """Returns Apache Kafka and eventlog, neither of which runs yet."""
    port, controller, ours = free_ports(3)
    properties = directory / "server.properties"
    properties.write_text(PROPERTIES.format(port=port, controller=controller, directory=directory))
    java = ["java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{LIBS}/*"]
    storage = ["kafka.tools.StorageTool", "format", "-t", "AAAAAAAAQACAAAAAAAAAAA", "-c", properties]
    subprocess.run([*java, *storage], check=True, capture_output=True)
    serve = [program, "serve", directory / "log", "--listen", f"127.0.0.1:{ours}"]
    return [
        Broker("kafka", [*java, "kafka.Kafka", properties], port, directory),
        Broker("eventlog", serve, ours, directory),
    ]
