import asyncio
import os
import signal
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from asgiref.sync import sync_to_async
from django.db import connection, transaction

import eventlog
from shop.framework import signals, tasks

calls: list[object] = []


@contextmanager
def hook(job: eventlog.Job) -> Iterator[None]:
    calls.append("hook")
    yield


@tasks.task
def add(first: int, second: int) -> int:
    return first + second


@tasks.task
def note(*args: object, **kwargs: object) -> object:
    calls.append(args[0] if args else eventlog.current_job().headers["tick"].decode())
    return [args, kwargs]


@tasks.task(takes_context=True)
def fail(context: Any, times: int) -> object:
    if context.attempt <= times:
        raise KeyError(f"attempt {context.attempt}")
    return [context.task_result.id, context.task_result.status, len(context.task_result.errors)]


@tasks.task
async def reject() -> None:
    raise eventlog.Reject("never")


@tasks.task
def unstorable(is_large: bool) -> object:
    return "x" * 2**20 if is_large else object()


@tasks.task
def query(sql: str, *, drop: bool = False) -> object:
    with connection.cursor() as cursor:
        value = cursor.execute(sql).fetchone()[0]
    if drop:
        connection.connection.close()  # without Django's knowledge, as a server would
    return value


@tasks.task
async def query_async(sql: str, *, drop: bool = False) -> object:
    await asyncio.sleep(0)
    return await sync_to_async(query.func)(sql, drop=drop)


@tasks.task(takes_context=True)
def die(context: Any, times: int) -> str:
    if context.attempt <= times:
        os.kill(os.getpid(), signal.SIGKILL)
    return "survived"


@tasks.task
def hang() -> None:
    threading.Event().wait()


@tasks.task
async def hang_in_thread() -> None:
    await asyncio.shield(sync_to_async(hang.func)())  # the thread starts even if the limit expires first


def slow_receiver(**_: object) -> None:
    time.sleep(1.2)  # longer than the time limit of the two following tasks


@tasks.task
def slow_down_signals() -> None:
    signals.task_started.connect(slow_receiver)
    signals.task_finished.connect(slow_receiver)


@tasks.task
def limited() -> str:
    return "in time"


@tasks.task
async def limited_async() -> str:
    await asyncio.sleep(0)
    return "in time"


@tasks.task
def leak_transaction() -> None:
    transaction.atomic().__enter__()


@tasks.task
def was_pool_closed() -> bool:
    return "pool closed" in calls


@tasks.task
def count_down(number: int) -> str | None:
    with transaction.atomic():
        return count_down.enqueue(number - 1).id if number else None
