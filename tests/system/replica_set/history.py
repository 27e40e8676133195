"""What one client application has observed. It prints one line per event:

sent VALUE                    VALUE is CLIENT:NUMBER, numbered from 0
acked VALUE PARTITION OFFSET
read VALUE PARTITION OFFSET
committed                     the group has committed every record read so far
finished                      the producer has stopped, after the end of its standard input
failed TEXT                   a send has failed, or the client has detected data loss
"""

from dataclasses import dataclass, field
from itertools import pairwise

type Position = tuple[int, int]  # partition and offset


@dataclass
class History:
    sent: list[str] = field(default_factory=list)
    acked: dict[str, Position] = field(default_factory=dict)
    ack_times: list[float] = field(default_factory=list)
    read: list[tuple[Position, str]] = field(default_factory=list)
    committed: set[str] = field(default_factory=set)
    is_finished: bool = False
    failures: list[str] = field(default_factory=list)
    _committed_reads: int = 0

    def add(self, line: str, now: float) -> None:
        match line.split():
            case ["sent", value]:
                self.sent.append(value)
            case ["acked", value, partition, offset]:
                self.acked[value] = (int(partition), int(offset))
                self.ack_times.append(now)
            case ["read", value, partition, offset]:
                self.read.append(((int(partition), int(offset)), value))
            case ["committed"]:
                self.committed.update(value for _, value in self.read[self._committed_reads :])
                self._committed_reads = len(self.read)
            case ["finished"]:
                self.is_finished = True
            case _:
                self.failures.append(line.strip())

    def longest_pause(self, first_ack: int) -> float:
        """Returns the longest time between two acknowledgements, from the one with this index on."""
        return max((later - earlier for earlier, later in pairwise(self.ack_times[first_ack:])), default=0)
