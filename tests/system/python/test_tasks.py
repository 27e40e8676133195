"""Task declarations: names, arguments, retry settings and retention."""

import json
import math
from datetime import UTC, date, datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any
from uuid import UUID
from zoneinfo import ZoneInfo

import pytest

import eventlog
from eventlog import Log
from processes import dead_reasons, raises

START = datetime(2026, 1, 1, tzinfo=UTC)
DAY = timedelta(days=1)


def test_queue_objects_of_one_directory_share_their_tasks(directory: Path) -> None:
    ran = []
    with eventlog.open(directory) as log, eventlog.open(f"{directory}/.") as same:
        orders, users = log.queue("default", timeout=0), same.queue("default", timeout=0)
        orders.task(name="delete")(lambda id: ran.append(("order", id))).put(7)
        with pytest.raises(ValueError, match="already has a task named 'delete'"):
            users.task(name="delete")(lambda id: ran.append(("user", id)))
        log.queue("other").task(name="delete")(print)
        log.queue("default", group="audit").task(name="delete")(print)
        users.run()
    assert ran == [("order", 7)]
    with eventlog.open(directory) as log:  # the tasks of a closed log are gone
        log.queue("default").task(name="delete")(print)


def test_log_run_has_the_tasks_of_all_objects_of_a_queue(log: Log) -> None:
    ran = []
    orders, users = log.queue("default", tries=1, timeout=0), log.queue("default", timeout=0)
    orders.task(name="ship")(lambda: ran.append("ship")).put()
    users.task(name="greet")(lambda: ran.append("greet")).put()
    log.run(users)
    assert ran == ["ship", "greet"]


def test_a_name_can_be_declared_again_only_by_the_same_definition(directory: Path) -> None:
    def declare(log: Log, table: str) -> None:
        @log.queue("default").task
        def delete() -> str:
            return table

    with eventlog.open(directory) as log, eventlog.open(directory) as same:
        module = compile("@log.queue('default').task\ndef invite(): pass", "tasks.py", "exec")
        for name in ("__main__", "tasks"):
            exec(module, {"log": log, "__name__": name})
        declare(log, "orders")
        with pytest.raises(ValueError, match="already"):
            declare(log, "users")
        declare(same, "orders")  # as an application factory does
        first, second = list[int](), list[int]()
        log.queue("default").task(first.append)
        with pytest.raises(ValueError, match="already"):
            log.queue("default").task(second.append)


VALUES = [
    UUID(int=7),
    Decimal("1.10"),
    b"\0\xff",
    date(2026, 2, 28),
    timedelta(days=-999_999, microseconds=1),
    datetime(2026, 1, 1, 12, 0, 0, 5),
    datetime(2026, 1, 1, tzinfo=timezone(timedelta(hours=-3))),
    datetime(2026, 10, 25, 2, 30, fold=1, tzinfo=ZoneInfo("Europe/Berlin")),
    {"nested": [None, {"at": START}], "text": START.isoformat()},
    [[[0, 0], "uuid"]],
]


@pytest.mark.parametrize("value", VALUES, ids=repr)
def test_arguments_and_results_keep_their_types(value: object) -> None:
    with eventlog.memory() as log:
        jobs = log.queue("jobs", timeout=0)
        ref = jobs.task(name="pair")(lambda a, *, self: [a, self]).options().put(value, self=value)
        jobs.run()
        assert repr((ref.args, ref.kwargs, ref.result(0))) == repr(([value], {"self": value}, [value, value]))


def test_plain_arguments_are_stored_as_a_json_pair() -> None:
    with eventlog.memory() as log:
        jobs, seen = log.queue("jobs", tries=1, timeout=0), list[Any]()
        task = jobs.task(name="f")(lambda *args, **kwargs: seen.append((args, kwargs)))
        task.put("ä", [1, 2.5], b={"1": None})
        [job] = log.read("jobs")
        assert (job.text, job.headers) == (json.dumps([["ä", [1, 2.5]], {"b": {"1": None}}]), {"task": b"f"})
        jobs.put('[[{"1": "eA==", "null": ["eQ=="]}], {}, [[[0, 0, "1"], "base64"], [[0, 0, "null", 0], "base64"]]]',
                 headers={"task": "f"})  # fmt: skip  # as 0.2.0 has stored {1: b"x", None: (b"y",)}
        for malformed in ("[1, 2]", '[["x"], {}, [[[0, 0], "uuid"]]]', '[[1], {}, [[[0, 0], "pickle"]]]'):
            jobs.put(malformed, headers={"task": "f"})
        jobs.run()
        assert seen == [(("ä", [1, 2.5]), {"b": {"1": None}}), (({"1": b"x", "null": [b"y"]},), {})]
        assert [reason[:32] for reason in dead_reasons(log)] == ["cannot decode the task arguments"] * 3


