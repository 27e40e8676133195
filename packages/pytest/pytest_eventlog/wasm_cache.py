"""Compiles broker.wasm once, and caches the result in a per-user folder."""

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
    """Loads the module from the cache. Without a cache folder, compiles it every time."""
    folder = _own_folder()
    if folder is None:
        return Module(engine, wasm)
    file = folder / f"{sha256(wasm).hexdigest()[:16]}-{version('wasmtime')}-{platform.machine()}.cwasm"
    with suppress(OSError, WasmtimeError):  # not cached yet, or cached for another CPU
        kept = file.read_bytes()
        # Verify the checksum, because wasmtime would run a corrupt file unchecked.
        if sha256(kept[32:]).digest() == kept[:32]:
            return Module.deserialize(engine, kept[32:])
    module = Module(engine, wasm)
    _keep(file, bytes(module.serialize()))
    return module


def _own_folder() -> Path | None:
    """Returns the cache folder. Its contents are executed, so no other user may have write access."""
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
    except (OSError, RuntimeError):  # no home directory
        return None
    if sys.platform != "win32" and (found.st_uid != os.getuid() or found.st_mode & (S_IWGRP | S_IWOTH)):
        return None
    return folder


def _keep(file: Path, compiled: bytes) -> None:
    """Caches the file atomically. If Windows cannot replace a concurrent writer's file, that file is just as good."""
    temporary = file.with_suffix(f".{os.getpid()}")
    with suppress(OSError):
        try:
            temporary.write_bytes(sha256(compiled).digest() + compiled)
            temporary.replace(file)
        finally:
            temporary.unlink(missing_ok=True)
