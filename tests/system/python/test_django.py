"""Tests of eventlog.django, with `django.tasks` and its backport, on the project in django_project/."""

import json
import math
import os
import re
import signal
import subprocess
import sys
from contextlib import closing
from http.client import HTTPConnection
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import pytest

import eventlog
from databases import new_postgres
from eventlog._topics.retention import settings_of
from eventlog._topics.topic import log_of
from processes import LONG, Process, Processes, eventually
from test_pages import Terminal, free_port, listens, read

pytestmark = pytest.mark.skipif(not find_spec("django"), reason="needs the extra")

ABORTED = "eventlog.django.TaskAborted"


class Project:
    def __init__(self, processes: Processes, folder: Path) -> None:
        self._processes = processes
        self._folder = folder

    def start(self, module: str, *arguments: str) -> Process:
        return self._processes.run(sys.executable, "-m", module, *arguments, cwd=self._folder, stderr=subprocess.STDOUT)

    def manage(self, *arguments: str) -> str:
        code, output = self.start("django", *arguments).finish()
        assert code == 0, output
        return output

    def evaluate(self, expression: str) -> Any:
        code = f"import json; from shop import elsewhere; from shop.tasks import *; print(json.dumps({expression}))"
        return json.loads(self.manage("shell", "-v", "0", "-c", code))

    def enqueue(self, calls: str) -> list[str]:
        ids: list[str] = self.evaluate(f"[result.id for result in {calls}]")
        return ids

    def outcomes(self, ids: list[str]) -> Any:
        """Returns for each job its return value or else its status, followed by the classes of its errors."""
        value = "r.return_value if r.status == 'SUCCESSFUL' else r.status"
        results = f"map(tasks.default_task_backend.get_result, {ids})"
        return self.evaluate(f"[[{value}, *(e.exception_class_path for e in r.errors)] for r in {results}]")

    def work_until_all_jobs_finish(self, stop: signal.Signals, *options: str) -> None:
        """Unlike --burst, this waits for retries."""
        worker = self.start("django", "eventlog_worker", *options)
        with eventlog.open(self._folder / "jobs") as log:
            queue = log.queue("django.default")
            eventually(lambda: not any(queue.counts()))
        worker.send_signal(stop)
        assert worker.finish()[0] == 0


def frameworks() -> list[str]:
    """The first one is what a new project with this version of Django uses."""
    return [name for name in ("django.tasks", "django_tasks") if find_spec("django") and find_spec(name)]


@pytest.fixture
def project(processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    paths = [Path(eventlog.__file__).parents[1].absolute(), Path(__file__).with_name("django_project")]
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join(map(str, paths)))
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "site_settings")
    monkeypatch.setenv("TASK_FRAMEWORK", frameworks()[0])
    return Project(processes, tmp_path)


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
    assert Terminal(processes, tmp_path).follow(python.sub("", page)) == 3


def test_a_missing_framework_names_the_extra(processes: Processes) -> None:
    code, output = processes.start("sys.modules['django'] = None; import eventlog.django.backend").finish()
    assert code == 1 and "install the extra eventlog-db[django]" in output


ENQUEUE_IN_TRANSACTIONS = """
import os
from django.db import transaction
from shop.tasks import *
with transaction.atomic():
    print(add.enqueue(1, 1).id)
    transaction.set_rollback(True)
with transaction.atomic():
    kept = count_down.enqueue(2)
    kept.refresh()
    print(kept.id, kept.status, flush=True)
    if os.environ["TASK_OPTIONS"].count("database"):
        transaction.get_connection().run_on_commit.insert(0, (set(), lambda: os._exit(0), False))
"""


