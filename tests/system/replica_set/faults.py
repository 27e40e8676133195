"""The kinds of faults, and the seeded plan of a run."""

import random
import signal
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass

from . import network
from .coordinators import Coordinator
from .member import Member

LEASE_SECONDS = 10


@contextmanager
def _kill(member: Member) -> Iterator[None]:
    member.stop(signal.SIGKILL)
    yield
    member.start()


@contextmanager
def _terminate(member: Member) -> Iterator[None]:
    member.terminate()
    yield
    member.start()


@contextmanager
def _suspend(member: Member) -> Iterator[None]:
    member.send(signal.SIGSTOP)
    yield
    member.send(signal.SIGCONT)


@contextmanager
def _crash(coordinator: Coordinator) -> Iterator[None]:
    coordinator.stop(coordinator.crash_signal)
    yield
    coordinator.start()


_EVERYTHING = [network.CLIENTS, network.COORDINATOR, *network.MEMBERS]
_OF_MEMBER: dict[str, Callable[[Member], AbstractContextManager[None]]] = {
    "SIGKILL": _kill,
    "SIGTERM": _terminate,
    "SIGSTOP": _suspend,
    "cut from all": lambda member: network.partition(member.host, _EVERYTHING),
    "cut from members": lambda member: network.partition(member.host, network.MEMBERS),
    "cut from coordinator": lambda member: network.partition(member.host, [network.COORDINATOR]),
}
_OF_COORDINATOR: dict[str, Callable[[Coordinator], AbstractContextManager[None]]] = {
    "crash": _crash,
    "cut from all": lambda coordinator: network.partition(coordinator.host, _EVERYTHING),
}


@dataclass(frozen=True)
class Fault:
    target: str  # leader, follower or coordinator
    kind: str
    seconds: float
    follower: int  # which of the two
    lasts_until_progress: bool  # after `seconds`, the clients must continue without the target

    def __str__(self) -> str:
        return f"{self.target}: {self.kind}"

    def inject(self, leader: Member, members: list[Member], coordinator: Coordinator) -> AbstractContextManager[None]:
        """The fault lasts as long as the returned context."""
        if self.target == "coordinator":
            return _OF_COORDINATOR[self.kind](coordinator)
        followers = [member for member in members if member is not leader]
        return _OF_MEMBER[self.kind](leader if self.target == "leader" else followers[self.follower])


def plan(seed: int, count: int, outlast_client_timeouts: bool) -> list[Fault]:
    """Deals from shuffled decks, so that a long run has each kind below and above the lease."""
    generator = random.Random(seed)
    kinds = [(target, kind) for target in ("leader", "follower") for kind in _OF_MEMBER]
    kinds += [("coordinator", kind) for kind in _OF_COORDINATOR]
    short, long = (0.2, 4.0), (LEASE_SECONDS + 0.5, LEASE_SECONDS + 3.0)
    cards = [(*kind, span) for kind in kinds for span in (short, short, long)]
    cards += [("leader", kind, short) for kind in _OF_MEMBER]
    faults: list[Fault] = []
    while len(faults) < count:
        for target, kind, span in generator.sample(cards, len(cards)):
            # Only their own timeouts, of up to a minute each, make clients leave a leader that is silent.
            is_silent_leader = target == "leader" and kind in ("SIGSTOP", "cut from all")
            lasts = span == long and (outlast_client_timeouts or not is_silent_leader)
            faults.append(Fault(target, kind, generator.uniform(*span), generator.randrange(2), lasts))
    return faults[:count]
