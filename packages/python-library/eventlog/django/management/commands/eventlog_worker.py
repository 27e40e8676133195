"""`manage.py eventlog_worker`."""

import os
import threading
from argparse import ArgumentParser
from contextlib import suppress
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError

from eventlog.django._framework import task_backends
from eventlog.django.backend import EventlogBackend

_EXIT_SECONDS = 3.0


class Command(BaseCommand):
    help = "Runs the tasks and schedules of an eventlog backend. On Ctrl-C or SIGTERM, it finishes the running jobs."

    def add_arguments(self, parser: ArgumentParser) -> None:
        add = parser.add_argument
        add("queues", nargs="*", metavar="QUEUE", help="the queues, in priority order (default: all of QUEUES)")
        add("--backend", default="default", metavar="ALIAS", help="the backend's key in TASKS")
        add("--threads", type=int, default=1, metavar="N", help="how many jobs run at a time")
        add("--processes", type=int, metavar="N", help="run the jobs in N child processes instead of threads")
        add("--concurrency", type=int, metavar="N", help="how many async tasks run at a time, without using --threads")
        add("--max-jobs", type=int, metavar="N", help="replace a child after N jobs, or exit without --processes")
        add("--burst", action="store_true", help="exit when no job is due")

    def run_from_argv(self, argv: list[str]) -> None:
        try:
            super().run_from_argv(argv)
        except BaseException:
            # Python waits for the threads of `sync_to_async` at exit, and a stuck task may be blocked in one.
            timer = threading.Timer(_EXIT_SECONDS, os._exit, [1])
            timer.daemon = True
            timer.start()
            raise

    def handle(self, *args: Any, **options: Any) -> None:
        alias = options["backend"]
        if alias not in task_backends or not isinstance(backend := task_backends[alias], EventlogBackend):
            raise CommandError(f"TASKS[{alias!r}] must have the BACKEND eventlog.django.backend.EventlogBackend")
        names = ("queues", "burst", "threads", "processes", "concurrency", "max_jobs")
        try:
            with suppress(KeyboardInterrupt):
                backend.work(**{name: options[name] for name in names})
        except (ImproperlyConfigured, ValueError) as error:
            raise CommandError(error) from error
