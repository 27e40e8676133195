"""mypy and pyright find the errors in planted_type_errors.py, and no others."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from processes import ROOT


@pytest.mark.parametrize("checker", ["mypy", "pyright"])
def test_a_wrong_event_class_or_handler_is_a_type_error(checker: str, tmp_path: Path) -> None:
    if checker == "pyright" and not shutil.which("node"):
        pytest.skip("needs Node.js")
    source = Path(__file__).with_name("planted_type_errors.py").read_text().replace("  # type: ignore", "")
    (tmp_path / "planted.py").write_text(source)
    package = str(ROOT / "packages/python-library")
    (tmp_path / "pyrightconfig.json").write_text(f'{{"extraPaths": ["{package}"], "pythonVersion": "3.14"}}')
    # Without the installed packages, mypy need not analyze Django and SQLAlchemy.
    mypy = [sys.executable, "-m", "mypy", "--strict", "--follow-imports=silent", "--no-site-packages"]
    output = subprocess.run(
        [*(mypy if checker == "mypy" else [sys.executable, "-m", "pyright"]), "planted.py"],
        cwd=tmp_path,
        env=os.environ | {"MYPYPATH": package},
        capture_output=True,
        text=True,
        check=False,
    ).stdout
    reported = {int(line) for line in re.findall(r"planted\.py:(\d+)\S* (?:- )?error", output)}
    planted = {number for number, line in enumerate(source.splitlines(), 1) if line.endswith("# wrong")}
    assert reported == planted, output
