"""Finds the item that makes a transaction fail, with a number of handler calls that is linear in the items."""

import sys
from collections.abc import Callable, Sequence

from eventlog._database.link import HandlerError


class Batches:
    """Chooses how many items go into a transaction.

    An error that names no item, such as one at the commit or from a page handler, is isolated by bisection. The
    transactions then grow again gradually, because further errors are likely.
    """

    def __init__(self) -> None:
        self._limit = sys.maxsize
        self._suspects = 0  # one of this many next items fails

    def apply_first[T](self, items: Sequence[T], transact: Callable[[Sequence[T]], object]) -> int:
        """Commits the first items, and returns their number. Raises `HandlerError` only if the very first one fails."""
        count = len(items)
        while True:
            count = min(count, max(self._suspects // 2, 1) if self._suspects else self._limit)
            try:
                transact(items[:count])
            except HandlerError as failure:
                if failure.index == 0 or count == 1:
                    self._suspects = 0
                    self._limit = 1 if failure.index is None else self._limit
                    raise
                if failure.index is None:
                    self._suspects = count
                else:
                    count = failure.index
            else:
                self._suspects = max(self._suspects - count, 0)
                self._limit = max(self._limit, 2 * count)
                return count
