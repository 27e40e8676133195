"""The base class of consumers and queues."""

from abc import ABC, abstractmethod
from types import TracebackType
from typing import Self

from eventlog._base.waiting import in_thread


class Reader(ABC):
    @abstractmethod
    def close(self) -> None: ...

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None) -> None:
        self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None
    ) -> None:
        await in_thread(self.close)
