"""Tests of the programs in examples/python, and of the type stubs."""

import re
import signal
import sys
from pathlib import Path

import pytest

import eventlog
from processes import ROOT, Processes

EXAMPLES = ROOT / "examples/python"
OUTPUTS = {
    "account": ["ann has 70"],
    "outbox": [f"to ann@example.org: We have your order {n}. (0-{n})" for n in range(3)],
    "jobs": [
        "dead: 'nobody' is no address",
        "invited ann@example.org to the party",
        "invited bob@example.org to the wedding",
        "invited late@example.org to the party",
    ],
    "groups": ["billing has done 10000, and has 0 left", "shipping has done 10000, and has 0 left"],
    "service": ["seen: 1000"],
    "replay": ["again: ['3', '2', '1']", "first run: 24", "sold: 132"],
}


@pytest.mark.parametrize("name", OUTPUTS)
def test_example_prints_the_expected_output(directory: Path, processes: Processes, name: str) -> None:
    code, output = processes.run(sys.executable, "-W", "error", EXAMPLES / f"{name}.py", directory).finish()
    assert (code, sorted(output.splitlines())) == (0, OUTPUTS[name])


def test_watch_follows_another_process(directory: Path, processes: Processes) -> None:
    with eventlog.open(directory) as log:
        log.topic("orders").append("before", key="ann")
        watch = processes.run(sys.executable, EXAMPLES / "watch.py", directory)
        assert watch.line() == "topics: orders"
        assert watch.line().endswith(" orders/0@0 ann: before")
        log.topic("mails").append("live", key="bob")
        assert watch.line().endswith(" mails/0@0 bob: live")
    watch.send_signal(signal.SIGINT)
    assert watch.finish() == (-signal.SIGINT, "")


def test_example_test_suite_passes(processes: Processes) -> None:
    code, output = processes.run(sys.executable, "-m", "pytest", "-p", "no:cacheprovider", EXAMPLES).finish()
    assert code == 0 and "3 passed" in output


def test_native_module_defines_everything_in_its_stubs(tmp_path: Path, processes: Processes) -> None:
    pytest.importorskip("mypy")
    # Otherwise mypy analyzes the whole package and every library that it imports, which is six times the work.
    config = tmp_path / "mypy.ini"
    config.write_text("[mypy]\nfollow_imports = skip\n")
    stubtest = (sys.executable, "-m", "mypy.stubtest", "--mypy-config-file", config, "eventlog._core")
    _, output = processes.run(*stubtest, cwd=tmp_path).finish()
    # Ignore stubtest's other findings, which are about nanobind's function and class types.
    assert re.search(r"checked 1 module|in 1 module", output.splitlines()[-1]), output
    assert re.findall(r".*not present.*", output) == []
