"""Workers of different versions, interrupted jobs, outages, and the calls for dead jobs."""

import gc
import itertools
import logging
import sys
import sysconfig
import weakref
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

import eventlog
import eventlog.testing
from databases import new_sqlite
from eventlog import Log
from processes import LONG, Processes, dead_reasons, eventually, raises

NOW = datetime(2030, 1, 1, tzinfo=UTC)


@pytest.fixture
def frozen() -> Iterator[Log]:
    with eventlog.memory(now=NOW) as log:
        yield log


def test_a_worker_that_lacks_a_task_uses_none_of_its_tries(frozen: Log, caplog: pytest.LogCaptureFixture) -> None:
    old, new = frozen.queue("jobs", timeout=0), frozen.queue("jobs", timeout=0)
    ran: list[object] = []
    known = old.task(name="known")(lambda: ran.append("known"))
    added = new.task(name="added", tries=1)(lambda: ran.append(eventlog.current_job().tries))
    ref = added.options().put()
    known.put()
    for _ in range(30):
        old.run()
        frozen.advance(60)
    assert ran == ["known"] and (ref.state, ref.tries) == ("waiting", 0)
    assert caplog.text.count("lacks its task") == 1
    new.run()
    assert ran == ["known", 1]


def test_a_job_that_no_worker_recognizes_dies_after_the_timeout(frozen: Log) -> None:
    jobs = frozen.queue("jobs", timeout=0, unknown_task_timeout=timedelta(hours=1))
    jobs.task(print)
    jobs.put("[[], {}]", headers={"task": "removed"})
    frozen.advance(timedelta(days=1))  # the time before a worker has seen it does not count
    for _ in range(2):  # neither does the time before a redrive
        for _ in range(60):
            jobs.run()
            frozen.advance(60)
        assert jobs.count_dead() == 0
        jobs.run()
        assert dead_reasons(frozen) == ["no worker has had the task 'removed' for 3600 s"]
        assert jobs.redrive() == 1


def test_a_job_does_not_die_while_a_busy_worker_has_its_task(frozen: Log) -> None:
    old, new = (frozen.queue("jobs", timeout=0, unknown_task_timeout=600) for _ in range(2))
    old.task(print)
    busy = new.task(name="added")(lambda: None)
    ref = busy.options().put()
    for _ in range(30):
        old.run()
        new.run()  # the job is not due, because the old worker has just given it back
        frozen.advance(60)
    assert (ref.state, old.count_dead()) == ("waiting", 0)


ROLLING = """
    log = eventlog.open(directory)
    jobs = log.queue('jobs', backoff=0.001)
    def note(number):
        log.topic('ran').append(f'{eventlog.current_job().headers["task"].decode()} {number}')
    for name in {names}:
        jobs.task(name=name, tries=1)(lambda number: note(number))
    print('ready')
    jobs.run({mode})
"""


def test_a_rolling_deployment_runs_every_job_whose_task_exists(directory: Path, processes: Processes) -> None:
    """A renamed task keeps its old name as a second one."""
    old, new = ["kept", "old-name", "removed"], ["kept", "old-name", "new-name", "added"]

    def start(names: list[str], mode: str) -> Any:
        worker = processes.start(ROLLING.replace("{names}", repr(names)).replace("{mode}", mode))
        assert worker.line() == "ready"
        return worker

    modes = ["threads=2", "processes=2", "concurrency=2"]
    workers = [start(old, mode) for mode in modes]
    with eventlog.open(directory) as log:
        jobs, numbers, expected = log.queue("jobs"), itertools.count(), []

        def load() -> None:
            for name in ["removed", *new] * 20:
                jobs.put(f"[[{(number := next(numbers))}], {{}}]", headers={"task": name})
                expected.append(f"{name} {number}")

        for worker, mode in zip(workers, modes, strict=True):
            load()
            worker.terminate()
            load()
            assert worker.wait() == 0
            start(new, mode)
        load()
        eventually(lambda: {job.task for job in jobs.jobs(limit=1000)} == {"removed"})
        ran = [record.text for record in log.read("ran")]
        left = [f"removed {job.args[0]}" for job in jobs.jobs(limit=1000)]
        assert sorted(ran + left) == sorted(expected) and jobs.count_dead() == 0


