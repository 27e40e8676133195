"""Provides the dynamic fields of pyproject.toml to the build backend: the version, and the settings of owner.conf."""

import os
import re
from collections.abc import Mapping
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def dynamic_metadata(settings: Mapping[str, object], project: Mapping[str, object]) -> dict[str, object]:
    [version] = re.findall(r"^project\(eventlog VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text("utf-8"), re.M)
    # Does not run packages/owner, because a machine that installs the package may have no bash.
    path = Path(os.environ.get("EVENTLOG_OWNER") or ROOT / "packages/owner.conf")
    owner = dict(re.findall(r"^(\w+)=[ \t]*(.*\S)", path.read_text("utf-8"), re.M))

    def those_set(**names: str) -> dict[str, str]:
        return {field: owner[name] for field, name in names.items() if name in owner}

    maintainer = those_set(name="developer", email="email")
    return {
        "version": version,
        "urls": those_set(Homepage="url", Source="repository"),
        "maintainers": [maintainer] if maintainer else [],
    }
