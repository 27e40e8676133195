"""Tests that the jobs of eventlog.django are part of the transactions of a project's databases."""

import json
import re
import signal
from functools import partial
from importlib.util import find_spec
from itertools import product
from pathlib import Path

import pytest

import eventlog
from databases import new_postgres
from django_runner import Project, new_project
from processes import LONG, Processes, eventually

pytestmark = pytest.mark.skipif(not find_spec("django"), reason="needs the extra")


@pytest.fixture
def project(processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    return new_project(processes, tmp_path, monkeypatch)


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
    if "outboxes" not in os.environ["TASK_OPTIONS"]:
        transaction.get_connection().run_on_commit.insert(0, (set(), lambda: os._exit(0), False))
"""


def use_postgres(server: str, monkeypatch: pytest.MonkeyPatch) -> None:
    name, address = new_postgres(server).url.rpartition("///")[2].split("?")
    monkeypatch.setenv("POSTGRES", f"name={name}&{address}")


@pytest.mark.parametrize(
    ("mode", "options"),
    [("sqlite", {"outboxes": []}), *product(["sqlite", "postgres"], [{}, {"database": "default"}])],
    ids=str,
)
def test_a_job_is_part_of_its_transaction(
    project: Project, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch, mode: str, options: object
) -> None:
    """With an outbox, the process exits directly after the commit."""
    monkeypatch.setenv("TASK_OPTIONS", json.dumps(options))
    if mode == "postgres":
        use_postgres(request.getfixturevalue("postgres"), monkeypatch)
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


@pytest.mark.parametrize("options", [{}, {"outboxes": []}, {"database": "default"}], ids=str)
def test_a_job_runs_only_if_all_databases_commit(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, options: dict[str, str]
) -> None:
    monkeypatch.setenv("TASK_OPTIONS", json.dumps(options))
    project.manage("migrate")
    project.manage("migrate", "--database=stock")
    project.manage("shell", "-v", "0", "-c", ENQUEUE_IN_TWO_DATABASES)
    project.manage("eventlog_worker", "--burst")
    with eventlog.open(tmp_path / "jobs") as log:
        assert [json.loads(job.value)[0] for job in log.read("django.default")] == [["SELECT 1"]] * 3


def enqueue_and_crash(project: Project, *aliases: str) -> str:
    """Opens nested transactions, and exits directly after the outermost has committed. Returns the job's ID."""
    code = f"""
import os
from django.db import transaction
from shop.tasks import *
with {", ".join(f"transaction.atomic({alias!r})" for alias in aliases)}:
    transaction.on_commit(lambda: os._exit(0), {aliases[0]!r})
    print(add.enqueue(1, 2).id, flush=True)
"""
    [id] = re.findall(r"__job\.\w{32}", project.manage("shell", "-v", "0", "-c", code))  # the relay may log errors
    return str(id)


def change_settings(folder: Path, monkeypatch: pytest.MonkeyPatch, code: str) -> None:
    (folder / "changed.py").write_text(f"from site_settings import *\n{code}")
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "changed")


def test_a_job_survives_a_crash_whichever_database_commits_last(project: Project, tmp_path: Path) -> None:
    """The worker starts before any outbox is in use."""
    project.manage("migrate")
    project.manage("migrate", "--database=stock")
    [first] = project.enqueue("[add.enqueue(1, 2)]")
    worker = project.start("django", "eventlog_worker")
    with eventlog.open(tmp_path / "jobs") as log:
        queue = log.queue("django.default")
        queue.job(first).result(LONG)
        for aliases in (["stock"], ["default", "stock"], ["stock", "default"]):
            id = enqueue_and_crash(project, *aliases)
            eventually(partial(log.topic("django.default").latest, id))
            assert queue.job(id).result(LONG) == 3
    worker.send_signal(signal.SIGTERM)
    assert worker.finish()[0] == 0


def test_a_job_from_before_the_migration_runs_after_it(project: Project, tmp_path: Path) -> None:
    id = enqueue_and_crash(project, "default")
    project.manage("migrate")
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes([id]) == [[3]]
    assert not any(file.stat().st_size for file in tmp_path.glob("stock.*"))  # an unused database is not changed