@pytest.mark.parametrize("mode", ["threads=3", "processes=3"])
def test_jobs_that_a_deployment_interrupts_run_concurrently_again(
    directory: Path, processes: Processes, mode: str
) -> None:
    code = f"""
        from eventlog._worker.running_jobs import RunningJobs
        def exempt(self, older_than, original=RunningJobs.exempt):
            original(self, older_than)
            if older_than == 0:
                print('stopping')
        RunningJobs.exempt = exempt
        def handle(job):
            os.write(1, b'started\\n')  # in one write, unlike print
            time.sleep(1000)
        eventlog.open(directory).queue('jobs', backoff=0.001).run(handle, {mode})
    """
    with eventlog.open(directory) as log:
        for _ in range(3):
            log.queue("jobs").put("x")
        for _ in range(2):
            worker = processes.start(code)
            eventually(lambda: log.queue("jobs").counts().running == 3)
            # The log counts a job as running before the worker has received it.
            assert [worker.line() for _ in range(3)] == ["started"] * 3
            worker.terminate()
            while worker.line() != "stopping":
                assert worker.poll() is None
            worker.kill()
            eventually(lambda: log.queue("jobs").counts().running == 0)


@pytest.mark.parametrize("kind", ["sync", "async", "concurrent", "awaitable"])
def test_a_failed_task_frees_its_variables_without_the_cycle_collector(frozen: Log, kind: str) -> None:
    jobs = frozen.queue("jobs", tries=1, timeout=0)
    buffers: weakref.WeakSet[Any] = weakref.WeakSet()

    def fail() -> None:
        buffers.add(buffer := type("Buffer", (), {})())
        try:
            raise OSError(buffer)
        except OSError as error:
            raise ConnectionError from error

    async def fail_async() -> None:
        fail()

    task = jobs.task(name="fail")({"sync": fail, "awaitable": lambda: fail_async()}.get(kind, fail_async))  # noqa: PLW0108
    for _ in range(5):
        task.put()
    gc.disable()
    logging.disable()  # pytest keeps the records
    try:
        jobs.run(concurrency=2 if kind == "concurrent" else None)
        # Without the GIL, the event loop's thread frees its objects only when it next runs.
        assert len(buffers) <= (2 if sysconfig.get_config_var("Py_GIL_DISABLED") else 0)
    finally:
        logging.disable(logging.NOTSET)
        gc.enable()


@pytest.mark.parametrize("is_tracked", [False, True])
def test_dead_jobs_can_be_inspected_retried_and_discarded(log: Log, is_tracked: bool) -> None:
    jobs = log.queue("jobs", tries=1, timeout=0)
    broken = {0, 1, 2, 3, 4}

    @jobs.task
    def send(number: int) -> None:
        if number in broken:
            raise ConnectionError(f"no route for {number}")

    for number in range(5):
        (send.options() if is_tracked else send).put(number)
    jobs.run()
    dead = jobs.jobs("dead")
    assert [job.args for job in dead] == [[0], [1], [2], [3], [4]] and jobs.counts() == (0, 0, 0)
    assert jobs.jobs("dead", limit=2, after=dead[1]) == dead[2:4]
    found = jobs.job(dead[1].id)
    assert (found.state, found.tries, found.error) == ("dead", 1, "ConnectionError: no route for 1")
    assert 'raise ConnectionError(f"no route' in (found.traceback or "")
    broken.clear()
    found.retry()
    assert (found.state, found.traceback) == ("waiting", None)
    with raises("UNKNOWN_JOB"):
        found.retry()
    dead[2].discard()
    assert [job.traceback is None for job in dead] == [False, True, True, False, False]
    assert (jobs.redrive([dead[3], dead[3].id]), jobs.count_dead()) == (1, 2)
    assert (jobs.discard(), jobs.redrive(), jobs.counts().waiting) == (2, 0, 2)


