"""Propagates OpenTelemetry context through appends, the outbox and jobs. Needs the package opentelemetry-api."""

from collections.abc import Iterator
from contextlib import contextmanager

from eventlog import Record, __version__
from eventlog._base import tracing

try:
    from opentelemetry import propagate, trace
    from opentelemetry.context import Context, attach, detach
except ModuleNotFoundError as error:
    message = "eventlog.opentelemetry needs opentelemetry-api: install the extra eventlog-db[opentelemetry]"
    raise ModuleNotFoundError(message, name=error.name) from error

__all__ = ["context_of", "instrument", "uninstrument"]


def instrument() -> None:
    """From now on, records and jobs carry the current context in their headers, and each try of a job is a span.

    It applies to all logs of the process and of its forked children. `Topic.extend` has no headers. A header that the
    application sets itself is not replaced.
    """
    tracing.tracers[:] = [_Tracer()]


def uninstrument() -> None:
    """Undoes `instrument`."""
    tracing.tracers.clear()


def context_of(record: Record) -> Context:
    """Returns the context in which the record was appended, as the parent of a consumer's span."""
    return propagate.extract({name: value.decode(errors="replace") for name, value in record.headers.items()})


class _Tracer:
    def __init__(self) -> None:
        self._tracer = trace.get_tracer("eventlog", __version__)

    def headers(self) -> dict[str, str]:
        headers: dict[str, str] = {}
        propagate.inject(headers)
        return headers

    @contextmanager
    def processing(self, job: Record, task: str | None) -> Iterator[None]:
        attributes: dict[str, str | int] = {
            "messaging.system": "eventlog",
            "messaging.operation.type": "process",
            "messaging.destination.name": job.topic,
            "messaging.destination.partition.id": str(job.partition),
            "eventlog.offset": job.offset,
        }
        token = attach(context_of(job))  # for the baggage
        try:
            name = f"process {task or job.topic}"
            with self._tracer.start_as_current_span(name, kind=trace.SpanKind.CONSUMER, attributes=attributes) as span:
                try:
                    yield
                except BaseException as error:
                    if not isinstance(error, Exception):  # such as a time limit, which the span would ignore
                        span.record_exception(error)
                        span.set_status(trace.StatusCode.ERROR, type(error).__name__)
                    raise
        finally:
            detach(token)