@pytest.mark.parametrize("mode", ["sqlite", "postgres"])
def test_two_aliases_of_a_database_relay_each_job_once(
    project: Project, request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, mode: str
) -> None:
    if mode == "postgres":
        use_postgres(request.getfixturevalue("postgres"), monkeypatch)
    change_settings(tmp_path, monkeypatch, "DATABASES['stock'] = dict(DATABASES['default'])")
    project.manage("migrate")
    ids = [enqueue_and_crash(project, alias) for alias in ("stock", "default")]
    project.manage("eventlog_worker", "--burst")
    with eventlog.open(tmp_path / "jobs") as log:
        assert [job.key for job in log.read("django.default")] == ids


def test_a_read_only_database_fails_the_job_before_another_commits(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    project.manage("migrate")
    project.manage("migrate", "--database=stock")
    change_settings(tmp_path, monkeypatch, "DATABASES['stock']['OPTIONS'] = {'init_command': 'PRAGMA query_only=ON'}")
    with pytest.raises(AssertionError, match="If 'stock' is read-only, omit it"):
        enqueue_and_crash(project, "stock", "default")
    monkeypatch.setenv("TASK_OPTIONS", json.dumps({"outboxes": ["default"]}))
    id = enqueue_and_crash(project, "default", "stock")
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes([id]) == [[3]]


def test_a_job_is_refused_if_another_log_would_receive_it(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    project.manage("migrate")
    enqueue_and_crash(project, "default")
    monkeypatch.setenv("TASK_OPTIONS", json.dumps({"directory": str(tmp_path / "other")}))
    with pytest.raises(AssertionError, match="outbox belongs to the log .* connector adopt .*other sqlite-outbox"):
        enqueue_and_crash(project, "default")
    project.evaluate("[tasks.default_task_backend.outbox.adopt(), tasks.default_task_backend.outbox.catch_up()]")
    id = enqueue_and_crash(project, "default")
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes([id]) == [[3]]


def test_a_burst_worker_exits_if_the_database_was_recreated(project: Project, tmp_path: Path) -> None:
    project.manage("migrate")
    enqueue_and_crash(project, "default")
    project.manage("eventlog_worker", "--burst")
    for path in tmp_path.glob("db.sqlite3*"):
        path.unlink()
    project.manage("migrate")
    id = enqueue_and_crash(project, "default")
    code, output = project.start("django", "eventlog_worker", "--burst").finish()
    assert code == 1 and re.search("CommandError: .*recreated.*connector adopt /.*/jobs sqlite-outbox", output)
    project.evaluate("tasks.default_task_backend.outbox.adopt()")
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes([id]) == [[3]]


OTHER_VENDOR = """
from django.db.backends.sqlite3.base import DatabaseWrapper
DatabaseWrapper.vendor, DatabaseWrapper.display_name = "other", "Other"
"""

SECOND_BACKEND = """
TASKS["second"] = TASKS["default"] | {"OPTIONS": {"directory": Path.cwd() / "second"}}
"""


@pytest.mark.parametrize(
    ("code", "message"),
    [(OTHER_VENDOR, "needs SQLite or PostgreSQL, not Other"), (SECOND_BACKEND, "an outbox has one log")],
    ids=["other vendor", "second backend"],
)
def test_the_check_fails_until_the_user_gives_up_an_impossible_outbox(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: str, message: str
) -> None:
    change_settings(tmp_path, monkeypatch, code)
    with pytest.raises(AssertionError, match=message):
        project.manage("check")
    if code == OTHER_VENDOR:  # a web server runs no checks, and neither does the shell
        with pytest.raises(AssertionError, match=message):
            enqueue_and_crash(project, "default")
    monkeypatch.setenv("TASK_OPTIONS", json.dumps({"outboxes": []}))
    project.manage("check")


ENQUEUE_WHILE_LOCKED = """
import sqlite3, threading
from django.db import connection, transaction
from shop.tasks import *
other = sqlite3.connect("db.sqlite3", check_same_thread=False)
other.execute("DELETE FROM eventlog_outbox")
with transaction.atomic():
    threading.Timer(1, other.commit).start()
    print(add.enqueue(1, 2).id)
"""


def test_the_first_job_in_sqlite_waits_for_another_writer(project: Project) -> None:
    """After a read, SQLite would fail immediately."""
    project.manage("migrate")
    id = project.manage("shell", "-v", "0", "-c", ENQUEUE_WHILE_LOCKED).strip()
    project.manage("eventlog_worker", "--burst")
    assert project.outcomes([id]) == [[3]]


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
