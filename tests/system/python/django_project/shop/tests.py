"""Tests of the backend on a log in memory, as a project would write them. test_django.py runs them."""

import copy
import logging
from datetime import UTC, datetime, timedelta
from functools import partial
from io import StringIO
from itertools import permutations
from typing import Any

from asgiref.sync import async_to_sync
from django.conf import settings
from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.core.management import CommandError, call_command
from django.db import connection, transaction
from django.test import TestCase, override_settings

import eventlog
from eventlog.django import TaskAborted
from shop.framework import exceptions, signals, tasks
from shop.tasks import add, calls, count_down, fail, note, query, query_async, reject, unstorable

NOON = datetime(2030, 1, 1, 12, tzinfo=UTC)
HOUR = timedelta(hours=1)
backend = tasks.default_task_backend


def with_options(queues: object = None, **options: object) -> override_settings:
    changed = copy.deepcopy(settings.TASKS)
    changed["default"]["OPTIONS"] |= options
    changed["default"] |= {} if queues is None else {"QUEUES": queues}
    return override_settings(TASKS=changed)


def work(*results: Any, after: timedelta = timedelta(), queues: tuple[str, ...] = ()) -> None:
    backend.log.advance(after)
    call_command("eventlog_worker", *queues, burst=True)
    for result in results:
        result.refresh()


