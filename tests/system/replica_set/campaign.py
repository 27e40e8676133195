"""Starts everything, injects one fault at a time, and waits for the members and the clients to recover."""

import signal
import time
from collections import Counter, defaultdict
from collections.abc import Callable
from pathlib import Path

from . import certificates, network, oracle
from .client import Client
from .coordinators import Coordinator
from .faults import Fault
from .member import Member
from .process import HANG_SECONDS, Failure


class Campaign:
    def __init__(
        self, eventlog: Path, coordinator: type[Coordinator], commands: dict[str, list[str]], directory: Path
    ) -> None:
        network.create()
        certificates.create(directory)
        self._directory = directory
        self._commands = commands
        self._coordinator = coordinator(directory)
        self._members = [Member(eventlog, host, coordinator.url, directory) for host in network.MEMBERS]
        self._clients: list[Client] = []
        self._pauses: defaultdict[str, list[list[float]]] = defaultdict(list)  # by kind, fault and client
        self._leader_changes = 0

    def run(self, faults: list[Fault]) -> bool:
        started = time.monotonic()
        try:
            leader = self._start()
            for number, fault in enumerate(faults, 1):
                print(f"{time.strftime('%T')} {number:3} {fault} for {fault.seconds:.1f} s", end="", flush=True)
                leader = self._survive(fault, leader)
            records = self._finish(leader)
        except Failure as failure:
            print(f"\n{time.strftime('%T')} FAILED: {failure}")
            for member in self._members:
                print(f"{member.name}: {member.status()}", end="")
            return False
        finally:
            self._print_pauses()
        repeated = ", ".join(f"{client.name} {len(client.history.read) - records}" for client in self._clients)
        print(f"passed: {len(faults)} faults and {self._leader_changes} leader changes", end=" ")
        print(f"in {time.monotonic() - started:.0f} s; {records} records; read again: {repeated}")
        return True

    def _start(self) -> Member:
        self._coordinator.start()
        self._await("the coordinator", self._coordinator.is_listening)
        for member in self._members:
            member.start()
        self._await_leader()
        self._clients = [Client(name, command, self._directory) for name, command in self._commands.items()]
        self._await_progress()
        return self._await_leader()

    def _survive(self, fault: Fault, leader: Member) -> Member:
        """Returns the leader after the recovery."""
        last_acks = [len(client.history.ack_times) - 1 for client in self._clients]
        with fault.inject(leader, self._members, self._coordinator):
            time.sleep(fault.seconds)
            if fault.lasts_until_progress:
                self._await_progress()
        healed = time.monotonic()
        self._await("the coordinator", self._coordinator.is_listening)
        self._await_leader()
        ready = time.monotonic()
        self._await_progress()
        successor = self._await_leader()
        self._leader_changes += successor is not leader
        pauses = [client.history.longest_pause(ack) for client, ack in zip(self._clients, last_acks, strict=True)]
        self._pauses[str(fault)].append(pauses)
        print(f"; ready after {ready - healed:.1f} s, groups after {time.monotonic() - healed:.1f} s", end="")
        print(f"; {successor.name} leads; pauses", *(f"{pause:.1f}" for pause in pauses), flush=True)
        return successor

    def _finish(self, leader: Member) -> int:
        """Returns the number of records."""
        histories = {client.name: client.history for client in self._clients}
        for client in self._clients:
            client.stop_producing()
        self._await("the last acknowledgements", lambda: all(each.is_finished for each in histories.values()))
        sizes = Counter(partition for each in histories.values() for partition, _ in each.acked.values())
        ends = {(group, partition): size for group in histories for partition, size in sizes.items()}
        for member in self._members:
            self._await_offsets(member, ends)
        for client in self._clients:
            client.kill()
        for member in sorted(self._members, key=lambda member: member is leader):
            member.terminate()
        self._coordinator.stop(signal.SIGINT)
        oracle.check({member.name: member.records() for member in self._members}, histories)
        for member in self._members:
            member.verify()
        return sizes.total()

    def _await_offsets(self, member: Member, ends: dict[tuple[str, int], int]) -> None:
        def has_ends() -> bool:
            offsets = member.committed_offsets()
            return all(offsets.get(key, 0) >= end for key, end in ends.items())

        self._await(f"the last commits of all groups on {member.name}", has_ends)

    def _await_leader(self) -> Member:
        """Waits until all members are ready, and exactly one leads."""
        leaders: list[Member] = []

        def is_settled() -> bool:
            if not all(member.is_ready() for member in self._members):
                return False
            leaders[:] = [member for member in self._members if member.is_leader()]
            return len(leaders) == 1

        self._await("three ready members with one leader", is_settled)
        return leaders[0]

    def _await_progress(self) -> None:
        """Waits until each producer has sent another record, and each group has committed all up to that one."""
        counts = {client: len(client.history.sent) + 1 for client in self._clients}
        for producer, count in counts.items():
            self._await_delivery(producer, count)

    def _await_delivery(self, producer: Client, count: int) -> None:
        values = {f"{producer.name}:{number}" for number in range(count)}
        self._await_values(f"the acknowledgements of {producer.name}", values, producer.history.acked.__contains__)
        for consumer in self._clients:
            self._await_values(f"the group {consumer.name}", values, consumer.history.committed.__contains__)

    def _await_values(self, what: str, values: set[str], has_arrived: Callable[[str], bool]) -> None:
        missing = [value for value in values if not has_arrived(value)]
        self._await(what, lambda: all(map(has_arrived, missing)))

    def _await(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + HANG_SECONDS
        while True:
            for process in (self._coordinator, *self._members):
                process.check()
            for client in self._clients:
                client.check()
            if condition():
                return
            if time.monotonic() > deadline:
                raise Failure(f"timed out waiting for {what}")
            time.sleep(0.2)

    def _print_pauses(self) -> None:
        print(f"{'longest acknowledgement pause (s)':34}faults", *(f"{name:>10}" for name in self._commands))
        for kind, rows in sorted(self._pauses.items()):
            print(f"{kind:34}{len(rows):6}", *(f"{max(column):10.1f}" for column in zip(*rows, strict=True)))