@pytest.mark.parametrize("mode", ["no outbox", "sqlite", "postgres"])
def test_a_job_is_part_of_its_transaction(
    project: Project, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch, mode: str
) -> None:
    """With a database, the process exits directly after the commit."""
    monkeypatch.setenv("TASK_OPTIONS", json.dumps({} if mode == "no outbox" else {"database": "default"}))
    if mode == "postgres":
        name, server = new_postgres(request.getfixturevalue("postgres")).url.rpartition("///")[2].split("?")
        monkeypatch.setenv("POSTGRES", f"name={name}&{server}")
    project.manage("migrate")
    dropped, kept, status = project.manage("shell", "-v", "0", "-c", ENQUEUE_IN_TRANSACTIONS).split()
    assert status == "READY" and project.outcomes([kept]) == [["READY"]]
    project.manage("eventlog_worker", "--burst", *(["--processes=2"] if mode == "sqlite" else []))
    [[second]] = project.outcomes([kept])
    [[third]] = project.outcomes([second])
    assert project.outcomes([third]) == [[None]]
    code, output = project.start(
        "django", "shell", "-c", f"from shop.tasks import *; add.get_result({dropped!r})"
    ).finish()
    assert code == 1 and "TaskResultDoesNotExist" in output


ENQUEUE_IN_TWO_DATABASES = """
import itertools
from django.db import transaction
from shop.tasks import *
for outer, inner in itertools.permutations(["default", "stock"]):
    for rolled_back in (outer, inner, None):
        with transaction.atomic(outer):
            with transaction.atomic(inner):
                query.enqueue(f"SELECT {int(rolled_back is None)}")
                transaction.set_rollback(rolled_back == inner, inner)
            transaction.set_rollback(rolled_back == outer, outer)
with transaction.atomic("stock"):
    query.enqueue("SELECT 1")
"""


@pytest.mark.parametrize("options", [{}, {"database": "default"}], ids=["no outbox", "outbox"])
def test_a_job_runs_only_if_all_databases_commit(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, options: dict[str, str]
) -> None:
    monkeypatch.setenv("TASK_OPTIONS", json.dumps(options))
    project.manage("migrate")
    project.manage("shell", "-v", "0", "-c", ENQUEUE_IN_TWO_DATABASES)
    project.manage("eventlog_worker", "--burst")
    with eventlog.open(tmp_path / "jobs") as log:
        assert [json.loads(job.value)[0] for job in log.read("django.default")] == [["SELECT 1"]] * 3


def test_a_job_is_refused_if_django_would_not_report_its_commit(project: Project) -> None:
    start = "from django.db import transaction; from shop.tasks import *; transaction.set_autocommit(False, 'stock')\n"
    for enqueue in ("add.enqueue(1, 2)", "with transaction.atomic('stock'): add.enqueue(1, 2)"):
        code, output = project.start("django", "shell", "-c", start + enqueue).finish()
        assert code == 1 and "cannot wait for the database 'stock', whose autocommit is off" in output


ENQUEUE_AFTER_A_READ = """
from django.db import connection, transaction
from shop.tasks import *
with transaction.atomic():
    connection.cursor().execute("SELECT count(*) FROM django_migrations")
    print(add.enqueue(1, 2).id)
"""


def test_the_first_job_in_sqlite_may_follow_a_read(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    """A claim on another connection would make the job's INSERT fail with SQLITE_BUSY."""
    monkeypatch.setenv("TASK_OPTIONS", json.dumps({"database": "default"}))
    project.manage("migrate")
    id = project.manage("shell", "-v", "0", "-c", ENQUEUE_AFTER_A_READ).strip()
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes([id]) == [[3]]


def test_a_host_without_a_relay_enqueues_for_the_workers_of_its_schema(
    project: Project, postgres: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    database = new_postgres(postgres)
    name, server = database.url.rpartition("///")[2].split("?")
    database.sql(f"CREATE ROLE django_{name} LOGIN; CREATE SCHEMA AUTHORIZATION django_{name}")
    monkeypatch.setenv("POSTGRES", f"name={name}&{server}&user=django_{name}")
    host = {"database": "default", "relay": False, "directory": str(tmp_path / "host")}
    monkeypatch.setenv("TASK_OPTIONS", json.dumps(host))
    project.manage("migrate")
    ids = project.enqueue("[add.enqueue(1, 2)]")
    assert database.sql(f"SELECT count(*), to_regclass('eventlog_outbox') FROM django_{name}.eventlog_outbox") == [
        (1, None)
    ]
    monkeypatch.setenv("TASK_OPTIONS", json.dumps({"database": "default"}))
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes(ids) == [[3]]
