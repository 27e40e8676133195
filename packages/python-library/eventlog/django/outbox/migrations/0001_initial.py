"""Creates the outbox table. It also switches an SQLite database to WAL mode, which the relay needs."""

from typing import Any

from django.db import migrations

from eventlog._connect.table import read_schema


def create_table(apps: object, editor: Any) -> None:
    vendor = editor.connection.vendor
    if vendor == "sqlite":
        editor.execute("PRAGMA journal_mode=WAL", None)
        editor.execute(read_schema("sqlite_outbox"), None)
    elif vendor == "postgresql":
        editor.execute(read_schema("postgres_outbox"), None)


class Migration(migrations.Migration):
    initial = True
    atomic = False  # SQLite cannot change its journal mode in a transaction
    operations = [migrations.RunPython(create_table, migrations.RunPython.noop)]  # it may hold unrelayed rows