class BackendTest(TestCase):
    def setUp(self) -> None:
        logging.disable()
        calls.clear()
        backend.clear(now=NOON)

    def test_a_result_has_the_call_and_its_return_value(self) -> None:
        result = note.enqueue((1, 2), task="kept", args={"$uuid": b"text"})
        self.assertEqual((result.status, result.attempts, result.started_at), ("READY", 0, None))
        self.assertLess(len(result.id), 64)
        work(after=HOUR)
        stored = note.get_result(result.id)
        self.assertEqual((stored.args, stored.kwargs), ([[1, 2]], {"task": "kept", "args": {"$uuid": "text"}}))
        self.assertEqual((stored.status, stored.return_value), ("SUCCESSFUL", [stored.args, stored.kwargs]))
        self.assertEqual((stored.enqueued_at, stored.started_at, stored.finished_at), (NOON, NOON + HOUR, NOON + HOUR))
        self.assertEqual((stored.attempts, stored.errors, stored.backend), (1, [], "default"))

    def test_unknown_and_mismatched_results(self) -> None:
        stale = add.enqueue(1, 2).id
        backend.clear()
        current = async_to_sync(add.aenqueue)(1, 2).id
        for id in (stale, "", "nonsense", "\ud800"):
            self.assertRaises(exceptions.TaskResultDoesNotExist, backend.get_result, id)
        self.assertRaises(exceptions.TaskResultMismatch, note.get_result, current)

    def test_invalid_calls_store_nothing(self) -> None:
        self.assertRaises(TypeError, add.enqueue, object(), 1)
        self.assertRaisesRegex(exceptions.TaskException, "priority", add.using, priority=1)
        self.assertRaisesRegex(exceptions.TaskException, "not valid", add.using, queue_name="other")
        self.assertEqual(backend.queue().counts(), (0, 0, 0))

    def test_a_deferred_job_waits(self) -> None:
        result = add.using(run_after=NOON + HOUR).enqueue(1, 2)
        work(result, after=HOUR - timedelta(seconds=1))
        self.assertEqual(result.status, "READY")
        work(result, after=timedelta(seconds=1))
        self.assertEqual((result.return_value, result.enqueued_at), (3, NOON))

    @override_settings(USE_TZ=False)
    def test_naive_times_are_in_the_time_zone_of_the_project(self) -> None:
        result = add.using(run_after=datetime(2030, 1, 1, 14)).enqueue(1, 2)
        work(result)
        self.assertEqual(result.status, "READY")
        work(result, after=HOUR)
        self.assertEqual(result.finished_at, datetime(2030, 1, 1, 14))

    def test_queues_are_polled_in_order(self) -> None:
        for queues, order in {(): "ud", ("default", "urgent"): "du", ("default",): "d"}.items():
            calls.clear()
            note.enqueue("d")
            result = note.using(queue_name="urgent").enqueue("u")
            work(queues=queues)
            self.assertEqual(calls, list(order))
        self.assertEqual(backend.get_result(result.id).task.queue_name, "urgent")

    def test_each_failed_attempt_is_reported(self) -> None:
        recovers, fails = fail.enqueue(1), fail.enqueue(2)
        work(recovers)
        self.assertEqual((recovers.status, recovers.attempts, len(recovers.errors)), ("READY", 1, 1))
        work(recovers, fails, after=HOUR)
        self.assertEqual(recovers.return_value, [recovers.id, "RUNNING", 1])
        self.assertEqual((fails.status, [error.exception_class for error in fails.errors]), ("FAILED", [KeyError] * 2))
        self.assertRegex(fails.errors[1].traceback, r"(?s)shop/tasks.py.*KeyError: 'attempt 2'")
        self.assertEqual((fails.started_at, fails.last_attempted_at), (NOON, NOON + HOUR))

        self.assertEqual(backend.queue().redrive(), 1)
        work(fails)
        self.assertEqual(fails.return_value, [fails.id, "RUNNING", 2])

    def test_a_rejection_or_an_unstorable_value_is_not_retried(self) -> None:
        results = [reject.enqueue(), unstorable.enqueue(False), unstorable.enqueue(True)]
        work(*results)
        for result, kind in zip(results, [eventlog.Reject, TypeError, ValueError], strict=True):
            self.assertEqual((result.status, result.errors[0].exception_class, result.attempts), ("FAILED", kind, 1))

    def test_a_stored_result_equals_the_one_from_enqueue(self) -> None:
        result = add.using(run_after=NOON + HOUR, queue_name="urgent").enqueue(1, 2)
        self.assertEqual(backend.get_result(result.id), result)

    def test_a_priority_selects_a_queue(self) -> None:
        with with_options(priorities={"urgent": range(1, 101)}):
            backend.clear(now=NOON)
            note.using(priority=-1).enqueue("low")
            result = note.using(priority=10).enqueue("high")
            work()
            self.assertEqual(calls, ["high", "low"])
            self.assertEqual(backend.get_result(result.id).task, note.using(priority=10))

    def test_a_job_runs_under_an_alias_of_its_task(self) -> None:
        queue = backend.queue()
        offset = queue.put("[[1, 2], {}]", headers={"task": "shop.tests.add", "__job.enqueued": "0"})
        [job] = queue.jobs()
        work()
        self.assertEqual((offset, add.get_result(job.id).return_value), (0, 3))

    def test_a_result_is_kept_from_the_end_of_its_job(self) -> None:
        result = add.using(run_after=NOON + 60 * 24 * HOUR).enqueue(1, 2)
        for days in (20, 20, 20, 1, 1, 1):
            work(after=days * 24 * HOUR)
        self.assertEqual(list(backend.log.read("django.default")), [])
        self.assertEqual((add.get_result(result.id).return_value, add.get_result(result.id).args), (3, [1, 2]))

    def test_the_worker_reports_its_start_and_calls_the_hook(self) -> None:
        logging.disable(logging.NOTSET)
        with with_options(around="shop.tasks.hook"):
            result, output = note.enqueue("task"), StringIO()
            call_command("eventlog_worker", "--burst", "--worker-id=web-1", stdout=output)
            self.assertEqual((note.get_result(result.id).worker_ids, calls), (["web-1"], ["hook", "task"]))
        self.assertRegex(output.getvalue(), r"starts with threads=1\n(.*\n)*queue django.default: .*shop.tasks.note")

    def test_the_worker_does_not_repeat_what_the_console_of_django_prints(self) -> None:
        logging.disable(logging.NOTSET)
        output = StringIO()
        console = next(each for each in logging.getLogger("django").handlers if isinstance(each, logging.StreamHandler))
        self.addCleanup(console.setStream, console.setStream(output))
        with override_settings(DEBUG=True):
            note.enqueue("task")
            call_command("eventlog_worker", "--burst", stdout=output)
        self.assertEqual(output.getvalue().count("state=SUCCESSFUL"), 1)

    def test_a_cancelled_job_has_failed(self) -> None:
        result = note.enqueue(1)
        self.assertTrue(backend.queue().job(result.id).cancel())
        work(result)
        self.assertEqual((result.status, result.errors[0].exception_class, calls), ("FAILED", TaskAborted, []))

    def test_a_task_can_have_more_tries_and_less_backoff_than_the_others(self) -> None:
        with with_options(tries=1, backoff=HOUR, tasks={"shop.tasks.fail": {"tries": 3, "backoff": 1}}):
            backend.clear(now=NOON)
            own, other = fail.enqueue(2), add.enqueue(1, "")
            for _ in range(3):
                work(own, other, after=timedelta(seconds=5))
        self.assertEqual((own.status, own.attempts, other.status, other.attempts), ("SUCCESSFUL", 3, "FAILED", 1))

    def test_signals_report_each_start_and_one_end(self) -> None:
        seen = []

        def receive(name: str, sender: type, task_result: Any, **kwargs: object) -> None:
            seen.append((name, task_result.status, sender.__name__))
            if name != "enqueued":
                raise RuntimeError("a broken receiver")

        for name in ("enqueued", "started", "finished"):
            signal, receiver = getattr(signals, f"task_{name}"), lambda name=name, **kwargs: receive(name, **kwargs)
            signal.connect(receiver)
            self.addCleanup(signal.disconnect, receiver)
        for failures, end in ((1, "SUCCESSFUL"), (2, "FAILED")):
            seen.clear()
            result = fail.enqueue(failures)
            work()
            work(result, after=HOUR)
            expected = [("enqueued", "READY"), ("started", "RUNNING"), ("started", "RUNNING"), ("finished", end)]
            self.assertEqual((seen, result.status), ([(*each, "EventlogBackend") for each in expected], end))

    def test_tasks_see_the_transaction_of_a_test(self) -> None:
        with connection.cursor() as cursor:
            cursor.execute("CREATE TABLE uncommitted AS SELECT 7")
        results = [task.enqueue("SELECT * FROM uncommitted") for task in (query, query_async)]
        work(*results)
        self.assertEqual([result.return_value for result in results], [7, 7])

    def test_a_commit_callback_can_enqueue(self) -> None:
        with self.captureOnCommitCallbacks(execute=True):
            with transaction.atomic():
                transaction.on_commit(partial(note.enqueue, "rolled back"))
                transaction.set_rollback(True)
            transaction.on_commit(partial(note.enqueue, "committed"))
        work()
        self.assertEqual(calls, ["committed"])

    def test_a_schedule_ticks_on_one_queue_in_the_time_zone_of_the_project(self) -> None:
        with with_options(tasks={"shop.tasks.note": {"cron": "0 4 * * *"}}):
            backend.clear(now=NOON)
            note.using(queue_name="urgent").enqueue("called")
            for _ in range(3):
                work(after=12 * HOUR)
        self.assertEqual(calls, ["called", "2030-01-02T03:00:00+00:00"])

    def test_malformed_settings_are_rejected(self) -> None:
        for options, message in [
            ({"directory": "jobs"}, "must be an absolute path"),
            ({"directory": None}, "must be an absolute path"),
            ({"retries": 1}, "unknown option 'retries'"),
            ({"tasks": {"shop.tasks.add": {"crontab": ""}}}, "unknown option 'crontab'"),
            ({"tasks": ["shop.tasks.add"]}, "must be a dict"),
            ({"imports": "shop.tasks"}, "must be a list of names"),
            ({"in_memory": "no"}, "must be True, False or None"),
            ({"priorities": {"other": range(1, 5)}}, "not in QUEUES"),
            ({"priorities": {"urgent": range(5), "default": range(4, 9)}}, "priority 4 to two queues"),
            ({"relay": False}, "must be True, or False together with 'database'"),
            ({"outboxes": ["missing"]}, "must list keys of DATABASES"),
            ({"outboxes": [], "database": "default"}, "excludes 'database'"),
            ({"queues": []}, "must list the queues"),
        ]:
            with self.subTest(options), with_options(**options):
                self.assertRaisesRegex(ImproperlyConfigured, message, add.enqueue, 1, 2)

    def test_the_system_check_reports_invalid_values(self) -> None:
        self.assertEqual(checks.run_checks(), [])
        for options, message in [
            ({"tries": 0, "tasks": {}}, "OPTIONS: tries must be 1"),
            ({"time_limit": -1}, "OPTIONS: time_limit must be"),
            ({"imports": ["missing"]}, "OPTIONS: No module named 'missing'"),
            ({"directory": __file__}, "OPTIONS: .* is not a directory"),
            ({"keep": "1d"}, "OPTIONS: keep must be a timedelta"),
            ({"tasks": {"shop.tasks.note": {"cron": "61 * * * *"}}}, "shop.tasks.note: .*bad minute"),
            ({"tasks": {"shop.tasks.add": {"every": 60}}}, "shop.tasks.add: a scheduled task receives no arguments"),
            ({"tasks": {"shop.tasks.missing": {}}}, "cannot import the task shop.tasks.missing"),
            ({"tasks": {"shop.tasks.calls": {}}}, "is not a task"),
            ({"tasks": {"shop.tests.add": {}}}, "the module that defines it: shop.tasks.add"),
        ]:
            with self.subTest(options), with_options(**options):
                [error] = {error.msg for error in checks.run_checks()}  # Django 6 and the backport both report it
                self.assertRegex(error, message)

    def test_the_system_check_rejects_a_directory_of_two_backends(self) -> None:
        with override_settings(TASKS=settings.TASKS | {"other": settings.TASKS["default"]}):
            self.assertIn("has the same directory", checks.run_checks()[0].msg)

    def test_the_command_rejects_invalid_arguments(self) -> None:
        for arguments, message in [
            ("--backend=other", "must have the BACKEND"),
            ("other", "not in QUEUES"),
            ("--threads=0", "threads must be 1"),
            ("--processes=1", "cannot share a log in memory"),
        ]:
            self.assertRaisesRegex(CommandError, message, call_command, "eventlog_worker", "--burst", arguments)

    def test_clear_does_not_touch_a_directory(self) -> None:
        with with_options(in_memory=False):
            self.assertRaisesRegex(RuntimeError, "needs a log in memory", backend.clear)


