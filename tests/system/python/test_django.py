"""Tests of eventlog.django, with `django.tasks` and its backport, on the project in django_project/."""

import json
import math
import os
import re
import signal
from contextlib import closing
from http.client import HTTPConnection
from importlib.util import find_spec
from pathlib import Path

import pytest

import eventlog
from django_runner import Project, frameworks, new_project
from eventlog._topics.retention import settings_of
from eventlog._topics.topic import log_of
from processes import LONG, Processes, eventually
from test_pages import Terminal, free_port, listens, read

pytestmark = pytest.mark.skipif(not find_spec("django"), reason="needs the extra")

ABORTED = "eventlog.django.TaskAborted"


@pytest.fixture
def project(processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    return new_project(processes, tmp_path, monkeypatch)


@pytest.mark.parametrize("framework", frameworks())
def test_the_tests_of_a_project_pass_without_creating_the_directory(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, framework: str
) -> None:
    monkeypatch.setenv("TASK_FRAMEWORK", framework)
    assert re.search(r"Ran \d\d tests", project.manage("test", "shop"))
    assert not (tmp_path / "jobs").exists()


@pytest.mark.parametrize("options", ["--threads=1", "--processes=1", "--concurrency=2"])
def test_a_dropped_connection_does_not_fail_later_jobs(project: Project, options: str) -> None:
    ids = project.enqueue("[t.enqueue(f'SELECT {n}', drop=n == 0) for t in (query, query_async) for n in range(3)]")
    project.manage("eventlog_worker", "--burst", options)
    assert project.outcomes(ids) == [[0], [1], [2]] * 2


def test_a_leaked_transaction_fails_only_its_own_job(project: Project) -> None:
    ids = project.enqueue("[leak_transaction.enqueue(), query.enqueue('SELECT 1')]")
    project.work_until_all_jobs_finish(signal.SIGTERM)
    assert project.outcomes(ids) == [["FAILED", *["django.db.transaction.TransactionManagementError"] * 2], [1]]


def test_child_processes_do_not_inherit_a_connection_pool(project: Project) -> None:
    ids = project.enqueue("[was_pool_closed.enqueue()]")
    project.manage("eventlog_worker", "--burst", "--processes=1")
    assert project.outcomes(ids) == [[True]]


def test_a_worker_exits_although_a_stuck_task_blocks_a_thread(project: Project) -> None:
    project.enqueue("[hang_in_thread.enqueue()]")
    code, output = project.start("django", "eventlog_worker").finish()
    assert code == 1 and "(shop.tasks.hang_in_thread) is still running" in output


def test_a_time_limit_does_not_cover_signal_receivers(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    limits = {f"shop.tasks.{name}": {"time_limit": 1, "tries": 1} for name in ("limited", "limited_async")}
    monkeypatch.setenv("TASK_OPTIONS", json.dumps({"tasks": limits}))
    ids = project.enqueue("[t.enqueue() for t in (slow_down_signals, limited, limited_async)]")
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes(ids) == [[None], ["in time"], ["in time"]]


def test_a_result_reports_the_death_of_its_workers(project: Project) -> None:
    ids = project.enqueue("[die.enqueue(2)]")
    for _ in range(2):
        assert project.start("django", "eventlog_worker").finish()[0] == -signal.SIGKILL
    ids += project.enqueue("[add.enqueue(1, 2)]")
    project.work_until_all_jobs_finish(signal.SIGINT)
    assert project.outcomes(ids) == [["FAILED", ABORTED, ABORTED], [3]]


def test_a_process_pool_survives_crashes_and_time_limits(project: Project) -> None:
    ids = project.enqueue("[die.enqueue(1), hang.enqueue(), elsewhere.imported.enqueue()]")
    project.work_until_all_jobs_finish(signal.SIGTERM, "--processes=2")
    assert project.outcomes(ids) == [["survived", ABORTED], ["FAILED", ABORTED], ["found"]]


def test_only_an_explicit_keep_changes_the_stored_retention(project: Project, tmp_path: Path) -> None:
    def retentions() -> set[float]:
        with eventlog.open(tmp_path / "jobs") as log:
            return {
                settings_of(log_of(log.topic(name)), name).retention
                for name in log.topics()
                if name.startswith("django.default")
            }

    project.enqueue("[add.enqueue(1, 2)]")
    stored = retentions()
    assert math.inf not in stored
    (tmp_path / "omitted.py").write_text("from site_settings import *\ndel TASKS['default']['OPTIONS']['keep']")
    project.manage("eventlog_worker", "--burst", "--settings=omitted")
    assert retentions() == stored
    (tmp_path / "forever.py").write_text("from site_settings import *\nTASKS['default']['OPTIONS']['keep'] = 1e999")
    project.manage("eventlog_worker", "--burst", "--settings=forever")
    assert retentions() == {math.inf}


def test_a_preloading_server_enqueues_from_its_forked_workers(project: Project) -> None:
    pytest.importorskip("gunicorn")
    port = free_port()
    options = ["--preload", "--workers=2", f"--bind=127.0.0.1:{port}"]
    server = project.start("gunicorn", "site_wsgi:application_with_open_log()", *options)
    eventually(lambda: server.poll() is not None or listens(port))

    def enqueue(number: int) -> str:
        with closing(HTTPConnection("localhost", int(port), timeout=LONG)) as connection:
            connection.request("GET", f"/add/{number}")
            return connection.getresponse().read().decode()

    ids = [enqueue(number) for number in range(10)]
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes(ids) == [[number + 1] for number in range(10)]


def test_the_page_works_as_printed(
    project: Project, processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("DJANGO_SETTINGS_MODULE")
    monkeypatch.setenv("PYTHONPATH", os.environ["PYTHONPATH"].split(os.pathsep)[0])
    project.manage("startproject", "mysite", ".")
    (tmp_path / "shop").mkdir()
    (tmp_path / "shop/__init__.py").touch()
    page = read("docs/guides/django-and-fastapi.md").split("\n## Events in FastAPI\n")[0]
    if frameworks()[0] == "django_tasks":
        page = page.replace("django.tasks", "django_tasks").replace('"shop"]', '"shop", "django_tasks"]')
    python = re.compile(r"^```python\n# (\S+)\n(.*?)^```", re.DOTALL | re.MULTILINE)
    for name, code in python.findall(page):
        with (tmp_path / name).open("a") as file:
            file.write(code)
    assert Terminal(processes, tmp_path).follow(python.sub("", page)) == 4


def test_a_missing_framework_names_the_extra(processes: Processes) -> None:
    code, output = processes.start("sys.modules['django'] = None; import eventlog.django.backend").finish()
    assert code == 1 and "install the extra eventlog-db[django]" in output
