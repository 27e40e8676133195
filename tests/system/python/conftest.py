import os
import re
import shutil
import sysconfig
import tempfile
from collections.abc import Generator, Iterator
from pathlib import Path

import pytest

import eventlog
from databases import Database, new_postgres, new_sqlite, postgres_server
from processes import Processes


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Parallel runs race to clean up pytest's default directory. Pass --basetemp to keep the files."""
    if config.option.basetemp is None:
        config.option.basetemp = tempfile.mkdtemp(prefix="eventlog-")
        config.add_cleanup(lambda: shutil.rmtree(config.option.basetemp, ignore_errors=True))


def forbid_skip(report: pytest.TestReport | pytest.CollectReport) -> None:
    """In CI, a test may lack only an optional server, or a library that has no free-threaded build."""
    if not report.skipped or os.environ.get("EVENTLOG_NO_SKIPS") != "1" or sysconfig.get_config_var("Py_GIL_DISABLED"):
        return
    if not re.search("needs (PostgreSQL|PgBouncer|Windows)|only for", str(report.longrepr)):
        report.outcome, report.longrepr = "failed", str(report.longrepr)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    forbid_skip(report := (yield))
    return report


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    forbid_skip(report := (yield))
    return report


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    return tmp_path / "Jörg Müller"


@pytest.fixture
def processes(directory: Path) -> Iterator[Processes]:
    with Processes(directory) as started:
        yield started


@pytest.fixture(params=["memory", "owner", "guest"])
def log(request: pytest.FixtureRequest, directory: Path) -> Iterator[eventlog.Log]:
    """Two opens in one process act as owner and guest, just like two processes."""
    with eventlog.memory() if request.param == "memory" else eventlog.open(directory) as first:
        if request.param != "guest":
            yield first
            return
        with eventlog.open(directory) as guest:
            yield guest


@pytest.fixture(scope="session")
def postgres() -> Iterator[str]:
    with postgres_server() as server:
        yield server


@pytest.fixture(params=["sqlite", "postgres"])
def database(request: pytest.FixtureRequest, tmp_path: Path) -> Database:
    if request.param == "sqlite":
        return new_sqlite(tmp_path / "shop.db")
    return new_postgres(request.getfixturevalue("postgres"))


@pytest.fixture
def cli() -> str:
    """The path of the CLI with connectors."""
    if not (path := os.environ.get("EVENTLOG_CLI")):
        pytest.skip("needs the CLI")
    return path