class OnCommitTest(TestCase):
    databases = "__all__"

    def setUp(self) -> None:
        self.backend = tasks.task_backends["default"]
        self.backend.clear(now=NOON)

    def test_only_the_jobs_of_committed_blocks_run(self) -> None:
        outside = add.enqueue(1, 1)
        with transaction.atomic():
            kept, cancelled = add.enqueue(1, 2), add.enqueue(1, 3)
            with transaction.atomic():
                dropped = add.enqueue(1, 4)
                transaction.set_rollback(True)
            self.assertEqual((add.get_result(kept.id).status, add.get_result(kept.id).args), ("READY", [1, 2]))
            self.assertEqual(self.backend.queue().counts().waiting, 1)
        self.assertTrue(self.backend.queue().job(cancelled.id).cancel())
        work(outside, kept, cancelled)
        self.assertEqual((outside.return_value, kept.return_value, kept.attempts), (2, 3, 1))
        self.assertEqual((cancelled.status, self.backend.queue().job(kept.id).id), ("FAILED", kept.id))
        with self.assertRaises(exceptions.TaskResultDoesNotExist):
            dropped.refresh()

    def test_a_job_waits_for_all_databases(self) -> None:
        for outer, inner in permutations(["default", "stock"]):
            with transaction.atomic(outer):
                with transaction.atomic(inner):
                    kept = add.enqueue(1, 2)
                with transaction.atomic(inner):
                    dropped = add.enqueue(1, 3)
                    transaction.set_rollback(True, inner)
                work(kept)
                self.assertEqual(kept.status, "READY")
                self.assertRaises(exceptions.TaskResultDoesNotExist, dropped.refresh)
            work(kept)
            self.assertEqual(kept.return_value, 3)
            self.assertRaises(exceptions.TaskResultDoesNotExist, dropped.refresh)

    def test_a_job_can_ignore_transactions(self) -> None:
        with with_options(enqueue_on_commit=False), transaction.atomic("stock"):
            add.enqueue(1, 2)
            self.assertEqual(tasks.task_backends["default"].queue().counts().waiting, 1)

    def test_captured_callbacks_store_each_job_once(self) -> None:
        with self.captureOnCommitCallbacks(execute=True), transaction.atomic():
            add.enqueue(1, 2)
        self.assertEqual(self.backend.queue().counts().waiting, 1)

    def test_a_burst_includes_the_jobs_of_its_tasks(self) -> None:
        first = count_down.enqueue(1)
        work(first)
        self.assertEqual(count_down.get_result(first.return_value).status, "SUCCESSFUL")


@with_options(database="default")
class OutboxTest(OnCommitTest):
    pass
