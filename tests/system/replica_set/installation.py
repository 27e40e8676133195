"""Installs the client applications, with the library versions of the conformance test."""

import fcntl
import subprocess
import sys
from pathlib import Path

APPLICATIONS = Path(__file__).resolve().parent / "applications"
CONFORMANCE = APPLICATIONS.parents[1] / "conformance"
TOOLS = {"java": ["java", "javac", "mvn"], "franz-go": ["go"], "librdkafka": []}


def install(clients: list[str], work: Path) -> None:
    work.mkdir(parents=True, exist_ok=True)
    with open(work / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # concurrent campaigns may share the directory
        for client in clients:
            {"java": _install_java, "franz-go": _install_go, "librdkafka": _install_python}[client](work)


def command(client: str, work: Path) -> list[str]:
    light_jvm = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m"]
    return {
        "java": ["java", *light_jvm, "-cp", f"{work}/classes:{work}/jars/*", "Application"],
        "franz-go": [f"{work}/franz-go"],
        "librdkafka": [f"{work}/python/bin/python", f"{APPLICATIONS}/librdkafka.py"],
    }[client]


def _install_java(work: Path) -> None:
    pom, source = CONFORMANCE / "java/pom.xml", APPLICATIONS / "Application.java"
    compiled = work / "classes/Application.class"
    if compiled.exists() and all(compiled.stat().st_mtime > each.stat().st_mtime for each in (pom, source)):
        return
    for jar in work.glob("jars/*.jar"):
        jar.unlink()
    _run("mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", f"-DoutputDirectory={work}/jars")
    _run("javac", "-Xlint:all,-path", "-Werror", "-proc:none", "-cp", f"{work}/jars/*", "-d", compiled.parent, source)


def _install_go(work: Path) -> None:
    _run("go", "build", "-C", CONFORMANCE / "go", "-buildvcs=false", "-o", work / "franz-go", APPLICATIONS / "franz.go")


def _install_python(work: Path) -> None:
    pip = work / "python/bin/pip"
    if not pip.exists():
        _run(sys.executable, "-m", "venv", work / "python")
    _run(pip, "install", "-q", "-c", CONFORMANCE / "python/requirements.txt", "confluent-kafka")


def _run(*command: str | Path) -> None:
    subprocess.run(command, check=True)
