"""Gives a child process the logging and the orderly exit that a task has on a thread.

The child ends with `os._exit`, so that it does not run the worker's own exit handlers and destructors.
"""

import atexit
import gc
import io
import logging
import queue
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from eventlog._base.errors import logger
from eventlog._topics.session import close_all


@contextmanager
def own_resources() -> Iterator[None]:
    """Encloses the life of a child. At its end, the steps run in the order in which the interpreter would run them."""
    atexit._clear()  # noqa: SLF001
    inherited_threads = set(threading.enumerate())
    with ExitStack() as at_exit:
        at_exit.callback(_flush_files)
        at_exit.callback(_flush_log_handlers)
        _detach_log_handlers(at_exit)
        gc.freeze()  # the objects that `gc` lists from now on belong to this process
        at_exit.callback(close_all)
        at_exit.callback(_flush_telemetry)
        at_exit.callback(atexit._run_exitfuncs)  # noqa: SLF001
        at_exit.callback(_join_threads, inherited_threads)
        yield


def _log_handlers() -> set[logging.Handler]:
    loggers = [logging.root, *logging.root.manager.loggerDict.copy().values()]
    return {handler for each in loggers if isinstance(each, logging.Logger) for handler in each.handlers}


def _detach_log_handlers(at_exit: ExitStack) -> None:
    """Drops the records that the worker will write itself, and replaces the listener threads that the fork has lost."""
    if (handlers := sys.modules.get("logging.handlers")) is None:
        return
    replaced: dict[int, list[Any]] = {}
    for handler in _log_handlers():
        if isinstance(handler, handlers.BufferingHandler):
            handler.buffer.clear()
        elif isinstance(handler, handlers.QueueHandler) and isinstance(handler.queue, queue.Queue | queue.SimpleQueue):
            replaced.setdefault(id(handler.queue), []).append(handler)
    # A handler refers to its listener only if `dictConfig` has created both.
    for old in [
        each for each in (gc.get_objects() if replaced else ()) if issubclass(type(each), handlers.QueueListener)
    ]:
        if senders := replaced.pop(id(old.queue), None):
            new = handlers.QueueListener(
                queue.SimpleQueue(), *old.handlers, respect_handler_level=old.respect_handler_level
            )
            for sender in senders:
                sender.queue = new.queue
            new.start()
            at_exit.callback(new.stop)


def _join_threads(inherited: set[threading.Thread]) -> None:
    if (executors := sys.modules.get("concurrent.futures.thread")) is not None:
        executors._python_exit()  # noqa: SLF001  # finishes the queued work, and ends the idle threads
    for thread in threading.enumerate():
        if thread not in inherited and not thread.daemon:
            thread.join()


def _flush_telemetry() -> None:
    """These libraries have registered their exit handlers in the worker."""
    if (sentry := sys.modules.get("sentry_sdk")) is not None:
        _flush(sentry.flush)
    for module, getter in [
        ("trace", "get_tracer_provider"),
        ("metrics", "get_meter_provider"),
        ("_logs", "get_logger_provider"),
    ]:
        if (get := getattr(sys.modules.get(f"opentelemetry.{module}"), getter, None)) is not None:
            _flush(getattr(get(), "force_flush", lambda: None))


def _flush_log_handlers() -> None:
    for handler in _log_handlers():
        _flush(handler.flush)


def _flush_files() -> None:
    for each in gc.get_objects():
        if type(each) in (io.TextIOWrapper, io.BufferedWriter, io.BufferedRandom):
            with suppress(OSError, ValueError):  # broken or closed
                each.flush()


def _flush(flush: Callable[[], object]) -> None:
    try:
        flush()
    except Exception:
        logger.exception("a child process cannot flush its buffered output")
