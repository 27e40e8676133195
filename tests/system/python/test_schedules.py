"""Tests of scheduled tasks: which ticks exist, and that each is enqueued exactly once."""

import sys
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import pytest

import eventlog
from eventlog import _core
from eventlog._api.queue import state_of
from eventlog._jobs.schedule import parse_schedule
from eventlog._worker.ticker import ScheduledTask, Ticker
from processes import Process, Processes, eventually, raises
from test_pages import Terminal, read

MINUTE, HOUR, DAY = timedelta(minutes=1), timedelta(hours=1), timedelta(days=1)
NOON = datetime(2030, 1, 1, 12, tzinfo=UTC)
NO_OPTIONS: dict[str, Any] = {"cron": None, "every": None, "zone": None, "missed": None}


@pytest.fixture
def noon() -> Iterator[eventlog.Log]:
    with eventlog.memory(now=NOON) as log:
        yield log


def start_ticker(log: eventlog.Log, value: str = "job", **options: Any) -> Ticker:
    """Does what a worker does when it starts. Unlike a queue, it can declare one task in several versions."""
    schedule = parse_schedule(**NO_OPTIONS | options)
    assert schedule is not None
    queue = state_of(log.queue("jobs"))
    ticker = Ticker(queue.log, [ScheduledTask(queue, "report", schedule, value, {"task": "report"})])
    ticker.tick()
    return ticker


