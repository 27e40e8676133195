"""Writes the wheels of the Python packages, reproducibly."""

from base64 import urlsafe_b64encode
from collections.abc import Collection, Mapping, Sequence
from hashlib import sha256
from pathlib import Path
from subprocess import check_output
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo


def make_metadata(package: Path, version: str) -> bytes:
    """Builds a wheel's metadata from the package's METADATA and README.md, and from owner.conf."""

    def owner(name: str) -> str:
        return check_output([package.parent / "owner", name], encoding="utf-8").strip()

    lines = (package / "METADATA").read_text("utf-8").splitlines()
    lines.insert(2, f"Version: {version}")
    for field, name in {
        "Project-URL: Homepage,": "url",
        "Project-URL: Source,": "repository",
        "Maintainer:": "developer",
        "Maintainer-email:": "email",
    }.items():
        if text := owner(name):
            lines.append(f"{field} {text}")
    return "\n".join([*lines, "", (package / "README.md").read_text("utf-8")]).encode()


def static_platforms(machine: str) -> list[str]:
    """A static executable needs neither glibc nor musl. manylinux2014 is what older tools call 2_17."""
    return [f"{system}_{machine}" for system in ("manylinux_2_17", "manylinux2014", "musllinux_1_1")]


def write_wheel(
    out: Path,
    release: str,
    python: str,
    platforms: Sequence[str],
    *,
    files: Mapping[str, bytes],
    info: Mapping[str, bytes],
    programs: Collection[str] = (),
) -> None:
    """`release` is like "name-1.0", `python` like "py3-none". `info` goes to .dist-info; `programs` get mode 755."""
    folder = f"{release}.dist-info"
    platforms = sorted(platforms)  # as PEP 425 requires
    tags = "".join(f"Tag: {python}-{platform}\n" for platform in platforms)
    entries = {**files, **{f"{folder}/{name}": data for name, data in info.items()}}
    entries[f"{folder}/WHEEL"] = f"Wheel-Version: 1.0\nGenerator: eventlog\nRoot-Is-Purelib: false\n{tags}".encode()
    record = ""
    for path, data in entries.items():
        digest = urlsafe_b64encode(sha256(data).digest()).decode().rstrip("=")
        record += f"{path},sha256={digest},{len(data)}\n"
    entries[f"{folder}/RECORD"] = f"{record}{folder}/RECORD,,\n".encode()
    out.mkdir(parents=True, exist_ok=True)
    with ZipFile(out / f"{release}-{python}-{'.'.join(platforms)}.whl", "w", ZIP_DEFLATED) as wheel:
        for path, data in entries.items():
            entry = ZipInfo(path)  # dated 1980, for reproducibility
            entry.compress_type = ZIP_DEFLATED
            entry.external_attr = (0o100755 if path in programs else 0o100644) << 16
            wheel.writestr(entry, data)
