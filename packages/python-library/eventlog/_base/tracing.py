"""The points at which `eventlog.opentelemetry` propagates a trace."""

from collections.abc import Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import Protocol

from eventlog._base.arguments import Headers, with_defaults
from eventlog._core import Record


class Tracer(Protocol):
    def headers(self) -> dict[str, str]:
        """Returns the headers that identify the current context."""

    def processing(self, job: Record, task: str | None) -> AbstractContextManager[object]: ...
    def processing_page(self, name: str, records: Sequence[Record]) -> AbstractContextManager[object]: ...


tracers: list[Tracer] = []  # at most one; the hot paths only test whether it is empty


def traced(headers: Headers | None) -> Headers | None:
    for tracer in tracers:
        if context := tracer.headers():
            return with_defaults(headers, context)
    return headers


def processing(job: Record, task: str | None) -> AbstractContextManager[object]:
    for tracer in tracers:
        return tracer.processing(job, task)
    return nullcontext()


def processing_page(name: str, records: Sequence[Record]) -> AbstractContextManager[object]:
    for tracer in tracers:
        return tracer.processing_page(name, records)
    return nullcontext()