def run_for(log: eventlog.Log, duration: timedelta, *tickers: Ticker, step: timedelta = 10 * MINUTE) -> None:
    for _ in range(duration // step):
        log.advance(step)
        for ticker in tickers:
            ticker.tick()


def ticks(log: eventlog.Log) -> list[datetime]:
    return [datetime.fromisoformat(job.headers["tick"].decode()) for job in log.read("jobs")]


def days_and_times(log: eventlog.Log) -> list[str]:
    return [f"{tick:%d %H:%M}" for tick in ticks(log)]


def test_the_first_start_waits_for_the_next_tick(noon: eventlog.Log) -> None:
    ticker = start_ticker(noon, cron="0 4 * * *")
    noon.advance(16 * HOUR - timedelta(milliseconds=250))
    assert (ticker.tick(), ticks(noon)) == (0.25, [])
    noon.advance(0.25)
    assert ticker.tick() == 1
    [job] = noon.read("jobs")
    assert (job.text, job.headers["task"], job.headers["tick"]) == ("job", b"report", b"2030-01-02T04:00:00+00:00")


def test_an_interval_ticks_at_its_multiples_whenever_workers_start(noon: eventlog.Log) -> None:
    noon.advance(2 * MINUTE)
    first = start_ticker(noon, every=300)
    noon.advance(MINUTE)
    run_for(noon, 15 * MINUTE, first, start_ticker(noon, every=5 * MINUTE), step=MINUTE)
    assert days_and_times(noon) == ["01 12:05", "01 12:10", "01 12:15"]


# In UTC. Berlin skips 02:00 to 03:00 on 31 March 2030 at 01:00 UTC, and repeats it on 27 October from 00:00 UTC.
@pytest.mark.parametrize(
    ("start", "cron", "expected"),
    [
        ("03-29T12:00", "0 4 * * *", ["30 03:00", "31 02:00", "01 02:00"]),
        ("03-29T12:00", "30 2 * * *", ["30 01:30", "31 01:00", "01 00:30"]),
        ("03-29T12:00", "0,30 2,3 31 * *", ["31 01:00", "31 01:30"]),
        ("03-29T12:00", "*/30 1-3 31 * *", ["31 00:00", "31 00:30", "31 01:00", "31 01:30"]),
        ("10-25T12:00", "0 4 * * *", ["26 02:00", "27 03:00", "28 03:00"]),
        ("10-25T12:00", "30 2 * * *", ["26 00:30", "27 00:30", "28 01:30"]),
        ("10-25T12:00", "*/30 2 27 * *", ["27 00:00", "27 00:30", "27 01:00", "27 01:30"]),
    ],
)
@pytest.mark.parametrize("worker", ["running", "restarting", "down"])
def test_daylight_saving_changes(start: str, cron: str, expected: list[str], worker: str) -> None:
    options: dict[str, Any] = {"cron": cron, "zone": "Europe/Berlin", "missed": "all" if worker == "down" else None}
    with eventlog.memory(now=datetime.fromisoformat(f"2030-{start}Z")) as log:
        ticker = start_ticker(log, **options)
        for _ in range(3 * DAY // (20 * MINUTE)):
            log.advance(20 * MINUTE)
            if worker == "running":
                ticker.tick()
            elif worker == "restarting":
                start_ticker(log, **options)
        ticker.tick()
        assert days_and_times(log) == expected


@pytest.mark.parametrize("start", ["2030-04-06T10:00Z", "2030-10-05T10:00Z"])
@pytest.mark.parametrize("cron", ["0 * * * *", "*/20 * * * *", "15 */2 * * *", "* 2 * * *"])
def test_a_change_by_half_an_hour_misses_no_tick(start: str, cron: str) -> None:
    zone, first = ZoneInfo("Australia/Lord_Howe"), datetime.fromisoformat(start)
    rules: dict[str, Callable[[datetime], bool]] = {
        "0 * * * *": lambda time: time.minute == 0,
        "*/20 * * * *": lambda time: time.minute % 20 == 0,
        "15 */2 * * *": lambda time: time.minute == 15 and time.hour % 2 == 0,
        "* 2 * * *": lambda time: time.hour == 2,
    }
    with eventlog.memory(now=first) as log:
        run_for(log, 10 * HOUR, start_ticker(log, cron=cron, zone=zone.key, missed="all"))
        minutes = (first + number * MINUTE for number in range(1, 601))
        assert ticks(log) == [time for time in minutes if rules[cron](time.astimezone(zone))]


def test_a_first_start_in_the_repeated_hour_does_not_run_a_past_tick() -> None:
    with eventlog.memory(now=datetime(2030, 10, 27, 1, 10, tzinfo=UTC)) as log:  # the second 02:10
        run_for(log, DAY + HOUR, start_ticker(log, cron="30 2 * * *", zone="Europe/Berlin"))
        assert days_and_times(log) == ["28 01:30"]


@pytest.mark.parametrize("schedule", [{"cron": "0 * * * *"}, {"every": HOUR}])
@pytest.mark.parametrize(
    ("missed", "late", "hours"),
    [
        (None, 30 * MINUTE, [24]),
        ("once", 30 * MINUTE, [24]),
        ("all", 30 * MINUTE, range(1, 25)),
        ("skip", MINUTE, [24]),
        ("skip", MINUTE + timedelta(milliseconds=1), []),
    ],
)
def test_a_day_of_downtime(
    noon: eventlog.Log, schedule: dict[str, Any], missed: str | None, late: timedelta, hours: list[int]
) -> None:
    start_ticker(noon, **schedule, missed=missed)
    noon.advance(DAY + late)
    workers = [start_ticker(noon, **schedule, missed=missed) for _ in range(2)]
    assert ticks(noon) == [NOON + hour * HOUR for hour in hours]
    run_for(noon, HOUR, *workers, step=MINUTE)
    assert ticks(noon) == [NOON + hour * HOUR for hour in [*hours, 25]]


@pytest.mark.parametrize(
    ("schedule", "latest"),
    [({"every": 0.001}, "2040-01-01T12:00Z"), ({"cron": "* 3 * 2 *"}, "2039-02-28T03:59Z")],
)
def test_the_latest_of_many_missed_ticks_is_found(noon: eventlog.Log, schedule: dict[str, Any], latest: str) -> None:
    ticker = start_ticker(noon, **schedule)
    noon.advance(NOON.replace(year=2040) - NOON)
    ticker.tick()
    assert ticks(noon) == [datetime.fromisoformat(latest)]


@pytest.mark.parametrize(("size", "count"), [(1, 2500), (900_000, 20)])
def test_missed_ticks_that_exceed_one_write_are_all_enqueued(noon: eventlog.Log, size: int, count: int) -> None:
    ticker = start_ticker(noon, "x" * size, every=MINUTE, missed="all")
    noon.advance(count * MINUTE)
    ticker.tick()
    assert ticks(noon) == [NOON + (number + 1) * MINUTE for number in range(count)]


def test_a_changed_schedule_does_not_apply_to_the_past(noon: eventlog.Log) -> None:
    run_for(noon, DAY, start_ticker(noon, cron="0 4 * * *"))
    run_for(noon, DAY, start_ticker(noon, cron="0 6 * * *", missed="all"))
    assert days_and_times(noon) == ["02 04:00", "03 06:00"]


def test_a_change_during_downtime_keeps_the_missed_tick(noon: eventlog.Log) -> None:
    start_ticker(noon, cron="0 4 * * *")
    noon.advance(16 * HOUR + MINUTE)
    start_ticker(noon, cron="0 2,4 * * *", missed="all")
    assert days_and_times(noon) == ["02 04:00"]


@pytest.mark.parametrize("order", [1, -1])
def test_workers_with_the_old_and_the_new_schedule_repeat_no_tick(noon: eventlog.Log, order: int) -> None:
    workers = [start_ticker(noon, cron="*/20 * * * *"), start_ticker(noon, cron="*/30 * * * *")]
    run_for(noon, HOUR, *workers[::order], step=MINUTE)
    assert days_and_times(noon) == ["01 12:20", "01 12:30", "01 12:40", "01 13:00"]


def test_a_clock_that_moves_back_repeats_no_tick(
    noon: eventlog.Log, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    ticker = start_ticker(noon, every=HOUR, missed="all")
    run_for(noon, 2 * HOUR, ticker)
    now = Ticker._now
    monkeypatch.setattr(Ticker, "_now", lambda self: now(self) - 2 * 3_600_000)  # the log's clock only advances
    run_for(noon, 3 * HOUR, ticker)
    assert days_and_times(noon) == ["01 13:00", "01 14:00", "01 15:00"]
    [warning] = caplog.messages
    assert "paused until 2030-01-01 14:00" in warning and "'report' from the topic jobs.schedules" in warning


def test_a_schedule_resumes_after_a_clock_that_was_far_ahead_is_corrected(
    noon: eventlog.Log, monkeypatch: pytest.MonkeyPatch
) -> None:
    now = Ticker._now
    with monkeypatch.context() as patch:
        patch.setattr(Ticker, "_now", lambda self: now(self) + 20 * 24 * 3_600_000)
        run_for(noon, HOUR, start_ticker(noon, every=HOUR, overlap=True))
    ticker = start_ticker(noon, every=HOUR, overlap=True)
    run_for(noon, 2 * HOUR, ticker)
    assert days_and_times(noon) == ["21 13:00", "01 14:00", "01 15:00"]


def test_deleting_an_invalid_progress_restarts_the_schedule(noon: eventlog.Log) -> None:
    ticker = start_ticker(noon, every=HOUR)
    noon.topic("jobs.schedules").append("[]", key="report")
    noon.advance(HOUR)
    with raises("CORRUPT_DATA", "delete the key 'report' from the topic jobs.schedules"):
        ticker.tick()
    noon.topic("jobs.schedules").append(eventlog.DELETE, key="report")
    run_for(noon, HOUR, ticker)
    assert days_and_times(noon) == ["01 14:00"]


def test_a_worker_that_loses_the_race_enqueues_nothing(noon: eventlog.Log, monkeypatch: pytest.MonkeyPatch) -> None:
    slow, fast = start_ticker(noon, every=HOUR), start_ticker(noon, every=HOUR)

    def write_after_the_other_worker(*args: Any) -> list[int]:
        monkeypatch.undo()
        fast.tick()
        return _core.write(*args)

    noon.advance(HOUR)
    monkeypatch.setattr(_core, "write", write_after_the_other_worker)
    slow.tick()
    assert days_and_times(noon) == ["01 13:00"]


def test_a_worker_runs_the_ticks_of_the_manual_clock(noon: eventlog.Log) -> None:
    queue, runs = noon.queue("jobs", timeout=0), []
    queue.task(name="local", cron="0 4 * * *", zone="Asia/Tokyo")(lambda: runs.append("local"))
    queue.task(name="hourly", every=HOUR, missed="all")(lambda: runs.append("hourly"))
    queue.run()
    noon.advance(2 * DAY)
    queue.run()
    queue.run()
    assert (runs.count("local"), runs.count("hourly")) == (1, 48)


def test_killed_workers_enqueue_each_tick_exactly_once(processes: Processes, directory: Path) -> None:
    code = """
        queue = eventlog.open(directory).queue("jobs", backoff=0.001)
        queue.task(name="report", every=0.01, missed="all")(lambda: None)
        print("open")
        queue.run()
    """

    def start() -> Process:
        worker = processes.start(code)
        assert worker.line() == "open"
        return worker

    def await_more_ticks(log: eventlog.Log) -> None:
        count = len(ticks(log))
        eventually(lambda: len(ticks(log)) > count + 5)

    workers = [start() for _ in range(3)]
    with eventlog.open(directory, mode="read") as log:  # so that one of the workers is the owner
        for _ in range(6):
            await_more_ticks(log)
            workers.pop(0).kill()
            workers.append(start())
        enqueued = ticks(log)
    assert enqueued == [enqueued[0] + number * timedelta(milliseconds=10) for number in range(len(enqueued))]


def test_the_page_works_as_printed(tmp_path: Path, processes: Processes) -> None:
    assert Terminal(processes, tmp_path).follow(read("docs/reference/job-rules.md")) == 1


@pytest.mark.parametrize(
    ("options", "kind", "message"),
    [
        ({"cron": "0 4 * *"}, ValueError, "five fields"),
        ({"cron": "0 0 4 * * *"}, ValueError, "five fields"),
        ({"cron": "60 4 * * *"}, ValueError, "bad minute"),
        ({"cron": "0 0 30 2 *"}, ValueError, "bad day-of-month"),
        ({"cron": "0 0 */30 2 MON#2"}, ValueError, "matches no date"),
        ({"cron": 5}, TypeError, "cron must be a str"),
        ({"cron": "0 4 * * *", "zone": "Europe/Bonn"}, ValueError, "'Europe/Bonn' is unknown"),
        ({"cron": "0 4 * * *", "zone": "Europe"}, ValueError, "'Europe' is unknown"),
        ({"cron": "0 4 * * *", "zone": ""}, ValueError, "'' is unknown"),
        ({"cron": "0 4 * * *", "zone": UTC}, TypeError, "zone must be a str"),
        ({"cron": "0 4 * * *", "every": 1}, ValueError, "cannot be combined"),
        ({"every": 0}, ValueError, "between a millisecond and 100 years"),
        ({"every": float("inf")}, ValueError, "between a millisecond and 100 years"),
        ({"every": "5m"}, TypeError, "every must be a timedelta or seconds"),
        ({"every": 1, "zone": "UTC"}, ValueError, "zone needs cron"),
        ({"every": 1, "missed": "never"}, ValueError, "missed must be 'once' or 'all' or 'skip'"),
        ({"missed": "all"}, ValueError, "missed needs cron or every"),
    ],
)
def test_invalid_options_are_rejected(options: dict[str, Any], kind: type[Exception], message: str) -> None:
    with pytest.raises(kind, match=message):
        parse_schedule(**NO_OPTIONS | options)


def test_only_cron_needs_the_extra(noon: eventlog.Log, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "cronsim", None)
    start_ticker(noon, every=1)
    with pytest.raises(ModuleNotFoundError, match=r"eventlog-db\[cron\]"):
        start_ticker(noon, cron="0 4 * * *")
