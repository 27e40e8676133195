"""`manage.py eventlog_worker`."""

import logging
import os
import threading
from argparse import ArgumentParser, ArgumentTypeError
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError

import eventlog
from eventlog.django._framework import TASKS_LOGGER, task_backends
from eventlog.django.backend import EventlogBackend

_EXIT_SECONDS = 3.0
_MAX_WORKER_ID = 64  # as in Django


class Command(BaseCommand):
    help = "Runs the tasks and schedules of an eventlog backend. On Ctrl-C or SIGTERM, it finishes the running jobs."
    _is_program = False  # as opposed to `call_command`
    _has_started = False

    def add_arguments(self, parser: ArgumentParser) -> None:
        add = parser.add_argument
        add("queues", nargs="*", metavar="QUEUE", help="the queues, in priority order (default: all of QUEUES)")
        add("--backend", default="default", metavar="ALIAS", help="the backend's key in TASKS")
        add("--threads", type=int, default=1, metavar="N", help="how many jobs run at a time")
        add("--processes", type=int, metavar="N", help="run the jobs in N child processes instead of threads")
        add("--concurrency", type=int, metavar="N", help="how many async tasks run at a time, without using --threads")
        add("--max-jobs", type=int, metavar="N", help="replace a child after N jobs, or exit without --processes")
        add("--burst", action="store_true", help="exit when no job is due")
        add("--worker-id", type=_worker_id, metavar="ID", help="for TaskResult.worker_ids (default: HOST:PID)")

    def run_from_argv(self, argv: list[str]) -> None:
        self._is_program = True
        try:
            super().run_from_argv(argv)
        except BaseException as error:
            if not self._has_started or isinstance(error.__context__, CommandError):  # invalid arguments, or --help
                raise
            # Python waits for the threads of `sync_to_async` at exit, and a stuck task may be blocked in one.
            timer = threading.Timer(_EXIT_SECONDS, os._exit, [1])
            timer.daemon = True
            timer.start()
            raise

    def handle(self, *args: Any, **options: Any) -> None:
        self._has_started = True
        alias = options["backend"]
        if alias not in task_backends or not isinstance(backend := task_backends[alias], EventlogBackend):
            raise CommandError(f"TASKS[{alias!r}] must have the BACKEND eventlog.django.backend.EventlogBackend")
        names = ("queues", "burst", "threads", "processes", "concurrency", "max_jobs", "worker_id")
        verbosity = options["verbosity"] if self._is_program or options.get("stdout") is not None else 0
        try:
            with suppress(KeyboardInterrupt), self._printing_log(verbosity):
                backend.work(**{name: options[name] for name in names})
        except (ImproperlyConfigured, ValueError) as error:
            raise CommandError(error) from error
        except eventlog.Error as error:
            if error.reason not in ("WRONG_LOG", "DURABLE_DATA_MISSING"):
                raise
            raise CommandError(error) from error  # the message names the remedy

    @contextmanager
    def _printing_log(self, verbosity: int) -> Iterator[None]:
        """Prints the messages below WARNING of the loggers that the settings have not configured."""
        printer = logging.StreamHandler(self.stdout)
        printer.addFilter(lambda record: record.levelno < logging.WARNING and not _is_printed_by_django(record))
        with ExitStack() as undo:
            for logger in map(logging.getLogger, ("eventlog", TASKS_LOGGER) if verbosity > 0 else ()):
                if logger.handlers or logger.level != logging.NOTSET or logging.root.handlers:
                    continue
                # Python uses its last resort for warnings only if there is no other handler.
                for handler in (printer, None if logger.hasHandlers() else logging.lastResort):
                    if handler is not None:
                        logger.addHandler(handler)
                        undo.callback(logger.removeHandler, handler)
                logger.setLevel(logging.INFO if verbosity == 1 else logging.DEBUG)
                undo.callback(logger.setLevel, logging.NOTSET)
            yield


def _is_printed_by_django(record: logging.LogRecord) -> bool:
    """With DEBUG, Django's default console handler receives the messages of `django.tasks`."""
    handlers = logging.getLogger("django").handlers if record.name.startswith("django.") else []
    return any(record.levelno >= handler.level and handler.filter(record) for handler in handlers)


def _worker_id(text: str) -> str:
    if not 0 < len(text) <= _MAX_WORKER_ID:
        raise ArgumentTypeError(f"a worker ID must have 1 to {_MAX_WORKER_ID} characters")
    return text
