"""Builds and runs the tests of the folders that have changed. `./dev test changed` calls it.

usage: changed.py BUILD JOBS [ctest arguments]

The change is that of the working tree, or the last commit if the tree is clean.
"""

import re
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

PACKAGE = Path("packages/python-library")
# The test files of each part of the Python module. The other parts are tested by those of `_api`.
PYTHON_TESTS = {
    "_api": "test_(topics|consumers|jobs|asyncio|guards)",
    "_connect": "test_(outbox|inbox|views)",
    "_database": "test_(outbox|inbox|views)",
    "_events": "test_(event_.*|views)",
    "_jobs": "test_(job.*|task.*|schedules|overlap)",
    "_serialization": "test_(event_classes|task_values|topics)",
    "_worker": "test_(work.*|schedules|tasks)",
    "django": "test_django.*",
    "eventsourcing": "test_eventsourcing",
}
# The test folders that are not named after their source folder.
TEST_FOLDERS = {
    "include/eventlog": "tests/system/scenario",
    "src/os": "tests/core/io",
    "src/supervisor": "tests/components/connect",
    "src/support/curl": "tests/components/connect/http",
    "src/test_broker": "tests/components/kafka",
    "src/test_broker/registry": "tests/components/registry",
}
# Other brokers and the permutations repeat a folder's tests, and take most of its time.
REPETITIONS = "also pass in the permutation|Apache Kafka (passes|agrees)|agree with Apache Kafka"


@dataclass
class Selection:
    targets: set[str] = field(default_factory=set)
    names: set[str] = field(default_factory=set)  # regular expressions for ctest


def output(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def changed_files() -> list[Path]:
    names = output("git", "diff", "-z", "--name-only", "HEAD")
    names += output("git", "ls-files", "-z", "--others", "--exclude-standard")
    names = names or output("git", "show", "-z", "--format=", "--name-only")
    return [Path(name) for name in names.split("\0") if name]


def programs_in(folder: Path) -> list[str]:
    """Returns the names of the test executables that the folder defines."""
    cmake = folder / "CMakeLists.txt"
    return re.findall(r"^ *eventlog_test\((\w+)", cmake.read_text(), re.MULTILINE) if cmake.exists() else []


def programs_for(path: Path) -> list[str]:
    """Returns those of the closest test folder that mirrors the file's folder."""
    for folder in path.parents:
        name = re.sub(r"^src/((features|services|support)/)?", "", str(folder))
        mirrors = [TEST_FOLDERS.get(str(folder), str(folder)), f"tests/core/{name}", f"tests/components/{name}"]
        if programs := [program for mirror in mirrors for program in programs_in(Path(mirror))]:
            return programs
    return []


def select(path: Path, targets: set[str], selection: Selection) -> bool:
    """Adds the tests of the file. Returns whether it has any. `targets` are those of the build."""
    if path.is_relative_to(PACKAGE) or path.is_relative_to("tests/system/python"):
        is_test = path.parent.name == "python" and "\ndef test_" in (path.read_text() if path.is_file() else "")
        files = path.stem if is_test else PYTHON_TESTS.get(path.parts[min(3, len(path.parts) - 1)])
        selection.targets |= {"eventlog_python", "eventlog_tool"} & targets
        selection.names.add(rf"^python( [0-9.]+)?: {files or PYTHON_TESTS['_api']}\.py$")
        return True
    programs = ["docs", "tidy"] if path.suffix == ".md" else programs_for(path)
    programs = [program for program in programs if f"{program}_tests" in targets]
    selection.targets |= {f"{program}_tests" for program in programs}
    selection.names |= {f"^{program}:" for program in programs}
    return bool(programs)


def main() -> int:
    build, jobs, *arguments = sys.argv[1:]
    targets = set(re.findall(r"^(\w+): phony", output("ninja", "-C", build, "-t", "targets", "all"), re.MULTILINE))
    selection = Selection()
    for path in changed_files():
        if not select(path, targets, selection):
            print(f"dev: only `./dev test` covers {path}", flush=True)
    if not selection.names:
        return 0
    built = subprocess.run(["ninja", "-C", build, "-j", jobs, *sorted(selection.targets)], check=False)
    ctest = ["ctest", "--test-dir", build, "--output-on-failure", "--no-tests=error", "-j6", "-E", REPETITIONS]
    ctest += ["-R", "|".join(sorted(selection.names)), *arguments]
    return built.returncode or subprocess.run(ctest, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
