"""Times the suite of examples/spring_boot with Spring's @EmbeddedKafka and with ours: python spring_suite.py

Needs Maven, with eventlog-junit installed as docs/guides/java.md describes. A figure is the median of three runs of the
compiled tests, including the start of their JVM.
"""

import re
import shutil
import subprocess
import time
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

EXAMPLE = Path(__file__).resolve().parent.parent / "examples/spring_boot"
SPRING = "org.springframework.kafka.test"
RUNS = 3


def use_spring_broker(project: Path) -> None:
    """Changes the import and the dependency, and deletes the tests that then need Docker or our API."""
    tests = project / "src/test/java/shop"
    (tests / "ContainerShopTest.java").unlink()
    (tests / "OutageTest.java").unlink()
    for test in tests.iterdir():
        source = re.sub(r"eventlog.junit(?=.\w+Condition)", f"{SPRING}.condition", test.read_text())
        test.write_text(source.replace("eventlog.junit", f"{SPRING}.context"))
    pom = project / "pom.xml"
    pom.write_text(re.sub(r"(?s)<dependency>\s*<groupId>eventlog<.*?</dependency>", "", pom.read_text()))


def maven(project: Path, *arguments: str) -> float:
    began = time.monotonic()
    run = subprocess.run(["mvn", "-B", *arguments], cwd=project, capture_output=True, text=True, check=False)
    if run.returncode != 0:
        raise RuntimeError(run.stdout[-5000:])
    return time.monotonic() - began


def main() -> None:
    with TemporaryDirectory() as folder:
        ours, springs = (shutil.copytree(EXAMPLE, Path(folder, name)) for name in ("ours", "spring"))
        use_spring_broker(springs)
        for project in (ours, springs):
            maven(project, "test-compile")
        variants = {"Spring's": (springs, ""), "Native": (ours, ""), "WebAssembly": (ours, "-Dos.arch=riscv64")}
        test = ("surefire:test", "-Dtest=Embedded*")
        runs = [[maven(project, *test, f"-DargLine={jvm}") for project, jvm in variants.values()] for _ in range(RUNS)]
    seconds = [median(each) for each in zip(*runs, strict=True)]
    for name, time_taken in zip(variants, seconds, strict=True):
        print(f"{name}: {time_taken:.1f} s, {time_taken / seconds[0]:.2f} of the time with Spring's broker")


if __name__ == "__main__":
    main()
