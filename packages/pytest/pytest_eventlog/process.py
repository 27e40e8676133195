"""Runs a broker process: the package's `eventlog` executable or WebAssembly build, or else the installed CLI."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from queue import Empty, SimpleQueue
from tempfile import TemporaryFile
from threading import Lock, Thread
from typing import IO, Any

from .address import take_address

_PROGRAM = Path(__file__).with_name("eventlog")
_START_SECONDS = 120  # the first start compiles, possibly slowed by a virus scanner and other workers
_EXIT_SECONDS = 5
__tracebackhide__ = True  # pytest then points at the line of the test

# Detach from the terminal, or Ctrl-C would kill the broker while tests are still cleaning up.
_DETACHED: dict[str, Any] = {"start_new_session": True}
if sys.platform == "win32":
    _DETACHED = {"creationflags": subprocess.CREATE_NEW_PROCESS_GROUP | subprocess.CREATE_NO_WINDOW}

_running: dict[str, tuple[subprocess.Popen[bytes], IO[bytes]]] = {}  # each broker and its stderr, by address
_reading_errors = Lock()


@contextmanager
def run_broker(brokers: int, options: Iterable[str]) -> Iterator[str]:
    """Yields the broker's address. The broker exits with the block or with this process, even if that is killed."""
    pass_proxy()
    program = os.environ.get("EVENTLOG_PROGRAM") or _find_program()
    # `eventlog` exits when its stdout closes, which only Linux reports. The WebAssembly host watches its stdin.
    command = [program] if program else _wasm_host()
    command += ["serve", "--memory", f"--brokers={brokers}", *options]
    with (
        take_address(brokers) as listen,
        TemporaryFile() as errors,
        subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL if program else subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            env=os.environ | listen,
            **_DETACHED,
        ) as process,
    ):
        assert process.stdout
        try:
            address = _read_address(process.stdout)
        except BaseException:
            process.kill()
            raise
        code = None
        if address:
            _running[address] = process, errors
            try:
                yield address
            finally:
                del _running[address]
                code = _end(process)
        if code != 0:
            raise RuntimeError(_describe_exit(process.wait(), errors))


def explain_exit(address: str) -> str | None:
    """Returns why the broker at this address has exited, or None unless run_broker started it and it has exited."""
    if broker := _running.get(address):
        process, errors = broker
        with suppress(subprocess.TimeoutExpired):  # a process closes its sockets shortly before it can be awaited
            return _describe_exit(process.wait(_EXIT_SECONDS), errors)
    return None


def _describe_exit(code: int, errors: IO[bytes]) -> str:
    with _reading_errors:
        errors.seek(0)
        output = errors.read().decode(errors="replace").strip()
    cause = f"it received signal {-code}" if code < 0 else "it printed no error"
    return f"the broker exited unexpectedly with code {code}: {output or cause}"


def pass_proxy() -> None:
    """Makes Schema Registry clients bypass a corporate proxy, which cannot reach this machine."""
    if not any(os.environ.get(name) for name in ("HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy")):
        return
    lower, upper = (os.environ.get(name, "") for name in ("no_proxy", "NO_PROXY"))
    for name, hosts in {"no_proxy": lower or upper, "NO_PROXY": upper or lower}.items():
        is_passed = {"127.0.0.1", "*"} & {host.strip() for host in hosts.split(",")}
        os.environ[name] = hosts if is_passed else ",".join(filter(None, (hosts, "127.0.0.1")))


def _find_program() -> str | None:
    """Returns None if the package has the WebAssembly broker instead."""
    if _PROGRAM.exists():
        return str(_PROGRAM)
    if _PROGRAM.with_name("broker.wasm").exists():
        return None
    if (program := shutil.which("eventlog")) is None:
        raise FileNotFoundError(
            "pytest-eventlog was installed from source, so it needs the `eventlog` CLI: "
            "add its directory to PATH, or set EVENTLOG_PROGRAM"
        )
    return program


def _wasm_host() -> list[str]:
    """Returns the host's command. It searches its own modules before this sys.path: the tests may have a queue.py."""
    script = f"import sys; sys.path += {list(map(str, sys.path))!a}; from {__package__}.wasm_host import main; main()"
    return [sys.executable, "-I", "-X", "utf8", "-c", script, "--until-input-ends"]


def _read_address(output: IO[bytes]) -> str:
    """Returns "" if the broker has exited. Uses a thread, because Windows cannot wait for a pipe with a timeout."""
    if sys.platform != "win32":
        os.set_blocking(output.fileno(), True)  # gevent's subprocess module makes the pipe non-blocking
    lines: SimpleQueue[bytes] = SimpleQueue()
    Thread(target=lambda: lines.put(os.read(output.fileno(), 4096)), daemon=True).start()
    try:
        return lines.get(timeout=_START_SECONDS).decode().strip()
    except Empty:
        raise TimeoutError(f"the broker did not print its address within {_START_SECONDS} s of its start") from None


def _end(process: subprocess.Popen[bytes]) -> int:
    """Stops the broker and returns its exit code, or 0 if the code only reflects the termination."""
    if process.poll() is not None:
        return process.returncode
    if process.stdin:
        process.stdin.close()
        with suppress(subprocess.TimeoutExpired):  # a forked child of the tests may keep the pipe open
            return process.wait(1)
    process.terminate()
    code = process.wait()
    return 0 if process.stdin or sys.platform == "win32" else code