def test_a_job_has_its_headers_and_no_internal_one(frozen: Log) -> None:
    jobs = frozen.queue("jobs", timeout=0)
    ref = jobs.task(print).options(headers={"request": "7"}).put()
    assert ref.headers == {"task": b"print", "request": b"7"}
    with pytest.raises(ValueError, match="reserved"):
        jobs.task(repr).options(headers={"task": "other"})
    jobs.purge()
    jobs.put("x", headers=[("a", "b")])
    assert (job := jobs.take()) is not None and job.headers == {"a": b"b"}


def test_a_trace_continues_through_the_outbox_and_jobs(frozen: Log, tmp_path: Path) -> None:
    sdk = pytest.importorskip("opentelemetry.sdk.trace")
    from opentelemetry import trace

    from eventlog.opentelemetry import context_of, instrument, uninstrument

    trace.set_tracer_provider(sdk.TracerProvider())
    jobs, events = frozen.queue("jobs", timeout=0), frozen.topic("events")
    spans: list[Any] = []

    @jobs.task(tries=1)
    def exits() -> None:
        spans.append(trace.get_current_span())
        sys.exit(3)

    task = jobs.task(name="publish")(lambda: events.append("x"))
    shop = new_sqlite(tmp_path / "shop.db")
    instrument()
    try:
        with frozen.outbox(shop) as outbox:
            with trace.get_tracer("test").start_as_current_span("request") as request:
                with closing(shop()) as connection, connection:
                    outbox.put(connection, task)
                task.put()
                task.options().put()
            outbox.catch_up()
        exits.put()
        jobs.run()
    finally:
        uninstrument()
    parents = [trace.get_current_span(context_of(event)).get_span_context() for event in frozen.read("events")]
    assert [parent.trace_id for parent in parents] == [request.get_span_context().trace_id] * 3
    assert len({request.get_span_context().span_id, *(parent.span_id for parent in parents)}) == 4
    assert [span.status.status_code for span in spans] == [trace.StatusCode.ERROR]


@pytest.mark.parametrize("handler", ["apply", "apply_page"])
def test_a_trace_continues_through_an_inbox(frozen: Log, tmp_path: Path, handler: str) -> None:
    sdk = pytest.importorskip("opentelemetry.sdk.trace")
    from opentelemetry import trace

    from eventlog.opentelemetry import instrument, uninstrument

    trace.set_tracer_provider(sdk.TracerProvider())
    spans: list[Any] = []

    def reject(*_: object) -> None:
        spans.append(trace.get_current_span())
        raise eventlog.Reject

    instrument()
    try:
        with trace.get_tracer("test").start_as_current_span("request") as request:
            frozen.topic("orders").append("lamp")
        options: dict[str, Any] = {"database": new_sqlite(tmp_path / "shop.db"), handler: reject}
        frozen.inbox("billing", "orders", **options).catch_up(LONG)
    finally:
        uninstrument()
    [span] = spans
    assert (span.parent or span.links[0].context).span_id == request.get_span_context().span_id
    assert (span.attributes["messaging.operation.name"], span.attributes["error.type"]) == (
        "process",
        "eventlog.Reject",
    )


def test_an_application_can_be_imported_in_memory_and_its_tasks_fail_a_test(tmp_path: Path) -> None:
    with eventlog.testing.in_memory(now=NOW):
        log = eventlog.open(tmp_path / "data")
        assert eventlog.open(tmp_path / "data") is log
    jobs = log.queue("jobs")
    divide = jobs.task(name="divide")(lambda by: 1 / by)
    refs = [divide.options().put(by) for by in (1, 0, 2)]
    with pytest.raises(ZeroDivisionError):
        eventlog.testing.run_jobs(jobs)
    assert [ref.state for ref in refs] == ["done", "delayed", "waiting"] and not (tmp_path / "data").exists()
