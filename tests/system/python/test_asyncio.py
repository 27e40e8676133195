"""Tests that awaited calls never block the event loop."""

import asyncio
import signal
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from unittest.mock import Mock

import pytest

import eventlog
from eventlog import Log
from eventlog._base.waiting import CLOSE_TIMEOUT, in_thread
from processes import LONG, Processes, raises


def run(main: Callable[[], Awaitable[None]]) -> None:
    asyncio.run(asyncio.wait_for(main(), LONG))


def test_sends_keep_their_order_and_have_their_own_results(log: Log) -> None:
    topic = log.topic("t", key_index=True)

    async def main() -> None:
        changing = bytearray(b"first")
        first = topic.send(changing, key="ann")
        changing[:] = b"other"
        refused = topic.send("x", key="ann", expected_version=eventlog.NEW)
        too_large = topic.send(bytes(2 << 20))
        offsets = await asyncio.gather(*(topic.send(str(number), key="bob") for number in range(500)))
        assert (await first, offsets) == (0, list(range(1, 501)))
        with raises("CONFLICT"):
            await refused
        with raises("RECORD_TOO_LARGE"):
            await too_large

    run(main)
    assert [record.text for record in log.read("t")] == ["first", *map(str, range(500))]


def test_unawaited_sends_are_written_or_their_errors_logged(directory: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def main() -> None:
        for number in range(1000):
            topic.send(str(number))
        asyncio.ensure_future(topic.send("x", partition=9)).cancel()
        await topic.send("awaited")
        topic.send("last")

    with eventlog.open(directory) as log:
        topic = log.topic("t")
        run(main)
    with eventlog.open(directory) as log:
        assert len(list(log.read("t"))) == 1002
    assert "a send that is no longer awaited has failed" in caplog.text


def test_close_waits_for_sends_that_the_log_delays(directory: Path, processes: Processes) -> None:
    owner = processes.start_owner()
    log = eventlog.open(directory)
    topic = log.topic("t")

    async def main() -> None:
        owner.stop()
        sends = [topic.send(str(number)) for number in range(5000)]
        asyncio.get_running_loop().call_later(CLOSE_TIMEOUT + 0.5, owner.send_signal, signal.SIGCONT)
        await asyncio.to_thread(log.close)
        assert await asyncio.gather(*sends) == list(range(5000))

    run(main)


def test_async_loop_commits_and_ends_on_timeout_or_close(log: Log) -> None:
    topic = log.topic("t", durability="process")
    topic.extend(map(str, range(1200)))

    async def main() -> None:
        async with log.consumer("g", "t") as consumer:
            async for record in consumer:
                if record.text == "700":
                    break
        assert log.lag("g") == 500
        async with log.consumer("g", "t", timeout=0.01) as consumer:
            assert len([record async for record in consumer]) == 500
        async with log.consumer("g", "t") as consumer:
            asyncio.get_running_loop().call_later(0.01, topic.send, "late")
            async for record in consumer:
                assert record.text == "late"
                asyncio.get_running_loop().call_later(0.05, consumer.close)
        assert log.lag("g") == 0

    run(main)


def test_cancelled_waits_lose_no_records(log: Log) -> None:
    topic = log.topic("t", durability="process")

    async def main() -> None:
        seen = []
        async with log.consumer("g", "t") as consumer:
            loop = aiter(consumer)
            for number in range(200):
                topic.send(str(number))
                waiting = asyncio.ensure_future(anext(loop))
                await asyncio.sleep(number % 4 / 4000)
                waiting.cancel()
                await asyncio.wait([waiting])
                seen.append(int((await anext(loop) if waiting.cancelled() else waiting.result()).value))
        assert seen == list(range(200))

    run(main)


def test_cancelled_writes_are_applied_exactly_once(log: Log) -> None:
    log.topic("orders").extend(map(str, range(100)))
    bills = log.topic("bills")

    async def main() -> None:
        async with log.consumer("g", "orders", timeout=0) as orders:
            while log.lag("g"):
                with suppress(TimeoutError):
                    async for order in orders:
                        async with asyncio.timeout(0), log.write() as write:
                            write.append(bills, order.value).done(order)

    run(main)
    assert [int(bill.value) for bill in log.read("bills")] == list(range(100))


def test_second_task_takes_over_a_consumer_without_losing_records(log: Log) -> None:
    log.topic("t").extend(["a", "b"])

    async def main() -> None:
        async with log.consumer("g", "t", timeout=0) as consumer:
            first = aiter(consumer)
            assert (await anext(first)).text == "a"
            assert [record.text async for record in consumer] == ["a", "b"]
            with pytest.raises(RuntimeError, match="another task"):
                await anext(first)

    run(main)


def test_cancelled_task_stops_waiting_for_an_unresponsive_owner(
    directory: Path, processes: Processes, caplog: pytest.LogCaptureFixture
) -> None:
    owner = processes.start_owner()

    async def main() -> None:
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(0.01), log.write() as write:
                write.append(topic, "x")

    with eventlog.open(directory) as log:
        topic = log.topic("t")
        owner.stop()
        run(main)
    assert "was interrupted; nothing was changed" in caplog.text


def test_tasks_share_a_queue(log: Log) -> None:
    jobs, results = log.queue("jobs"), log.topic("results")

    async def work() -> None:
        async for job in jobs:
            if int(job.value) % 2:
                await results.send(job.value)
            else:
                async with log.write() as write:
                    write.append(results, job.value).done(job)

    async def main() -> None:
        async with asyncio.TaskGroup() as workers, jobs:
            for _ in range(5):
                workers.create_task(work())
            await asyncio.gather(*(jobs.send(str(number)) for number in range(50)))
            while log.lag("jobs.workers"):
                await asyncio.sleep(0.01)

    run(main)
    assert sorted(int(result.value) for result in log.read("results")) == list(range(50))


def test_a_job_costs_one_switch_to_a_thread(log: Log, monkeypatch: pytest.MonkeyPatch) -> None:
    log.topic("jobs").extend(map(str, range(20)))
    monkeypatch.setattr("eventlog._api.queue.in_thread", counted := Mock(wraps=in_thread))

    async def main() -> None:
        assert len([job async for job in log.queue("jobs", timeout=0)]) == 20

    run(main)
    assert (counted.call_count, log.lag("jobs.workers")) == (21, 0)


def test_cancelled_waits_use_no_tries_of_jobs(log: Log) -> None:
    log.topic("jobs").extend(map(str, range(20)))

    async def main() -> None:
        loop, seen = aiter(log.queue("jobs")), []
        for _ in range(20):
            with suppress(TimeoutError):
                async with asyncio.timeout(0):
                    await anext(loop)
            job = await anext(loop)
            seen.append((int(job.value), job.tries))
        assert sorted(seen) == [(number, 1) for number in range(20)]

    run(main)


def test_event_loop_keeps_running_while_the_owner_is_unresponsive(directory: Path, processes: Processes) -> None:
    owner = processes.start_owner()
    with eventlog.open(directory) as log:
        topic, jobs = log.topic("t", key_index=True), log.queue("jobs", timeout=0)
        topic.append("before", key="ann")
        jobs.put("job")
        record_loop, job_loop = aiter(log.consumer("g", "t", timeout=0)), aiter(jobs)

        async def write() -> None:
            async with log.write() as write:
                write.append(topic, "written", key="bob")

        async def join() -> None:
            async with log.consumer("late", "t"):
                pass

        async def main() -> None:
            await anext(record_loop)
            await anext(job_loop)
            owner.stop()
            waits: list[Awaitable[object]] = [
                topic.send("sent", key="ann", expected_version=0),
                jobs.send("later", delay=1000),
                write(),
                join(),
                anext(record_loop, None),  # commits
                anext(job_loop, None),  # accepts
            ]
            tasks = [asyncio.ensure_future(each) for each in waits]
            # A blocking call would fail after 30 s, before this line returns.
            done, _ = await asyncio.wait(tasks, timeout=0.3)
            assert not done
            owner.send_signal(signal.SIGCONT)
            await asyncio.gather(*tasks)

        run(main)
