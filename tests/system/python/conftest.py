from collections.abc import Iterator
from pathlib import Path

import pytest

import eventlog
from processes import Processes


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
