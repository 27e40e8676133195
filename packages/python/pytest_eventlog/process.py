"""The process of a broker: the program `eventlog` where the package has one, and WebAssembly elsewhere."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from queue import Empty, SimpleQueue
from tempfile import TemporaryFile
from threading import Thread
from typing import IO, Any

from .address import take_address

_PROGRAM = Path(__file__).with_name("eventlog")
_START_SECONDS = 120  # the first start compiles, perhaps beside a virus scanner and other workers
__tracebackhide__ = True  # pytest then points at the line of the test

# Apart from the terminal: Ctrl-C would take the broker from tests that are still cleaning up.
_APART: dict[str, Any] = {"start_new_session": True}
if sys.platform == "win32":
    _APART = {"creationflags": subprocess.CREATE_NEW_PROCESS_GROUP | subprocess.CREATE_NO_WINDOW}


@contextmanager
def run_broker(topics: Mapping[str, int], brokers: int) -> Iterator[str]:
    """Yields its address. It ends with the block, or with this process, also if that is killed."""
    pass_proxy()
    program = os.environ.get("EVENTLOG_PROGRAM") or (_PROGRAM if _PROGRAM.exists() else None)
    # `eventlog` ends when nobody reads its output, which only Linux tells. The other ends with its input.
    command = [program] if program else _wasm_host()
    command += ["serve", "--memory", f"--brokers={brokers}"]
    command += [f"--topic={name}:{partitions}" for name, partitions in topics.items()]
    with (
        take_address(brokers) as listen,
        TemporaryFile() as errors,
        subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL if program else subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            env=os.environ | listen,
            **_APART,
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
            try:
                yield address
            finally:
                code = _end(process)
        if code != 0:
            code = process.wait()
            errors.seek(0)
            raise RuntimeError(
                f"the broker has ended by itself, with {code}: {errors.read().decode(errors='replace').strip()}"
            )


def pass_proxy() -> None:
    """Keeps the clients of the Schema Registry away from a company's proxy, which cannot reach this machine."""
    if not any(os.environ.get(name) for name in ("HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy")):
        return
    lower, upper = (os.environ.get(name, "") for name in ("no_proxy", "NO_PROXY"))
    for name, hosts in {"no_proxy": lower or upper, "NO_PROXY": upper or lower}.items():
        is_passed = {"127.0.0.1", "*"} & {host.strip() for host in hosts.split(",")}
        os.environ[name] = hosts if is_passed else ",".join(filter(None, (hosts, "127.0.0.1")))


def _wasm_host() -> list[str]:
    """Its Python finds what this one finds, but its own modules first: the tests may have a queue.py."""
    script = f"import sys; sys.path += {list(map(str, sys.path))!a}; from {__package__}.wasm_host import main; main()"
    return [sys.executable, "-I", "-X", "utf8", "-c", script, "--until-input-ends"]


def _read_address(output: IO[bytes]) -> str:
    """Empty: the broker has ended. By a thread, because Windows cannot wait for a pipe with a timeout."""
    lines: SimpleQueue[bytes] = SimpleQueue()
    Thread(target=lambda: lines.put(os.read(output.fileno(), 4096)), daemon=True).start()
    try:
        return lines.get(timeout=_START_SECONDS).decode().strip()
    except Empty:
        raise TimeoutError(f"the broker has not told its address within {_START_SECONDS} s of its start") from None


def _end(process: subprocess.Popen[bytes]) -> int:
    """Returns its exit code; 0 where that says no more than that it was ended."""
    if process.poll() is not None:
        return process.returncode
    if process.stdin:
        process.stdin.close()
        with suppress(subprocess.TimeoutExpired):  # a forked child of the tests has the pipe, too
            return process.wait(1)
    process.terminate()
    code = process.wait()
    return 0 if process.stdin or sys.platform == "win32" else code
