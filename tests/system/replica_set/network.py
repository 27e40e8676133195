"""A bridge with one network namespace per host. The driver and the clients use the bridge's own address."""

import subprocess
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

# 198.18.0.0/15 is reserved for tests.
CLIENTS = "198.18.7.1"
COORDINATOR = "198.18.7.2"
MEMBERS = ["198.18.7.11", "198.18.7.12", "198.18.7.13"]

# Packets vanish on the bridge, so that neither end sees an error.
_FILTER = """
table bridge faults {
  set cut { type ipv4_addr . ipv4_addr; }
  chain from_hosts { type filter hook prerouting priority 0; ip saddr . ip daddr @cut drop; }
  chain from_clients { type filter hook output priority 0; ip saddr . ip daddr @cut drop; }
}
"""


def create() -> None:
    """Must run in private network and mount namespaces, whose end removes everything."""
    _run("mount -t tmpfs tmpfs /run")  # for the names of the namespaces
    _run("ip link set lo up")
    _run("ip link add name switch address 02:00:00:00:00:01 up type bridge")
    _run(f"ip address add {CLIENTS}/24 dev switch")
    for number, host in enumerate([COORDINATOR, *MEMBERS]):
        _run(f"ip netns add {host}")
        _run(f"ip link add name port{number} master switch up type veth peer name eth0 netns {host}")
        _run(f"ip -n {host} address add {host}/24 dev eth0")
        _run(f"ip -n {host} link set eth0 up")
        _run(f"ip -n {host} link set lo up")
    subprocess.run(["nft", "-f", "-"], input=_FILTER, text=True, check=True)


def on(host: str) -> list[str]:
    """Returns the prefix that runs a command on this host."""
    return ["ip", "netns", "exec", host]


@contextmanager
def partition(host: str, others: Iterable[str]) -> Iterator[None]:
    pairs = ", ".join(f"{host} . {other}, {other} . {host}" for other in others if other != host)
    _run(f"nft add element bridge faults cut {{ {pairs} }}")
    yield
    _run("nft flush set bridge faults cut")


def _run(command: str) -> None:
    subprocess.run(command.split(), check=True)
