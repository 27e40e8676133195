"""Creates one CA for the members and one for the clients, and the certificates that they sign."""

import subprocess
from pathlib import Path

from . import network


def create(directory: Path) -> None:
    """Writes NAME.crt and NAME.key for members-ca, clients-ca, client and the address of each member."""

    def issue(name: str, *options: str) -> None:
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-keyout", f"{name}.key"]
        command = ["openssl", "req", "-x509", *key, "-subj", f"/CN={name}", "-out", f"{name}.crt", *options]
        subprocess.run(command, cwd=directory, check=True, capture_output=True)

    def signed_by(authority: str) -> list[str]:
        return ["-CA", f"{authority}.crt", "-CAkey", f"{authority}.key", "-addext", "basicConstraints=CA:FALSE"]

    for authority in ("members-ca", "clients-ca"):
        issue(authority, "-addext", "keyUsage=critical,keyCertSign")
    for host in network.MEMBERS:
        issue(host, *signed_by("members-ca"), "-addext", f"subjectAltName=IP:{host}")
    issue("client", *signed_by("clients-ca"))
    # Java reads the key and the certificate from one file.
    (directory / "client.pem").write_text("".join((directory / f"client.{end}").read_text() for end in ("key", "crt")))
