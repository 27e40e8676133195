"""Temporary SQLite and PostgreSQL databases."""

import os
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from itertools import count
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import pytest

from processes import eventually, without_sanitizer

_numbers = count()


class Database:
    """`url` is a file name or a libpq URL."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.is_sqlite = not url.startswith("postgresql:")
        self.sqlalchemy_url = f"sqlite:///{url}" if self.is_sqlite else url.replace(":", "+psycopg:", 1)
        self.source = f"sqlite:{url}" if self.is_sqlite else url

    def __call__(self) -> Any:
        if self.is_sqlite:
            import sqlite3  # the Python for musl lacks it

            return sqlite3.connect(self.url, timeout=60)
        import psycopg

        return psycopg.connect(self.url)

    @contextmanager
    def transaction(self) -> Iterator[Any]:
        with closing(self()) as connection:
            yield connection
            connection.commit()

    def sql(self, statement: str) -> list[Any]:
        with self.transaction() as connection:
            cursor = connection.execute(statement)
            return list(cursor.fetchall()) if cursor.description else []

    def has_bytes(self, wanted: bytes) -> bool:
        """Searches SQLite's files in another process, because closing a file releases this one's locks on it."""
        files = Path(self.url).parent.glob(f"{Path(self.url).name}*")
        return subprocess.run([b"grep", b"-qF", wanted, *files], env=without_sanitizer(), check=False).returncode == 0


def new_sqlite(path: Path) -> Database:
    database = Database(str(path))
    database.sql("PRAGMA journal_mode=WAL")
    return database


def new_postgres(server: str) -> Database:
    import psycopg

    name = f"shop{next(_numbers)}"
    with psycopg.connect(f"postgresql:///postgres?{server}", autocommit=True) as connection:
        connection.execute(f"CREATE DATABASE {name}".encode())
    return Database(f"postgresql:///{name}?{server}")


@contextmanager
def postgres_server() -> Iterator[str]:
    """Yields the query of a URL. The server has only a socket file."""
    pytest.importorskip("psycopg", exc_type=ImportError)
    if not (found := sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))):
        pytest.skip("needs PostgreSQL")
    user = "postgres" if os.getuid() == 0 else None  # it does not run as root
    # Each database has hundreds of files, which take a second to delete from a disk.
    has_room = os.path.isdir("/dev/shm") and shutil.disk_usage("/dev/shm").free > 4 << 30
    with tempfile.TemporaryDirectory(dir="/dev/shm" if has_room else None) as folder:
        if user is not None:
            shutil.chown(folder, user)

        def run(program: str, *arguments: str) -> None:
            command = [str(found[-1].with_name(program)), "-D", f"{folder}/data", *arguments]
            environment = without_sanitizer()
            subprocess.run(command, user=user, cwd=folder, env=environment, check=True, stdout=subprocess.DEVNULL)

        run("initdb", "--no-sync", "--username=shop", "--auth=trust", "--encoding=UTF8", "--locale=C")
        run("pg_ctl", "start", "-l", f"{folder}/output", "-o", f"-k {folder} -h '' -c fsync=off")
        try:
            yield f"host={folder}&user=shop"
        finally:
            run("pg_ctl", "stop", "-m", "immediate")


@contextmanager
def pgbouncer(database: Database) -> Iterator[Database]:
    """Yields the database as seen through a pooler in transaction mode."""
    if not (program := shutil.which("pgbouncer", path=f"{os.environ['PATH']}:/usr/sbin")):
        pytest.skip("needs PgBouncer")
    url, user = urlsplit(database.url), "postgres" if os.getuid() == 0 else None
    with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as probe:
        if user is not None:
            shutil.chown(folder, user)
        Path(folder, "ini").write_text(
            f"[databases]\n* = host={dict(parse_qsl(url.query))['host']} user=shop\n[pgbouncer]\n"
            f"unix_socket_dir = {folder}\nlisten_port = 5432\nauth_type = any\npool_mode = transaction\n"
        )
        with subprocess.Popen([program, "-q", f"{folder}/ini"], user=user, env=without_sanitizer()) as process:
            try:
                eventually(lambda: probe.connect_ex(f"{folder}/.s.PGSQL.5432") == 0)
                yield Database(f"postgresql://{url.path}?host={folder}&user=shop")
            finally:
                process.kill()
