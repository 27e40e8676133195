"""Tests of the sdist and of the build that pip runs, without compiling. from_source.sh tests a whole installation."""

import email
import os
import runpy
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path
from zipfile import ZipFile

import pytest

import eventlog
from processes import ROOT

RELEASE = f"eventlog_db-{eventlog.__version__}"
PACKAGE = ROOT / "packages/python-library"


def test_the_platform_tags_of_a_wheel_are_sorted(tmp_path: Path) -> None:
    packages = runpy.run_path(str(ROOT / "packages/wheel_file.py"))
    packages["write_wheel"](tmp_path, "a-1", "py3-none", packages["static_platforms"]("x86_64"), files={}, info={})
    (wheel,) = tmp_path.iterdir()
    assert wheel.name == "a-1-py3-none-manylinux2014_x86_64.manylinux_2_17_x86_64.musllinux_1_1_x86_64.whl"


@pytest.fixture(scope="module")
def sdist(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The unpacked sdist. Its archive is in the parent directory."""
    out = tmp_path_factory.mktemp("sdist")
    build = "import sys, scikit_build_core.build as b; b.build_sdist(sys.argv[1])"
    owner = {"EVENTLOG_OWNER": str(ROOT / "tests/system/language_packages/owner.conf")}
    subprocess.run([sys.executable, "-c", build, out], cwd=ROOT, env=os.environ | owner, check=True)
    subprocess.run(["tar", "xf", f"{RELEASE}.tar.gz"], cwd=out, check=True)
    return out / RELEASE


def configure(sdist: Path, build: Path, *options: str, **environment: str) -> subprocess.CompletedProcess[str]:
    source = sdist / "packages/python-library/from_source"
    command = ["cmake", "-G", "Ninja", "-S", str(source), "-B", str(build), f"-DPython_EXECUTABLE={sys.executable}"]
    command += options
    return subprocess.run(command, env=os.environ | environment, capture_output=True, text=True, check=False)


def test_the_sdist_builds_only_the_libraries_of_the_module(sdist: Path, tmp_path: Path) -> None:
    assert configure(sdist, tmp_path).returncode == 0
    steps = subprocess.check_output(["ninja", "-n"], cwd=tmp_path, text=True).splitlines()
    linked = sorted(step.rpartition("/")[2] for step in steps if "static library" in step)
    assert linked == ["libeventlog.a", "libeventlog_event_store.a", "libeventlog_testing.a"]


def test_one_error_names_all_missing_packages(sdist: Path, tmp_path: Path) -> None:
    (tmp_path / "sitecustomize.py").write_text("import sysconfig; sysconfig.get_path = lambda name: '/missing'")
    hidden = [f"-DCMAKE_FIND_ROOT_PATH={tmp_path}", "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY"]
    result = configure(sdist, tmp_path / "build", *hidden, CXX="missing-c++", PYTHONPATH=str(tmp_path))
    python = f"python3.{sys.version_info.minor}-dev"
    assert result.returncode != 0
    assert f"apt install g++ {python} libabsl-dev libfmt-dev libxxhash-dev liblz4-dev linux-libc-dev\n" in result.stderr


def test_a_missing_compiler_is_not_reported_as_missing_libraries(sdist: Path, tmp_path: Path) -> None:
    assert "apt install g++\n" in configure(sdist, tmp_path, CXX="missing-c++").stderr


def test_release_wheels_have_the_metadata_and_all_sources(sdist: Path, tmp_path: Path) -> None:
    module = tmp_path / "x86_64/modules/cp314-abi3/_core.abi3.so"
    module.parent.mkdir(parents=True)
    module.touch()
    (tmp_path / "LICENSE").touch()
    shutil.copy(sdist.with_name(f"{RELEASE}.tar.gz"), tmp_path)
    subprocess.run([sys.executable, PACKAGE / "build", tmp_path, eventlog.__version__, tmp_path], check=True)

    with ZipFile(tmp_path / f"{RELEASE}-cp314-abi3-manylinux_2_28_x86_64.whl") as wheel:
        metadata = email.message_from_bytes(wheel.read(f"{RELEASE}.dist-info/METADATA"))
        files = {name for name in wheel.namelist() if name.startswith("eventlog/")}
    sources = [path for path in (PACKAGE / "eventlog").rglob("*") if path.suffix in (".py", ".pyi", ".sql", ".typed")]
    assert files == {"eventlog/_core.abi3.so", *(str(path.relative_to(PACKAGE)) for path in sources)}
    assert metadata.get_all("Provides-Extra") == ["cli", "cron", "django", "eventsourcing", "opentelemetry"]
    assert all("extra ==" in requirement for requirement in metadata.get_all("Requires-Dist", []))
    assert "Source, https://example.org/eventlog.git" in metadata.get_all("Project-URL", [])
    assert metadata["Maintainer-Email"] == "The owner <owner@example.org>"


def test_pip_and_the_release_have_the_same_build_dependencies() -> None:
    listed = [line for line in (PACKAGE / "requirements.txt").read_text().splitlines() if not line.startswith("#")]
    assert tomllib.loads((ROOT / "pyproject.toml").read_text())["build-system"]["requires"] == listed
