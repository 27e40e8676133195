"""The step of a migration that prepares a database for an outbox."""

from typing import Any

from eventlog._connect.table import read_schema


def create_outbox_table(apps: object, editor: Any) -> None:
    """Also switches SQLite to WAL mode, which the relay needs. That is impossible in an atomic migration."""
    vendor = editor.connection.vendor
    if vendor == "sqlite":
        editor.execute("PRAGMA journal_mode=WAL", None)
        editor.execute(read_schema("sqlite_outbox"), None)
    elif vendor == "postgresql":
        editor.execute(read_schema("postgres_outbox"), None)
