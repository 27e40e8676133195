"""Tests of the cache for compiled WebAssembly."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from pytest_eventlog import wasm_cache
from wasmtime import Engine, wat2wasm


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for name in ("XDG_CACHE_HOME", "LOCALAPPDATA"):
        monkeypatch.setenv(name, str(tmp_path / "caches"))
    return tmp_path / "caches/pytest-eventlog"


def load(name: str = "run") -> None:
    module = wasm_cache.load_module(Engine(), bytes(wat2wasm(f'(module (func (export "{name}")))')))
    assert [export.name for export in module.exports] == [name]


def test_module_is_compiled_once(folder: Path) -> None:
    load()
    [file] = folder.iterdir()
    os.utime(file, (1e9, 1e9))
    load()
    assert file.stat().st_mtime == 1e9


def test_each_version_has_its_own_cache_file(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    load()
    load("walk")
    monkeypatch.setattr(wasm_cache, "version", lambda _: "1000")
    load()
    assert len(list(folder.iterdir())) == 3


def test_corrupt_cache_file_is_rebuilt(folder: Path) -> None:
    load()
    [file] = folder.iterdir()
    whole = file.read_bytes()
    file.write_bytes(whole.replace(b"run", b"nur"))
    load()
    assert file.read_bytes() == whole


def test_concurrent_loads_share_one_cache_file(folder: Path) -> None:
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(load, ["run"] * 8))
    assert len(list(folder.iterdir())) == 1


def test_module_loads_without_a_cache_folder(folder: Path) -> None:
    folder.parent.touch()
    load()


def test_failed_cache_replace_leaves_no_temporary_file(folder: Path) -> None:
    load()
    [file] = folder.iterdir()
    file.unlink()
    file.mkdir()
    load()
    assert list(folder.iterdir()) == [file]


@pytest.mark.skipif(sys.platform == "win32", reason="the folder is in the user's profile")
def test_cache_folder_that_others_can_write_is_not_used(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder.mkdir(parents=True)
    folder.chmod(0o777)
    load()
    folder.chmod(0o700)
    monkeypatch.setattr(os, "getuid", lambda: folder.stat().st_uid + 1)
    load()
    assert list(folder.iterdir()) == []
