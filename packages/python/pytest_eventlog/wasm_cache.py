"""Compiles broker.wasm once, and keeps the result in a folder of the user's own."""

from __future__ import annotations

import os
import platform
import sys
from contextlib import suppress
from hashlib import sha256
from importlib.metadata import version
from pathlib import Path
from stat import S_IWGRP, S_IWOTH

from wasmtime import Engine, Module, WasmtimeError


def load_module(engine: Engine, wasm: bytes) -> Module:
    """Without such a folder it compiles each time."""
    folder = _own_folder()
    if folder is None:
        return Module(engine, wasm)
    file = folder / f"{sha256(wasm).hexdigest()[:16]}-{version('wasmtime')}-{platform.machine()}.cwasm"
    with suppress(OSError, WasmtimeError):  # there is none yet, or it is for another processor
        kept = file.read_bytes()
        # wasmtime runs it without a check, and a file may be damaged.
        if sha256(kept[32:]).digest() == kept[:32]:
            return Module.deserialize(engine, kept[32:])
    module = Module(engine, wasm)
    _keep(file, bytes(module.serialize()))
    return module


def _own_folder() -> Path | None:
    """What is in it is run, so nobody else may be able to write there."""
    try:
        if sys.platform == "win32":
            caches = Path(os.environ.get("LOCALAPPDATA") or Path.home() / "AppData/Local")
        elif sys.platform == "darwin":
            caches = Path.home() / "Library/Caches"
        else:
            caches = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
        folder = caches / "pytest-eventlog"
        folder.mkdir(0o700, parents=True, exist_ok=True)
        found = folder.stat()
    except (OSError, RuntimeError):  # there is no home
        return None
    if sys.platform != "win32" and (found.st_uid != os.getuid() or found.st_mode & (S_IWGRP | S_IWOTH)):
        return None
    return folder


def _keep(file: Path, compiled: bytes) -> None:
    """Others may do the same at this moment. Where Windows refuses to replace their file, that one is as good."""
    beside = file.with_suffix(f".{os.getpid()}")
    with suppress(OSError):
        try:
            beside.write_bytes(sha256(compiled).digest() + compiled)
            beside.replace(file)
        finally:
            beside.unlink(missing_ok=True)
