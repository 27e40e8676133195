"""Propagates OpenTelemetry context through appends, outboxes, inboxes and jobs. Needs opentelemetry-api."""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager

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

    So is each call of an inbox's handler. It applies to all logs of the process and of its forked children. A header
    that the application sets itself is not replaced.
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
            "messaging.destination.name": job.topic,
            "messaging.destination.partition.id": str(job.partition),
            "eventlog.offset": job.offset,
        }
        token = attach(context_of(job))  # for the baggage
        try:
            with self._span(task or job.topic, attributes, []):
                yield
        finally:
            detach(token)

    def processing_page(self, name: str, records: Sequence[Record]) -> AbstractContextManager[None]:
        origins = (trace.get_current_span(context_of(record)).get_span_context() for record in records)
        links = [trace.Link(origin) for origin in origins if origin.is_valid]
        return self._span(name, {"messaging.batch.message_count": len(records)}, links)

    @contextmanager
    def _span(self, name: str, attributes: dict[str, str | int], links: list[trace.Link]) -> Iterator[None]:
        common = {
            "messaging.system": "eventlog",
            "messaging.operation.name": "process",
            "messaging.operation.type": "process",
        }
        with self._tracer.start_as_current_span(
            f"process {name}", kind=trace.SpanKind.CONSUMER, attributes=common | attributes, links=links
        ) as span:
            try:
                yield
            except BaseException as error:
                kind = type(error)
                span.set_attribute("error.type", f"{kind.__module__}.{kind.__qualname__}".removeprefix("builtins."))
                if not isinstance(error, Exception):  # such as a time limit, which the span would ignore
                    span.record_exception(error)
                    span.set_status(trace.StatusCode.ERROR, kind.__name__)
                raise
