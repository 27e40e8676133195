"""What happens to a job after a failed try. The library applies the queue's limits only if a worker dies."""

from typing import NamedTuple

from eventlog._base.time import MAX_BACKOFF


class RetryPolicy(NamedTuple):
    tries: int
    backoff: float

    def is_exhausted(self, tries: int) -> bool:
        """Returns whether the delivery exceeds the limit, because workers have died in all earlier ones."""
        return tries > self.tries

    def delay_after(self, tries: int) -> float | None:
        """Returns the seconds until the next try, or None if the job is dead."""
        return None if tries >= self.tries else min(self.backoff * 2.0 ** min(tries - 1, 32), MAX_BACKOFF)
