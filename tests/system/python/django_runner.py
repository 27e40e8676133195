"""Runs the project in django_project/."""

import json
import os
import signal
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import pytest

import eventlog
from processes import Process, Processes, eventually


class Project:
    def __init__(self, processes: Processes, folder: Path) -> None:
        self._processes = processes
        self._folder = folder

    def start(self, module: str, *arguments: str) -> Process:
        return self._processes.run(sys.executable, "-m", module, *arguments, cwd=self._folder, stderr=subprocess.STDOUT)

    def manage(self, *arguments: str) -> str:
        code, output = self.start("django", *arguments).finish()
        assert code == 0, output
        return output

    def evaluate(self, expression: str) -> Any:
        code = f"import json; from shop import elsewhere; from shop.tasks import *; print(json.dumps({expression}))"
        return json.loads(self.manage("shell", "-v", "0", "-c", code))

    def enqueue(self, calls: str) -> list[str]:
        ids: list[str] = self.evaluate(f"[result.id for result in {calls}]")
        return ids

    def outcomes(self, ids: list[str]) -> Any:
        """Returns for each job its return value or else its status, followed by the classes of its errors."""
        value = "r.return_value if r.status == 'SUCCESSFUL' else r.status"
        results = f"map(tasks.default_task_backend.get_result, {ids})"
        return self.evaluate(f"[[{value}, *(e.exception_class_path for e in r.errors)] for r in {results}]")

    def work_until_all_jobs_finish(self, stop: signal.Signals, *options: str) -> None:
        """Unlike --burst, this waits for retries."""
        worker = self.start("django", "eventlog_worker", *options)
        with eventlog.open(self._folder / "jobs") as log:
            queue = log.queue("django.default")
            eventually(lambda: not any(queue.counts()))
        worker.send_signal(stop)
        assert worker.finish()[0] == 0


def frameworks() -> list[str]:
    """The first one is what a new project with this version of Django uses."""
    return [name for name in ("django.tasks", "django_tasks") if find_spec("django") and find_spec(name)]


def new_project(processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    paths = [Path(eventlog.__file__).parents[1].absolute(), Path(__file__).with_name("django_project")]
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join(map(str, paths)))
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "site_settings")
    monkeypatch.setenv("TASK_FRAMEWORK", frameworks()[0])
    return Project(processes, tmp_path)
