"""Tests that the Python examples of the documentation work as printed.

A `python` block is written to the file that its first line names. A `console` block has commands after "$ " and their
output, where "..." matches anything. "^C" interrupts a command once it has printed the preceding lines, and "&" leaves
a server running.
"""

import importlib.util
import json
import re
import shlex
import signal
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import pytest

from processes import LONG, ROOT, Process, Processes, eventually

PACKAGE = ROOT / "packages/python-library"


def to_pattern(lines: list[str]) -> re.Pattern[str]:
    text = re.escape("\n".join(lines))
    return re.compile(text.replace(re.escape("..."), ".*"), re.DOTALL)


def listens(port: str) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", int(port))) == 0


def free_port() -> str:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return str(server.getsockname()[1])


class Terminal:
    def __init__(self, processes: Processes, folder: Path) -> None:
        self.servers: list[Process] = []
        self._processes = processes
        self._folder = folder

    def follow(self, page: str) -> int:
        """Runs the page's commands, and returns their number."""
        commands = 0
        for kind, block in re.findall(r"^```(python|console)\n(.*?)^```", page, re.DOTALL | re.MULTILINE):
            if kind == "python":
                (self._folder / block.split()[1]).write_text(block, "utf-8")
                continue
            for step in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
                command, *printed = step.splitlines()
                self._run(command, printed)
                commands += 1
        return commands

    def _run(self, command: str, printed: list[str]) -> None:
        program, *arguments = shlex.split(command.removesuffix("&"))
        start = {"python": [sys.executable], "curl": ["curl", "-s", "--noproxy", "*"]}
        words = [*start.get(program, [sys.executable, "-m", program]), *arguments]
        process = self._processes.run(*words, cwd=self._folder, stderr=subprocess.STDOUT)
        if command.endswith("&"):
            self.servers.append(process)
            [port] = re.findall(r"\d{4,}", command)
            eventually(lambda: process.poll() is not None or listens(port))
            assert process.poll() is None, process.finish()
        elif printed[-1:] == ["^C"]:
            lines: list[str] = []
            while not to_pattern(printed[:-1]).fullmatch("\n".join(lines)):
                assert process.poll() is None and len(lines) < 100, (command, lines)
                lines.append(process.line())
            process.send_signal(signal.SIGINT)
            assert process.finish()[0] == -signal.SIGINT
        else:
            code, output = process.finish()
            assert code == 0 and to_pattern(printed).fullmatch(output.rstrip("\n")), (command, output)


def read(name: str) -> str:
    return (ROOT / name).read_text("utf-8")


def python_blocks(name: str) -> list[str]:
    return re.findall(r"^```python\n(.*?)^```", read(name), re.DOTALL | re.MULTILINE)


@pytest.mark.parametrize(
    ("name", "commands"),
    [
        ("tutorial-python", 11),
        ("guides/event-sourcing", 4),
        ("guides/jobs", 9),
        ("guides/outbox", 4),
        ("guides/topics", 2),
        ("reference/outbox-rules", 1),
    ],
)
def test_a_page_works_as_printed(tmp_path: Path, processes: Processes, name: str, commands: int) -> None:
    assert Terminal(processes, tmp_path).follow(read(f"docs/{name}.md")) == commands


def test_the_event_store_examples_pass_strict_type_checks(tmp_path: Path, processes: Processes) -> None:
    pytest.importorskip("mypy")
    for block in python_blocks("docs/guides/event-sourcing.md"):
        (tmp_path / block.split()[1]).write_text(block, "utf-8")
    # The drivers that the package imports for its own use would take most of the time.
    config = f"[mypy]\nstrict = True\nno_site_packages = True\nfollow_imports = silent\nmypy_path = {PACKAGE}\n"
    (tmp_path / "mypy.ini").write_text(config, "utf-8")
    code, output = processes.run(sys.executable, "-m", "mypy", "bank.py", "school.py", cwd=tmp_path).finish()
    assert code == 0, output


def test_documented_web_services_work_with_several_workers(tmp_path: Path, processes: Processes) -> None:
    for package in ("django", "fastapi", "gunicorn", "uvicorn"):
        if importlib.util.find_spec(package) is None:
            pytest.skip(f"{package} is not installed")
    ports = {"8000": free_port(), "8001": free_port(), "8002": free_port()}
    page = read("docs/guides/django-and-fastapi.md").split("\n## Events in FastAPI\n")[1]
    page = re.sub("800[012]", lambda port: ports[port[0]], page)
    terminal = Terminal(processes, tmp_path)
    assert terminal.follow(page) == 8

    def ask(method: str, path: str) -> Any:
        with closing(HTTPConnection("localhost", int(ports["8002"]), timeout=LONG)) as connection:
            connection.request(method, path)
            return json.load(connection.getresponse())

    job = ask("POST", "/users/bob")["job"]
    eventually(lambda: ask("GET", f"/jobs/{job}") == {"state": "done", "result": "welcomed bob"})
    terminal.servers.pop(1).terminate()

    def place(port: str) -> int:
        with closing(HTTPConnection("localhost", int(port), timeout=LONG)) as connection:
            connection.request("POST", "/orders/ann", "more")
            return int(json.load(connection.getresponse())["order"])

    with ThreadPoolExecutor(8) as clients:
        assert sorted(clients.map(place, [ports["8000"], ports["8001"]] * 50)) == list(range(2, 102))
        terminal.servers[0].terminate()  # this server's process is the log's owner
        assert sorted(clients.map(place, [ports["8001"]] * 50)) == list(range(102, 152))


def test_the_example_of_the_readme_survives_its_kill(tmp_path: Path, processes: Processes) -> None:
    [program] = python_blocks("README.md")
    shop = [sys.executable, "-c", program]
    assert processes.run(*shop, "ann", "bob", "eve", cwd=tmp_path).finish() == (-signal.SIGKILL, "")
    assert processes.run(*shop, cwd=tmp_path).finish() == (0, "['ann', 'bob', 'eve']\n")


def test_the_example_of_the_package_can_run_twice(tmp_path: Path, processes: Processes) -> None:
    [program] = python_blocks("packages/python-library/README.md")
    first, second = (processes.run(sys.executable, "-c", program, cwd=tmp_path).finish() for _ in range(2))
    assert first == second and first[0] == 0 and first[1].startswith("ann two apples\n")


def test_the_selftest_passes_and_leaves_no_files(tmp_path: Path, processes: Processes) -> None:
    code, output = processes.run(sys.executable, "-m", "eventlog.selftest", tmp_path).finish()
    assert (code, output.count(": OK"), list(tmp_path.iterdir())) == (0, 4, []), output


def test_the_selftest_fails_if_it_cannot_write(processes: Processes) -> None:
    code, output = processes.run(sys.executable, "-m", "eventlog.selftest", "/proc").finish()
    assert (code, output.count(": FAILED")) == (1, 4), output