def test_a_task_has_its_own_tries_and_backoff() -> None:
    with eventlog.memory(now=START) as log:
        jobs, minutes = log.queue("jobs", timeout=0), list[str]()

        @jobs.task(tries=3, backoff=timedelta(minutes=2))
        def fail() -> None:
            minutes[-1] = str(eventlog.current_job().tries)
            raise OSError("away")

        fail.after(START + timedelta(minutes=1)).put()
        for _ in range(18):
            minutes.append(".")
            jobs.run()
            log.advance(60)
        assert ("".join(minutes), dead_reasons(log)) == (".1.2...3..........", ["OSError: away"])


def test_tries_of_a_task_include_deliveries_that_were_lost(log: Log) -> None:
    jobs, ran = log.queue("jobs", backoff=0.001), list[int]()
    jobs.task(name="f", tries=1)(ran.append).put(1)
    assert jobs.take(None) is not None  # and dropped
    jobs.run(max_jobs=1)
    assert (ran, dead_reasons(log)) == ([], ["delivery count limit reached"])


def test_run_rejects_a_task_that_needs_more_tries_than_the_running_queue_has(log: Log) -> None:
    log.queue("jobs", tries=50).task(name="f", tries=30)(print)
    with pytest.raises(ValueError, match="tries=30, but its queue allows only 20"):
        log.queue("jobs", tries=20).run()


@pytest.mark.parametrize("is_opened_first", [True, False])
def test_a_queue_object_without_retry_settings_uses_those_of_the_others(log: Log, is_opened_first: bool) -> None:
    worker = log.queue("jobs", timeout=0) if is_opened_first else None
    log.queue("jobs", tries=1).task(name="f")(lambda: 1 / 0).put()
    (worker or log.queue("jobs", timeout=0)).run()
    assert dead_reasons(log) == ["ZeroDivisionError: division by zero"]


def test_a_queue_joins_its_group_at_the_first_take(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)
    jobs.put("skipped")
    assert (log.groups(), log.lag("jobs.workers")) == (["jobs.workers"], 1)
    with raises("UNKNOWN_GROUP", "only to 'start' or 'end'"):
        log.reset("jobs.workers", "jobs", 1)
    log.reset("jobs.workers", "jobs", "end")
    jobs.put("run")
    seen: list[str] = []
    jobs.run(lambda job: seen.append(job.text))
    log.reset("jobs.workers", "jobs", "start")
    assert seen + [job.text for job in jobs] == ["run", "skipped", "run"]
    with raises("GROUP_ACTIVE"):
        log.reset("jobs.workers", "jobs", "end")


def test_keep_deletes_only_finished_jobs_and_their_outcomes(caplog: pytest.LogCaptureFixture) -> None:
    with eventlog.memory(now=START) as log:
        log.topic("jobs", configs={"retain.for.groups": "audit"})
        audit = log.queue("jobs", group="audit", timeout=0)
        jobs, ran = log.queue("jobs", keep=DAY, timeout=0), list[str]()
        task = jobs.task(name="f")(ran.append)

        def pass_time(run: bool) -> None:
            for _ in range(30):
                task.options().put("daily")
                if run:
                    jobs.run()
                    audit.run(lambda job: None)
                log.advance(DAY)

        first = task.options().put("first")
        pass_time(run=False)
        assert first.state == "waiting"
        pass_time(run=True)
        assert len(ran) == 61 and len(list(log.read("jobs"))) < 20
        with raises("UNKNOWN_JOB"):
            jobs.job(first.id)

        log.queue("jobs", keep=math.inf)
        kept = task.options().put("kept")
        pass_time(run=True)
        assert (kept.state, kept.args) == ("done", ["kept"])
        log.topic("jobs", configs={"retain.for.groups": "audit,jobs.workers"})
    assert len(caplog.messages) == 2  # once for each stopped group
    assert all(message.startswith("retention keeps expired records of topic jobs") for message in caplog.messages)


def test_a_size_limit_that_deletes_waiting_jobs_is_reported(caplog: pytest.LogCaptureFixture) -> None:
    with eventlog.memory(now=START) as log:
        log.topic("jobs", configs={"retention.bytes": 65_536, "segment.bytes": 65_536})
        jobs = log.queue("jobs", timeout=0)
        for _ in range(50):
            jobs.put("x" * 10_000)
        log.advance(DAY)
        assert len(list(jobs)) < 50
    assert "jobs.workers" in caplog.text
